/* calls.h -- the calls of the service (service.h) that the event loop has open, for both APIs.
 *
 * A call reads or writes without blocking. The calls of one turn of the event loop begin together,
 * with one taking of the node's lock, and so their writes share a batch. Only the event loop's
 * thread may use these functions. */
#ifndef API_COMMON_CALLS_H
#define API_COMMON_CALLS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "api_common/limits.h"
#include "base/bytes.h"
#include "front/loop.h"
#include "server/service/service.h"

struct call {
    struct calls *all;
    struct service_call *service; /* say with service_call_get, _write ... what it is to do */
    /* Called with the outcome in all->result, and in *value. It may free the call, or begin it
     * again. */
    void (*ended)(void *owner);
    void *owner;
    struct bytes *value;
    struct stopwatch *stopwatch;
    bool is_open;
    LIST_ENTRY(call) link;
};

struct calls {
    struct node *node;
    struct loop *loop;
    /* All calls share it. The stamp of a call that succeeds at its first try is the one that the
     * service wrote here when calls last began, with the index of the call. */
    struct service_result *result;
    LIST_HEAD(call_list, call) open;
    struct call_list waits; /* open, too, but there may be thousands: only ticks look at them */
    uint64_t due_us;        /* when one of `open` has something to do, at the earliest */
    unsigned unbegun_count;
    struct service_call *unbegun[CALLS_BEGUN_TOGETHER];
    struct call_list spares; /* most requests need a call, so freed ones are kept for the next */
    unsigned spare_count;

    bool has_read;          /* in this turn */
    long disk_faults;       /* pages that this thread has waited for so far */
    uint64_t cold_until_ms; /* for calls_store_is_cold */
};

void calls_init(struct calls *all, struct node *node, struct loop *loop, struct service_result *result);
void calls_free_spares(struct calls *all); /* after http_stop */

/* The call notes its waits in the stopwatch. */
struct call *call_new(struct calls *all, void (*ended)(void *owner), void *owner, struct bytes *value,
                      struct stopwatch *stopwatch);
void call_free(struct call *call); /* not while it is open; NULL is fine */

void call_begin(struct call *call);
/* For service_call_wait. Its time may end as much as a tick late. */
void call_begin_wait(struct call *call);
/* Ends an open call without `ended`. A write may still be applied. */
void call_abandon(struct call *call);

/* A read that waits for the disk delays all clients. After calls_note_read the event loop looks
 * whether that has happened. If so, the store is larger than the memory, and counts as cold for a
 * while: reads should then be left to workers. */
void calls_note_read(struct calls *all);
bool calls_store_is_cold(const struct calls *all);

#endif

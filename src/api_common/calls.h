/* calls.h -- manages the event loop's pending calls to the service (service.h), for both APIs.
 *
 * A call reads or writes without blocking. All calls from one iteration of the event loop begin
 * together, under a single acquisition of the node's mutex, so their writes share a batch. Only the
 * event loop's thread may use these functions. */
#ifndef API_COMMON_CALLS_H
#define API_COMMON_CALLS_H

#include <stdint.h>
#include <sys/queue.h>

#include "api_common/limits.h"
#include "base/bytes.h"
#include "front/loop.h"
#include "server/service/service.h"

struct call {
    struct calls *all;
    /* The operation to perform. Set it up with service_call_get, service_call_write or a similar
     * function. */
    struct service_call *service;
    /* The completion callback. When it runs, the outcome is in all->result, and any value that was
     * read is in *value. The callback may free the call, or begin it again. */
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
    /* The result buffer that all calls share. Its field `stamp` identifies the member and its
     * leader, and is filled in when calls begin. A call that succeeds at its first attempt updates
     * only stamp.index, and leaves the rest of the stamp unchanged. */
    struct service_result *result;
    LIST_HEAD(call_list, call) open;
    /* The open calls that wait for a key to change (call_begin_wait). There may be thousands, so
     * their timeouts are checked only every HTTP_TICK_MS. */
    struct call_list waits;
    uint64_t due_us; /* the earliest time at which a call in `open` has work to do */
    unsigned unbegun_count;
    struct service_call *unbegun[CALLS_BEGUN_TOGETHER];
    struct call_list spares; /* freed calls, kept for reuse because most requests need a call */
    unsigned spare_count;

    /* True if the event loop has read the store in its current iteration (calls_record_read). */
    bool has_read;
    /* This thread's count of major page faults at the last check. */
    long disk_faults;
    /* Until this time, reads of the store are expected to wait for the disk
     * (calls_store_is_cold). */
    uint64_t cold_until_ms;
};

void calls_init(struct calls *all, struct node *node, struct loop *loop, struct service_result *result);
void calls_free_spares(struct calls *all); /* call it after http_stop */

/* Returns a new call, which records its waiting times in `stopwatch`. */
struct call *call_new(struct calls *all, void (*ended)(void *owner), void *owner, struct bytes *value,
                      struct stopwatch *stopwatch);
void call_free(struct call *call); /* the call must not be open; `call` may be NULL */

void call_begin(struct call *call);
/* Begins a call that waits for a key to change, as set up by service_call_wait. The call may time
 * out up to HTTP_TICK_MS late. */
void call_begin_wait(struct call *call);
/* Ends an open call without calling `ended`. A write may still be applied. */
void call_abandon(struct call *call);

/* calls_record_read records that the event loop has read the store in this iteration. The loop
 * later checks whether it has had a major page fault, which suggests that the store is larger than
 * the memory. After such a fault, calls_store_is_cold returns true for CALLS_COLD_MS. During that
 * time, reads should run in worker threads, because waiting for the disk in the event loop delays
 * all clients. */
void calls_record_read(struct calls *all);
bool calls_store_is_cold(const struct calls *all);

#endif

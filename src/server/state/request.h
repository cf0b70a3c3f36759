/* request.h -- tracks a client's waiting request. A write waits for the result of its log entry,
 * and a linearizable read waits until it may be served.
 *
 * A request lives on the stack of its thread. These functions run under the mutex, but the thread
 * waits without the mutex (node_await). A hundred results can therefore wake a hundred threads
 * without any of them needing the mutex. A thread sleeps on an eventcount, which is like a
 * condition variable without a mutex. The requests of one batch share an eventcount, because they
 * usually end together.
 *
 * The simulator's clients use the same calls: they begin a request, poll its field `state`, and may
 * abandon the request. */
#ifndef SERVER_STATE_REQUEST_H
#define SERVER_STATE_REQUEST_H

#include <stdatomic.h>
#include <sys/queue.h>

#include "raft/raft.h"
#include "server/state/limits.h"
#include "server/state/request_times.h"
#include "wire/changes.h"
#include "wire/command.h"

struct shared;

enum request_state {
    REQUEST_WAITING,
    /* The request has succeeded. A write's entry is applied, and `result` is set if the entry was a
     * command. A read may now be served. */
    REQUEST_DONE,
    REQUEST_LOST,   /* a write will never be applied, or no quorum has confirmed a read */
    REQUEST_BUSY,   /* the write was not proposed, because too many entries are uncommitted */
    REQUEST_UNKNOWN /* this member failed or stopped before it knew the result */
};

/* The value of request.eventcount for a request that, when it ends, wakes the event loop instead of
 * a thread that sleeps on an eventcount. */
#define REQUEST_NOTIFIER REQUEST_EVENTCOUNTS

struct request {
    /* The request's state. Once it is no longer REQUEST_WAITING, only the thread that began the
     * request may access this struct. */
    _Atomic enum request_state state;
    /* True if the event loop owns the request. When such a request ends, it wakes the event loop
     * and is returned by requests_take. Set this flag before the request begins. */
    bool notifies;
    unsigned eventcount; /* the index in node.eventcounts on which the request's thread waits */
    /* For a write, the index of its entry. For a read, the index that the store must reach before
     * the read is served. */
    raft_index index;
    raft_term term; /* the term of a write's entry, or the term in which a TTL renewal began */
    /* The time by which a write's entry will have reached a follower, even over the slowest assumed
     * link. */
    raft_time arrives_by;
    /* The read's "ticket": the number by which the Raft core identifies a linearizable read
     * (raft_read). */
    uint64_t ticket;
    /* True unless the read is a scan. It can then see applied entries before the LMDB commit, so it
     * need not wait until they are published. */
    bool of_key;
    bool is_local; /* true if the read does not contact the leader, and therefore has no ticket */
    /* True if the read is part of a TTL renewal. Such reads have their own batch, which waits
     * longer for further requests. */
    bool renews;
    struct request_batch *batch; /* the batch that the request is in or was sent with, or NULL */
    struct entry *entry;         /* a write's entry, until it is proposed */
    /* The time, in microseconds, at which this request's thread must wake up to send its batch. The
     * thread locks and unlocks the mutex, because only node_unlock sends batches. The field is set
     * in one request of each batch, and is 0 in the others. */
    _Atomic uint64_t poll_at;
    struct request_times times;
    struct command_result result;
    /* The values and other results that a transaction returns. They are missing if they would
     * exceed the size limit of this field (output.limit). The request's owner frees the field. */
    struct bytes output;
    struct request *next, *previous;
    bool queued;
    /* The fields from `key_hash` to `changed` are for a read that waits for a change to its key. */
    uint64_t key_hash; /* 0 if the request is not waiting for a change */
    LIST_ENTRY(request) waits;
    /* True while the request is idle between two reads: its last read found the key unchanged, and
     * the next change to the key will begin another read. */
    bool sleeps;
    /* True if the key has changed while a read was in progress, that is, while `sleeps` was
     * false. */
    bool changed;
};

/* A list of requests, in the order in which they were appended. */
struct request_list {
    struct request *first, *last;
};

/* Requests of one kind that are sent together, in order of arrival.
 *
 * A batch of writes costs each member one disk flush and some thread wake-ups, and a batch of reads
 * costs one round of heartbeats. These costs do not depend on the number of requests. Clients that
 * got their responses together usually send their next requests together. A batch therefore waits
 * until the expected number of clients have arrived, but only for a limited time (see
 * BATCH_SPREAD_US). A single client does not wait. */
struct request_batch {
    struct request_list list;
    unsigned count;
    struct cost cost; /* the estimated disk space that the writes in the batch need */
    /* When requests_advance first saw a request in the batch, in microseconds; 0 if it has not
     * yet. */
    uint64_t since;
    unsigned under_way; /* the number of requests that have been sent and have not ended */
    /* The number of clients that the batch waits for, as a fixed-point number in sixteenths
     * (BATCH_EXPECTED_UNIT). It is a moving average of the number of clients that wait at the same
     * time. */
    unsigned expected;
    unsigned eventcount;
};

struct requests {
    struct request_list writes[REQUEST_BUCKETS]; /* hashed by index */
    struct request_batch new_writes, new_reads, new_renewals;
    struct request_list reads; /* the linearizable reads that have been sent, in ticket order */
    /* The first read in `reads` that no quorum has confirmed yet. The reads before it have their
     * `index` set. */
    struct request *unconfirmed;
    /* The last entry that this member has acknowledged to a client. Local reads (those that do not
     * contact the leader) must reflect this entry. */
    raft_index responded;
    struct request_list local_reads; /* the waiting local reads, in the order of their indexes */
    /* The index that the store must reach for the confirmed reads, or 0 if no read is waiting. */
    raft_index read_needs;
    /* True if a scan is waiting, so that the entry `read_needs` must be published. For other reads,
     * it suffices that the entry is applied. */
    bool read_is_scan;
    /* The eventcounts that must be signalled because a request has ended, as one bit each. Bit
     * REQUEST_NOTIFIER stands for the event loop. The next node_unlock signals them (task.c). */
    uint32_t finished;
    /* A stack of the ended requests that have `notifies` set. Other threads push them under the
     * mutex, and the event loop collects them without the mutex. */
    struct request *_Atomic ended;
    /* The requests that the event loop has collected from `ended`, and that requests_take has yet
     * to return. The oldest comes first. */
    struct request *collected;
    /* The reads that wait for a change to their key, in a hash table by `key_hash`. */
    LIST_HEAD(wait_list, request) waits[REQUEST_WAIT_BUCKETS];
    unsigned waits_open;
    unsigned eventcounts_taken;
    unsigned waiting;
    struct request_clock clock;
};

/* Adds the entry `e` to the next batch of writes, and makes the request `r` wait for the entry's
 * result. Consumes the reference to `e`. */
void request_begin_batched_write(struct shared *s, struct request *r, struct entry *e);
/* Makes the request `r` wait for the result of the entry that was just proposed at `index` in
 * `term`. */
void request_begin_write(struct shared *s, struct request *r, raft_index index, raft_term term);
/* Begins a linearizable read. Returns false, without queueing `r`, if no leader is known. */
bool request_begin_read(struct shared *s, struct request *r);
/* Begins a local read of one key, which does not contact the leader but reflects all writes that
 * this member has acknowledged to clients. The request ends immediately if the store already shows
 * all of those writes to single-key reads. */
void request_begin_local_read(struct shared *s, struct request *r);
/* Records that this member is acknowledging the write in the entry `index` to a client, so that
 * later local reads wait for that entry. This member may not have applied the entry yet. */
void requests_record_response(struct shared *s, raft_index index);
/* Returns whether the request is a write that only waits for its turn to be applied, and so is
 * certain to get its result. Its entry must be committed, and this member must be working normally:
 * not stalled, out of space or quarantined. */
bool request_awaits_applier(const struct shared *s, const struct request *r);
/* Returns whether the request is a write whose entry may still be on its way to the followers over
 * a slow link. The result is false unless this member is still the leader and is working
 * normally. */
bool request_is_in_transit(const struct shared *s, const struct request *r, raft_time now);
/* Ends a request that has timed out, with LOST or UNKNOWN. It has no effect on a request that has
 * already ended. */
void request_abandon(struct shared *s, struct request *r);
/* Ends the request with `state`, whether or not it has begun. */
void request_end(struct shared *s, struct request *r, enum request_state state);
/* Makes the request track changes to `key`, until request_end_wait. In rare cases, a change to
 * another key is also reported. Begin the read after this call, and call request_sleep if the read
 * finds the key unchanged. */
void request_wait(struct shared *s, struct request *r, struct view key);
/* Returns true between request_wait and request_end_wait. Only the request's owner may call it. */
bool request_waits_for_change(const struct request *r);
/* Makes the read begin again at the next change to its key, or immediately if the key has changed
 * during the read. */
void request_sleep(struct shared *s, struct request *r);
/* Wakes a request that is waiting for a change, as if its key had changed. */
void request_wake(struct shared *s, struct request *r);
void request_end_wait(struct shared *s, struct request *r);
/* Removes the request from all queues, including that of the ended requests, so that its owner can
 * free it. If the request is a write, the write may still be applied. Only the thread that calls
 * requests_take may call this function. */
void request_forget(struct shared *s, struct request *r, raft_time now);
/* Returns the next ended request that has `notifies` set, or NULL if there is none. Each request is
 * returned once, in the order in which they ended, so that the first client gets the first
 * response. A single thread calls it, without the mutex. */
struct request *requests_take(struct requests *q);

/* Makes the next node_unlock wake the event loop, even if none of the loop's requests has ended. */
void requests_wake_loop(struct shared *s);

/* Returns whether a request is waiting for the entry `index` to be applied. Once the function has
 * returned false for an entry, it always will, because no request begins to wait for an entry that
 * is already in the log. */
bool requests_await(const struct shared *s, raft_index index);
/* Ends the requests for the entry `index` of `term`, which has been applied with `result`. `result`
 * is NULL if the entry is not a command. `outputs` holds the transaction outputs of all entries
 * that were applied together (wire/changes.h). This entry's output is moved from there to the
 * request, and must not be read from `outputs` again. */
void requests_applied(struct shared *s, raft_index index, raft_term term, const struct command_result *result,
                      struct bytes *outputs);
/* Wakes the requests that are waiting for keys that the applied entries have changed. */
void requests_changed(struct shared *s, const struct changes *changes);
/* Ends the linearizable reads in progress as LOST, so that their owners begin them again. */
void requests_repeat_reads(struct shared *s);
/* Ends the writes up to `index`, after a snapshot as of that index has replaced the store. The
 * snapshot does not reveal their results. */
void requests_superseded(struct shared *s, raft_index index);
/* Ends all requests with REQUEST_UNKNOWN. */
void requests_give_up(struct shared *s);
/* Sends the batches that are due, and ends the reads that have failed or may now be served. A read
 * may be served once a quorum has confirmed it and the store has reached its index. node_unlock
 * calls this function before it releases the mutex. `now_us` comes from clock_now_us, because a
 * millisecond is too coarse for a batch. */
void requests_advance(struct shared *s, uint64_t now_us);

#endif

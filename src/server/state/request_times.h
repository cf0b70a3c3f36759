/* request_times.h -- records when a waiting request passes each of its stages. A stopwatch
 * (base/stopwatch.h) can then show how long the request waited for its batch to be sent, for the
 * disk, for a majority of the members, and for the store.
 *
 * This module reads no clock. It uses the time that node_unlock reads whenever the mutex is
 * released.
 *
 * A write waits for this member's disk and for the majority at the same time. The wait counts as
 * disk time until the entry is durable, and as majority time after that. A read waits first for the
 * majority, and then for the entries that it must reflect. */
#ifndef SERVER_STATE_REQUEST_TIMES_H
#define SERVER_STATE_REQUEST_TIMES_H

#include <stdint.h>

#include "base/stopwatch.h"
#include "raft/raft.h"

struct request;
struct shared;

/* The timestamps of one request, by clock_now_us. A timestamp is 0 until its stage is reached. */
struct request_times {
    bool is_write;
    uint64_t sent_us;    /* when the request's batch was sent */
    uint64_t durable_us; /* when the entry that the request waits for reached this member's disk */
    uint64_t agreed_us;  /* when a majority had that entry, or had confirmed the read */
    uint64_t done_us;
};

/* The time, the durable index and the commit index when the mutex was last released. */
struct request_clock {
    /* The time by clock_now_us. request_times_record_now may advance it before the next release. */
    uint64_t now_us;
    raft_index durable, commit;
};

/* Sets the time in struct request_clock. If the durable index or the commit index has advanced, it
 * also sets the timestamps of the requests that were waiting for that. */
void request_times_advance(struct shared *s, uint64_t now_us);
/* Sets only the time in struct request_clock. A task calls this function before it ends requests,
 * because the time from the last release of the mutex may be long out of date. */
void request_times_record_now(struct shared *s, uint64_t now_us);
/* Each of these functions records a request's timestamps. Call it after setting r->index:
 * - request_times_record_proposed for a write whose entry has been proposed,
 * - request_times_record_confirmed for a linearizable read that a majority has confirmed,
 * - request_times_record_local for a read that does not contact the leader. */
void request_times_record_proposed(const struct shared *s, struct request *r);
void request_times_record_confirmed(const struct shared *s, struct request *r);
void request_times_record_local(const struct shared *s, struct request *r);

/* Adds the duration of each stage in `times` to the stopwatch `w`. Afterwards, the stopwatch keeps
 * timing the last stage that the request has reached. For a request that has ended, that stage is
 * TIME_QUEUE: the wait until the request's own thread runs again. The caller must hold the mutex
 * unless the request has ended. */
void request_times_replay(const struct request_times *times, struct stopwatch *w);

#endif

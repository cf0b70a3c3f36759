/* request_times.h -- records when a waiting request passes each of its stages, so that its duration
 * can be divided among the batch, the disk, the majority and the store (base/stopwatch.h).
 *
 * The timestamps are those of the unlocks, which read the clock anyway. A write waits for this
 * member's disk and for the majority at the same time; that time is attributed to the disk until
 * the entry is durable. A read waits first for the majority, and then for the entries that it must
 * reflect. */
#ifndef SERVER_STATE_REQUEST_TIMES_H
#define SERVER_STATE_REQUEST_TIMES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/stopwatch.h"
#include "raft/raft.h"

struct request;
struct shared;

/* The timestamps of one request, by clock_now_us. A timestamp is 0 until its stage is reached. */
struct request_times {
    bool is_write;
    uint64_t sent_us;    /* the request has left its batch */
    uint64_t durable_us; /* the entry that the request is waiting for is on this member's disk */
    uint64_t agreed_us;  /* a majority has that entry, or has confirmed the read */
    uint64_t done_us;
};

/* The time and the log's progress at the last unlock. */
struct request_clock {
    uint64_t now_us; /* the time of that unlock, or of the end of a task's work since then */
    raft_index durable, commit;
};

/* Records the time, and records the log's progress in all requests that are waiting for it. */
void request_times_advance(struct shared *s, uint64_t now_us);
/* Updates the time. A task calls it before it ends requests, because it may have worked for a long
 * time since the last unlock. */
void request_times_record_now(struct shared *s, uint64_t now_us);
/* Call these functions after setting the `index` of a write, a linearizable read and a local read,
 * respectively. */
void request_times_record_proposed(const struct shared *s, struct request *r);
void request_times_record_confirmed(const struct shared *s, struct request *r);
void request_times_record_local(const struct shared *s, struct request *r);

/* Applies the stages in `times` to the stopwatch. The stopwatch is left running for whatever the
 * request waited for last, which for an ended request is its own thread. Once the request has
 * ended, the mutex is not needed. */
void request_times_replay(const struct request_times *times, struct stopwatch *w);

#endif

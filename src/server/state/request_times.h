/* request_times.h -- notes when a waiting request passes each of its stages, so that its time can
 * be divided among the batch, the disk, the majority and the store (base/stopwatch.h).
 *
 * The moments are those of the unlocks, which read the clock anyway. A write waits for this
 * member's disk and for the majority at once: the time counts as the disk's until that has the
 * entry. A read waits for the majority first, and then for the entries that it has to see. */
#ifndef SERVER_STATE_REQUEST_TIMES_H
#define SERVER_STATE_REQUEST_TIMES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/stopwatch.h"
#include "raft/raft.h"

struct request;
struct shared;

/* Of one request, by clock_now_us; 0: it has not come so far. */
struct request_times {
    bool is_write;
    uint64_t sent_us;    /* it has left its batch */
    uint64_t durable_us; /* the entry that it waits for is on this member's disk */
    uint64_t agreed_us;  /* a majority has that entry, or has confirmed the read */
    uint64_t done_us;
};

/* How far the log was at the last unlock. */
struct request_clock {
    uint64_t now_us; /* of that unlock, or of the end of a task's work since then */
    raft_index durable, commit;
};

/* Notes the time, and the progress of the log in all requests that wait for it. */
void request_times_advance(struct shared *s, uint64_t now_us);
/* The task that ends requests may have worked for long since the last unlock. */
void request_times_note_now(struct shared *s, uint64_t now_us);
/* For a write, a linearizable read and a local read whose `index` has just been set. */
void request_times_note_proposed(const struct shared *s, struct request *r);
void request_times_note_confirmed(const struct shared *s, struct request *r);
void request_times_note_local(const struct shared *s, struct request *r);

/* Makes the switches of the stopwatch that these moments stand for. After them it runs for what the
 * request has waited for last; for one that is done, that is its own thread. Without the lock once
 * the request has ended. */
void request_times_replay(const struct request_times *times, struct stopwatch *w);

#endif

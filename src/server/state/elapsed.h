/* elapsed.h -- maintains the elapsed-time counter, which lets a new leader determine how much of a
 * long TTL has already passed (countdowns.h).
 *
 * The counter measures milliseconds. A leader starts from the value in its store, and advances it
 * by its own monotonic clock. It writes the current value into the envelope (the metadata) of each
 * command that it proposes. The store keeps the greatest value, and copies it into each record
 * whose TTL is set or renewed. The counter runs only while the leader tracks a long TTL, so
 * clusters without long TTLs log nothing for it.
 *
 * The counter must never run fast: between two log entries, it grows by no more than the time
 * between their proposals. Two rules ensure that. First, a leader starts counting only when all
 * entries of earlier terms have been proposed and are in its log. The log therefore never counts
 * the same period twice. Second, the leader reads the counter when it proposes an entry. A value
 * that was read earlier, when the entry was built, might belong to a previous term.
 *
 * When the leader changes, only the time since the last committed command goes uncounted. */
#ifndef SERVER_STATE_ELAPSED_H
#define SERVER_STATE_ELAPSED_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/raft.h"
#include "wire/entry.h"

struct shared;

/* The counter's state for one term. It is part of struct countdowns. */
struct elapsed {
    bool runs;
    uint64_t logged_ms; /* the last value that this leader has proposed, or 0 */
    /* The time from which the counter is advancing. The counter's current value is the time that
     * has passed after `since`, plus the greater of `logged_ms` and the store's value. */
    raft_time since;
    /* When to retry an entry that only logs the counter (COMMAND_ELAPSED), after its proposal has
     * failed. */
    raft_time retry_at;
};

void elapsed_start(struct shared *s, raft_time now); /* has no effect if the counter is running */
void elapsed_stop(struct shared *s);
uint64_t elapsed_now_ms(const struct shared *s, raft_time now);
/* Returns the counter's value for the envelope of an entry that is being proposed, or 0 if the
 * entry gets no value. */
uint64_t elapsed_log(struct shared *s, raft_time now, const struct entry *e);
/* Returns when the task that expires keys should propose a COMMAND_ELAPSED, which is an entry that
 * only logs the counter. */
raft_time elapsed_due(const struct shared *s);

#endif

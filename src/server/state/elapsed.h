/* elapsed.h -- maintains the elapsed-time counter, which lets a new leader determine how much of a
 * long TTL has already passed (countdowns.h).
 *
 * The counter measures milliseconds. A leader starts from the value in its store, and advances it
 * by its own monotonic clock. It writes the current value into the metadata of each command that it
 * proposes. The store keeps the greatest value, and copies it into each record whose TTL is set or
 * renewed. The counter runs only while the leader tracks a long TTL, so clusters without long TTLs
 * log nothing for it.
 *
 * The counter must never run fast: between two log entries, it grows by no more than the time
 * between their proposals. Two rules ensure that:
 * - A leader starts counting only after its election. Every earlier entry in its log was proposed
 *   before then, so no period is counted twice.
 * - A leader reads the counter when it proposes an entry, not when it builds the entry, which may
 *   have been in a previous term.
 *
 * When the leader changes, only the time since the last committed command goes uncounted. */
#ifndef SERVER_STATE_ELAPSED_H
#define SERVER_STATE_ELAPSED_H

#include <stdint.h>

#include "raft/raft.h"
#include "wire/entry.h"

struct shared;

/* The counter's state for one term. It is part of struct countdowns. */
struct elapsed {
    bool runs;
    uint64_t logged_ms; /* the last value that this leader has proposed, or 0 */
    /* When the counter was last started or logged. Its current value is max(logged_ms, the store's
     * value) + (now - since). */
    raft_time since;
    /* When to propose a COMMAND_ELAPSED (elapsed_due) again after a failure. */
    raft_time retry_at;
};

void elapsed_start(struct shared *s, raft_time now); /* has no effect if the counter is running */
void elapsed_stop(struct shared *s);
uint64_t elapsed_now_ms(const struct shared *s, raft_time now);
/* Returns the counter's value to store in `e`, which is being proposed. Returns 0 if `e` is not a
 * command, or if the counter is stopped. */
uint64_t elapsed_log(struct shared *s, raft_time now, const struct entry *e);
/* Returns when the task that expires keys should propose a COMMAND_ELAPSED, which is an entry that
 * only logs the counter. */
raft_time elapsed_due(const struct shared *s);

#endif

/* elapsed.h -- the elapsed-time counter, by which a long TTL continues under the next leader
 * (countdowns.h).
 *
 * A leader advances the counter from its store by its own monotonic clock, and writes the value
 * into the envelope of each command that it proposes. The store keeps the greatest value, and
 * records it in each record whose TTL is set or renewed. The counter runs only while the leader has
 * a countdown with a long TTL, so clusters without long TTLs log nothing for it.
 *
 * Between two log entries, the counter grows by no more than the time between their proposals,
 * because a leader starts counting only when all earlier entries exist. The value is therefore
 * written when the entry is proposed. A value that was read when the entry was built might be from
 * another term.
 *
 * A leader change loses only the time after the last committed command. */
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
    raft_time since;    /* the time since which the counter has been running from its last value */
    raft_time retry_at; /* when to retry a COMMAND_ELAPSED that could not be proposed */
};

void elapsed_start(struct shared *s, raft_time now); /* has no effect if the counter is running */
void elapsed_stop(struct shared *s);
uint64_t elapsed_now_ms(const struct shared *s, raft_time now);
/* Returns the counter's value for the envelope of an entry that is being proposed, or 0 if the
 * entry gets no value. */
uint64_t elapsed_log(struct shared *s, raft_time now, const struct entry *e);
/* Returns the time at which the expirer should propose a COMMAND_ELAPSED. */
raft_time elapsed_due(const struct shared *s);

#endif

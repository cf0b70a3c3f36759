/* elapsed.h -- the counter of elapsed time, by which a long time to live goes on under the next
 * leader (countdowns.h).
 *
 * A leader continues the counter of its store by its own monotonic clock, and writes it into the
 * envelope of each command that it proposes. The store keeps the greatest, and notes it in each
 * record with a time to live that is set or renewed. The counter runs only while the leader has a
 * long countdown, so other clusters log nothing for it.
 *
 * Between two entries of the log the counter grows by no more than the time between their
 * proposals: a leader counts only from a moment at which all earlier entries exist. So the value
 * is written at the proposal. One that was read when the entry was made might be from another term.
 *
 * A change of leader loses the time after the last committed command, and nothing else. */
#ifndef SERVER_STATE_ELAPSED_H
#define SERVER_STATE_ELAPSED_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/raft.h"
#include "wire/entry.h"

struct shared;

/* Of one term: it is a part of struct countdowns. */
struct elapsed {
    bool runs;
    uint64_t logged_ms; /* the last value that this leader has proposed; 0: none */
    raft_time since;    /* the counter has run from that value since then */
    raft_time retry_at; /* after a COMMAND_ELAPSED that could not be proposed */
};

void elapsed_start(struct shared *s, raft_time now); /* no effect if it runs */
void elapsed_stop(struct shared *s);
uint64_t elapsed_now_ms(const struct shared *s, raft_time now);
/* Returns the value for the envelope of an entry that is being proposed; 0: it gets none. */
uint64_t elapsed_log(struct shared *s, raft_time now, const struct entry *e);
/* When the expirer proposes a COMMAND_ELAPSED. */
raft_time elapsed_due(const struct shared *s);

#endif

/* leap.h -- the leap of the log to a far higher index, before another cluster's backup is restored.
 * Revisions are indexes, so those that follow are above all that the other cluster gave out.
 *
 * The leader proposes a COMMAND_LEAP. Each member, when it comes to apply that entry, moves its
 * store to the leap's index instead, and begins its log anew there, as after a snapshot
 * (raft_leaped). Entries after the COMMAND_LEAP are dropped by that, so no leader appends any but
 * the no-op of its term. A member that lacks the entry by then gets a snapshot. */
#ifndef SERVER_STATE_LEAP_H
#define SERVER_STATE_LEAP_H

#include <stdbool.h>

#include "raft/raft.h"
#include "wire/entry.h"

struct shared;

/* The last COMMAND_LEAP that came into this member's log. */
struct leap {
    struct raft_pos entry;
    raft_index to;
};

/* For each entry that is added to the log, and at the start for a leap that it has. */
void leap_note_entry(struct shared *s, const struct entry *e);
/* Whether the log has a leap that the store has not made. */
bool leap_is_pending(const struct shared *s);
/* Whether that leap is the next entry for the store. */
bool leap_is_next(const struct shared *s);
/* A leader that has leaped cannot tell any more that the entry is committed, but its appends show
 * it. Such an append becomes the heartbeat that tells it. The answer of a follower that has leaped
 * before this leader acknowledges the whole log. Other messages stay as they are. */
struct raft_message leap_translate(const struct shared *s, const struct raft_message *m);

#endif

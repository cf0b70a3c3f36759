/* revision_bump.h -- moves the log to a much higher index before another cluster's backup is
 * restored. Revisions are log indexes, so all later revisions exceed those of the other cluster.
 *
 * The leader proposes a COMMAND_BUMP. Instead of applying that entry, each member moves its store
 * to the entry's target index, and restarts its log there, as after a snapshot (raft_bumped). This
 * discards all entries after the COMMAND_BUMP, so a leader appends none except the no-op of its
 * term. A member that has not received the entry by then gets a snapshot. */
#ifndef SERVER_STATE_REVISION_BUMP_H
#define SERVER_STATE_REVISION_BUMP_H

#include <stdbool.h>

#include "raft/raft.h"
#include "wire/entry.h"

struct shared;

/* The last COMMAND_BUMP that came into this member's log. */
struct revision_bump {
    struct raft_pos entry;
    raft_index to;
};

/* For each entry that is added to the log, and at the start for a revision bump that it has. */
void revision_bump_note_entry(struct shared *s, const struct entry *e);
/* Whether the log has a revision bump that the store has not made. */
bool revision_bump_is_pending(const struct shared *s);
/* Whether that revision bump is the next entry for the store. */
bool revision_bump_is_next(const struct shared *s);
/* Translates a message from a member that has performed the revision bump, for a member that has
 * not. A leader's append becomes a heartbeat that commits the COMMAND_BUMP, which that leader no
 * longer has. A follower's response acknowledges the whole log. Other messages are unchanged. */
struct raft_message revision_bump_translate(const struct shared *s, const struct raft_message *m);

#endif

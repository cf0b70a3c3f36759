/* revision_bump.h -- moves the log to a much higher index before another cluster's backup is
 * restored. Revisions are log indexes, so all later revisions exceed those of the other cluster.
 *
 * The leader proposes a COMMAND_BUMP. Instead of applying that entry, each member moves its store
 * to the entry's target index, and restarts its log there, as after a snapshot (raft_bumped).
 * Restarting the log discards all entries after the COMMAND_BUMP. While the bump is pending, a
 * leader therefore appends no entry except the no-op of its term. A member that has not received
 * the COMMAND_BUMP before the leader performs it needs a snapshot. */
#ifndef SERVER_STATE_REVISION_BUMP_H
#define SERVER_STATE_REVISION_BUMP_H

#include "raft/raft.h"
#include "wire/entry.h"

struct shared;

/* The last COMMAND_BUMP that was appended to this member's log. */
struct revision_bump {
    struct raft_pos entry; /* the position of the COMMAND_BUMP in the log */
    raft_index to;         /* the target index */
};

/* Records the entry if it is a COMMAND_BUMP. Call it for each entry that is appended to the log,
 * and at startup for a COMMAND_BUMP that the log already contains. */
void revision_bump_record_entry(struct shared *s, const struct entry *e);
/* Returns whether the log contains a revision bump that the store has not performed yet. */
bool revision_bump_is_pending(const struct shared *s);
/* Returns whether the entry after the store's applied index is a pending revision bump. */
bool revision_bump_is_next(const struct shared *s);
/* Returns the message that the Raft core should receive instead of `m`. The two differ only if the
 * sender has performed a revision bump that is still pending on this member:
 * - An AppendEntries request from the leader becomes a heartbeat that commits the COMMAND_BUMP. The
 *   leader cannot send such a heartbeat itself, because its log no longer has that entry.
 * - A follower's successful append response becomes an acknowledgement of this member's whole log.
 * All other messages are returned unchanged. */
struct raft_message revision_bump_translate(const struct shared *s, const struct raft_message *m);

#endif

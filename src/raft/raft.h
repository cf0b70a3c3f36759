/* raft.h -- the Raft core of one member: a state machine without I/O.
 *
 * Properties:
 * - The core does no I/O, reads no clock, starts no thread and writes no log line. It allocates
 *   memory only in raft_new and when the log contains more than RAFT_TERM_RUNS_MAX different terms,
 *   and it can fail only for lack of that memory. An invalid message is dropped, and an invalid
 *   state fails an assertion (raft_check).
 * - The core knows only the index and term of each log entry. The caller keeps the payloads, and
 *   applies committed entries to the "store", which is the paper's state machine.
 * - The core has no queue of outgoing messages. The caller's tasks ask when there is something to
 *   write, apply or send (the *_due functions), fetch that work (raft_next_*), do it, and report
 *   the result. Work that accumulates in the meantime is batched automatically, and a newer
 *   acknowledgement replaces an older one. The core's memory is therefore bounded.
 * - The core is not thread-safe. The caller's lock protects it (server/state/shared.h).
 *
 * Sections in brackets are those of "In Search of an Understandable Consensus Algorithm" (paper)
 * and of Ongaro's dissertation (thesis). src/raft/README maps each rule to its function.
 *
 * The core enforces four durability rules. The "durable index" is the index up to which the log on
 * disk matches the log in memory.
 * D1  raft_send_due returns RAFT_NEVER while the current term and vote are not on disk, so no
 *     message is sent in a term that a crash could forget. A candidate also counts its own vote
 *     only once that vote is on disk [thesis 3.8].
 * D2  Acknowledgements and the leader's own match index use the durable index, never the last
 *     index.
 * D3  raft_next_apply returns entries up to min(commit, durable), so the store never applies an
 *     entry that is not yet on disk.
 * D4  One disk write is in flight at a time. A truncation at index i lowers the durable index to
 *     i - 1. A write that was in flight at the truncation cannot raise it above i - 1, because that
 *     write contains the old entries and not their replacements. */
#ifndef RAFT_RAFT_H
#define RAFT_RAFT_H

#include <stdint.h>

#include "raft/limits.h"

typedef uint64_t raft_index; /* 1-based; 0 is before the first entry */
typedef uint64_t raft_term;
/* A member ID is below 2^53 and is never reused. 0 means no member. */
typedef uint64_t raft_id;
typedef uint64_t raft_time; /* milliseconds on the caller's monotonic clock */

#define RAFT_NEVER UINT64_MAX

struct raft; /* opaque; allocated by raft_new */

/* A position in the log: the index and term of an entry. */
struct raft_pos {
    raft_index index;
    raft_term term;
};

/* The paper's currentTerm and votedFor, which must be stored on disk. */
struct raft_hard_state {
    raft_term term;
    raft_id vote;
};

enum raft_member_role { RAFT_LEARNER = 1, RAFT_VOTER = 2 };

struct raft_member {
    raft_id id;
    enum raft_member_role role;
};

struct raft_config {
    unsigned count;
    struct raft_member members[RAFT_MEMBERS_MAX];
};

enum raft_entry_type { RAFT_NOOP = 1, RAFT_COMMAND = 2, RAFT_CONFIG = 3 };

/* The header of a log entry. The core never sees an entry's payload. */
struct raft_head {
    raft_term term;
    enum raft_entry_type type;
    /* The configuration in a RAFT_CONFIG entry, or NULL for other types. The pointer is valid only
     * during the call. */
    const struct raft_config *config;
};

enum raft_message_type {
    RAFT_REQUEST_VOTE = 1,
    RAFT_REQUEST_VOTE_RESPONSE,
    RAFT_APPEND_ENTRIES, /* "append" for short */
    RAFT_APPEND_ENTRIES_RESPONSE,
    RAFT_SNAPSHOT, /* the leader's offer of a snapshot */
    RAFT_READ_INDEX,
    RAFT_READ_INDEX_RESPONSE,
    RAFT_TIMEOUT_NOW
};

/* A message that the core receives or produces. In an outgoing AppendEntries request, `heads` is
 * NULL: the caller supplies the entries prev.index + 1 .. prev.index + count, and may lower `count`
 * (but not raise it) before it calls raft_sending. */
struct raft_message {
    enum raft_message_type type;
    raft_id from, to;
    /* The sender's term, except in a pre-vote. A pre-vote request carries the term in which the
     * precandidate wants to be elected. A response that grants the pre-vote repeats that term. */
    raft_term term;
    union {
        struct {
            struct raft_pos last; /* the candidate's last entry [paper 5.4.1] */
            bool pre;             /* true if this is a pre-vote [thesis 9.6] */
            /* True if the election was started by TimeoutNow. A voter may then grant the request
             * even though a leader is alive [thesis 4.2.3]. */
            bool transfer;
        } vote;
        struct {
            bool pre, granted;
        } vote_response;
        struct {
            struct raft_pos prev;
            raft_index commit;
            /* Identifies the leader's newest round of heartbeats for confirming reads [thesis 6.4].
             * The response repeats it. */
            uint64_t round;
            unsigned count;
            const struct raft_head *heads;
        } append;
        struct {
            bool ok;
            /* If `ok`, the follower's match index, up to which its log is durable. Otherwise, the
             * prev.index that the leader should try next. */
            raft_index index;
            /* If not `ok`, the term of the follower's entry at `index`, or 0 if unknown. */
            raft_term hint;
            uint64_t round;
            bool full; /* true if the follower's disk is full (raft_set_full) */
        } append_response;
        struct {
            struct raft_pos pos; /* the position of the snapshot that the leader offers */
        } snapshot;
        struct {
            /* The "ticket" by which the follower identifies its read (raft_read). The response
             * repeats it. */
            uint64_t ticket;
            /* In a response, the index that must be applied before the read is served. */
            raft_index index;
        } read;
    };
};

/* ---- start: recover the state from disk, then raft_start ---- */

/* Creates a member without any state, in one allocation of a few dozen KB. Returns NULL if memory
 * is exhausted. `seed` initializes the core's only source of random numbers. Election timeouts are
 * drawn from election_ms .. 2 x election_ms [paper 5.2], and heartbeat_ms must be less than
 * election_ms. */
struct raft *raft_new(raft_id self, uint64_t seed, raft_time election_ms, raft_time heartbeat_ms);
void raft_free(struct raft *r); /* accepts NULL */

/* These three functions restore the state that the caller read from disk. Call them between
 * raft_new and raft_start. Call raft_recover once, first. Then, in ascending index order, call
 * raft_recover_run for the first entry of each term after `base`, and raft_recover_config for each
 * configuration entry after `base`.
 *
 * `base` is the position just before the first entry of the log. For raft_recover, `c` is the
 * configuration at `config_index`, which is committed because it comes from the store or a
 * snapshot. Its count is 0 if no configuration is known. */
void raft_recover(struct raft *r, struct raft_hard_state hard, struct raft_pos base, const struct raft_config *c,
                  raft_index config_index);
bool raft_recover_run(struct raft *r, struct raft_pos first); /* returns false if out of memory */
void raft_recover_config(struct raft *r, raft_index index, const struct raft_config *c);

/* Starts the member after recovery. `last` is the index of the last entry on disk, or base.index if
 * the log is empty. `applied` is the last index that the store has applied, which is therefore
 * committed. The only voter of a cluster starts an election at once, and other voters wait for an
 * election timeout. A member that is in no configuration never starts one. */
void raft_start(struct raft *r, raft_time now, raft_index last, raft_index applied);

/* ---- inputs ---- */

/* Handles expired timers. Call it at the time that raft_tick_due returns; a call at any other time
 * is harmless. */
void raft_tick(struct raft *r, raft_time now);

/* The entries that raft_receive accepted from an AppendEntries request. The request's entries
 * heads[skip] .. heads[skip + count - 1] are now the log entries first .. first + count - 1, and
 * have replaced any old entries from `first` on. The caller must store their payloads before it
 * releases its lock. */
struct raft_taken {
    raft_index first;
    unsigned skip, count;
};
void raft_receive(struct raft *r, raft_time now, const struct raft_message *m, struct raft_taken *taken);

/* Appends an entry to the leader's log and returns its index. Returns 0 if this member is not the
 * leader, is transferring leadership, is out of memory, or has RAFT_UNFINISHED_MAX uncommitted
 * entries. The limit on uncommitted entries does not apply to a RAFT_NOOP. A RAFT_CONFIG entry
 * takes effect at once [thesis 4.1], and raft_may_reconfigure must allow it (this is asserted). */
raft_index raft_propose(struct raft *r, raft_time now, enum raft_entry_type type, const struct raft_config *c);

/* Starts a linearizable read [thesis 6.4], and returns a ticket to pass to raft_read_poll. Returns
 * 0 if no leader is known. The leader confirms reads with a round of heartbeats, called a read
 * round. Reads that arrive while one round is in flight share the next round. */
uint64_t raft_read(struct raft *r, raft_time now);

/* Starts a leadership transfer to voter `to` [thesis 3.10]. If `to` is 0, the leader prefers a
 * voter that is active (has responded recently), then one with free disk space, then the one with
 * the longest log. Proposals are rejected until the transfer succeeds or an election timeout has
 * passed. The call has no effect if this member is not the leader, a transfer is in progress, or
 * there is no such voter. */
void raft_transfer(struct raft *r, raft_time now, raft_id to);

/* Records whether this member's disk is too full for client data. A follower reports this to the
 * leader in its next AppendEntries response. */
void raft_set_full(struct raft *r, bool full);
/* Returns the best target of a leadership transfer for a leader whose disk is full: the active
 * voter that has free disk space and the longest log. Returns 0 if there is no such voter, or if
 * this member is not the leader, is not full, or is already transferring leadership. */
raft_id raft_target_with_space(const struct raft *r);
/* Returns whether a quorum of the voters has free disk space, as far as the leader knows. The
 * leader counts itself as having space, because the caller knows more about the local disk. */
bool raft_quorum_has_space(const struct raft *r);

/* Reports that `peer` closed or reset its connection, as happens when its process exits. If `peer`
 * is the leader, a follower does not wait for its election timeout. The follower grants pre-votes
 * at once, and requests pre-votes itself after a short delay. Voters with higher IDs wait longer,
 * which avoids a split vote. The call affects only liveness. Votes follow the usual rules, and a
 * pre-vote still fails while a quorum is in contact with the leader. */
void raft_link_lost(struct raft *r, raft_time now, raft_id peer);

/* Reports that data from `peer` is arriving, such as a large message that may be delaying the
 * peer's Raft messages. A follower treats data from its leader as a heartbeat. A leader counts the
 * peer as alive when it checks that it still has a quorum. The call affects only liveness: it
 * acknowledges no new entry and confirms no read. */
void raft_contact(struct raft *r, raft_time now, raft_id peer);

/* Handles the offer of a snapshot at `pos` by `from`, the leader of `term`. A valid offer counts as
 * a heartbeat. Returns true if this member needs the snapshot: `pos` is beyond its commit index and
 * is not in its log. */
bool raft_offered(struct raft *r, raft_time now, raft_id from, raft_term term, struct raft_pos pos);

/* ---- pending work ----
 *
 * Each *_due function returns the time from which work is due: 0 for work that is due now, and
 * RAFT_NEVER if there is none. The raft_next_* functions return the work itself. */

raft_time raft_tick_due(const struct raft *r);
/* Returns when the next disk write is due, or RAFT_NEVER while a write is in flight. */
raft_time raft_write_due(const struct raft *r);
/* Returns whether the next write will contain the term and vote but no entries. This happens after
 * a write has failed for lack of disk space. The term and vote need hardly any space, and
 * candidates may be waiting for this member's vote. */
bool raft_saves_alone(const struct raft *r);
/* Returns whether the term, the vote and the whole log are on disk, so that a write could only
 * delete compacted entries. */
bool raft_is_saved(const struct raft *r);
/* Returns when entries are due to be applied, or RAFT_NEVER until the caller has reported the
 * previous batch with raft_applied. */
raft_time raft_apply_due(const struct raft *r);
/* Returns when the next message to `peer` is due. For a heartbeat or a retry, the time may be in
 * the future. */
raft_time raft_send_due(const struct raft *r, raft_id peer);

/* The changes that the caller must make durable in one transaction:
 * - Store the hard state. After a write has failed for lack of disk space (raft_write_failed), an
 *   unsaved hard state is written without entries, because it needs hardly any space and other
 *   members are waiting for the vote.
 * - If `reset` is set, empty the log so that it begins after `base`. This follows the installation
 *   of a snapshot or a revision bump.
 * - Write the entries first .. last, which replace all entries from `first` on. There are none if
 *   first > last.
 * - Optionally, delete the entries whose index is below `keep_from`, which have been compacted. */
struct raft_write {
    struct raft_hard_state hard;
    bool reset;
    struct raft_pos base; /* the position after which the emptied log begins, if `reset` is set */
    raft_index first, last, keep_from;
};
/* Fills *w with the next disk write, and marks that write as in flight. */
void raft_next_write(struct raft *r, raft_time now, struct raft_write *w);
/* Gives the write in flight `more_ms` more time before it counts as hung. Call it for a large
 * write. */
void raft_long_write(struct raft *r, raft_time more_ms);
/* Returns the next batch of entries to apply, *first .. *last, and marks it as in flight. */
void raft_next_apply(struct raft *r, raft_index *first, raft_index *last);
/* Fills *m with the next message for `peer`. m->type is 0 if no message is due. */
void raft_next_message(const struct raft *r, raft_time now, raft_id peer, struct raft_message *m);

/* ---- what a task reports when its work is done ---- */

/* Call this just before sending a message. If it returns true, the message counts as sent. If it
 * returns false, the message is out of date (for example, the term has changed or the peer was
 * removed), so drop it and ask for the next one. `bytes` is the size of the message's entries,
 * which the core needs because it limits the entries and bytes in flight to each peer.
 *
 * The caller builds a RAFT_SNAPSHOT message itself, and must pass it to this function before
 * offering the snapshot. The core then retains the log after the snapshot's position (see
 * raft_compact). For a snapshot, false means that the peer needs no snapshot, or needs a newer
 * one. */
bool raft_sending(struct raft *r, raft_time now, const struct raft_message *m, uint32_t bytes);
/* Reports that a send to `peer` failed. The core sends nothing to the peer for a heartbeat
 * interval. A leader then determines again up to where the peer's log matches (RAFT_PROBE). */
void raft_unreachable(struct raft *r, raft_time now, raft_id peer);
/* Reports that the write in flight is durable. If the caller wrote fewer entries than requested,
 * w->last must be the last entry that it wrote. */
void raft_wrote(struct raft *r, raft_time now, const struct raft_write *w);
/* Reports that the write in flight failed for lack of space, and that no part of it is on disk.
 * raft_next_write will return the work again. */
void raft_write_failed(struct raft *r, raft_time now);
/* Reports that the batch in flight has ended, and that the store has applied entries up to
 * `index`. */
void raft_applied(struct raft *r, raft_time now, raft_index index);
/* Reports that a leader's snapshot at `pos` has replaced the store, and that the store is synced to
 * disk. The core ignores the snapshot if the applied index is already beyond `pos`. If the applied
 * index equals pos.index, the snapshot may still supply a configuration that this member lacks.
 *
 * If the process crashes before the next log write, the log on disk may not contain `pos`. At the
 * restart, the caller must then reset the log to begin after `pos`, and recover from that log. */
void raft_installed(struct raft *r, raft_time now, struct raft_pos pos, const struct raft_config *c,
                    raft_index config_index);
/* Call this instead of raft_applied if the first entry of the batch was a revision bump (an entry
 * that makes the log continue at a much higher index). The store must have moved to `index`, with
 * that entry's term, and be synced to disk. The log restarts there, as after a snapshot, and a
 * leader remains the leader. Any entries after the revision bump are dropped, even if they are
 * committed. The caller must therefore ensure that, in every member's log, those entries are only
 * no-ops. */
void raft_bumped(struct raft *r, raft_time now, raft_index index);
/* Compacts the log: the store is durable up to `index`, so the entries up to there may be deleted.
 * The core retains the last 32 of them. It also retains the entries that a peer needs if the peer
 * is slow, is receiving a snapshot, or has not caught up since it received one. It never retains
 * more than `keep_max` entries. The caller chooses that limit so that sending more entries would
 * cost more than sending a snapshot. */
void raft_compact(struct raft *r, raft_index index, uint64_t keep_max);

enum raft_read_state { RAFT_READ_WAIT, RAFT_READ_READY, RAFT_READ_LOST };
/* Returns the state of the read with `ticket`. After RAFT_READ_READY, serve the read once *index is
 * applied, and do not poll the ticket again. RAFT_READ_LOST means that the leader changed, or that
 * the read was not confirmed within one to two election timeouts. */
enum raft_read_state raft_read_poll(const struct raft *r, uint64_t ticket, raft_index *index);

/* ---- reconfiguration, one server at a time [thesis 4.1] ---- */

enum raft_reconfig {
    RAFT_RECONFIG_OK,
    RAFT_RECONFIG_NOT_LEADER,
    RAFT_RECONFIG_IN_FLIGHT, /* the previous configuration is not committed yet */
    /* No entry of this term is committed yet [Ongaro, raft-dev, July 2015]. */
    RAFT_RECONFIG_TOO_EARLY,
    /* The change adds or removes more than one voter, or the new configuration is invalid, for
     * example because it has no voter. */
    RAFT_RECONFIG_TOO_FAR
};
/* Returns whether this member may propose the configuration `next` now, or else the reason why not.
 * A leader that is transferring leadership gets RAFT_RECONFIG_NOT_LEADER. */
enum raft_reconfig raft_may_reconfigure(const struct raft *r, const struct raft_config *next);
/* Returns whether the learner's last round of replication took less than an election timeout
 * [thesis 4.2.1]. */
bool raft_caught_up(const struct raft *r, raft_id learner);
/* Returns whether this member is a new leader without an entry of its own term. The caller must
 * then propose a RAFT_NOOP. */
bool raft_wants_noop(const struct raft *r);

/* ---- status ---- */

enum raft_role { RAFT_FOLLOWER, RAFT_PRECANDIDATE, RAFT_CANDIDATE, RAFT_LEADER };

struct raft_status {
    enum raft_role role;
    raft_id self, leader; /* `leader` is 0 if no leader is known */
    raft_term term;
    raft_index first, last; /* the range of the log, which is empty if first = last + 1 */
    raft_index durable, commit, applied;
    /* The last entry of the batch that is being applied, or `applied` if there is no such batch. */
    raft_index applying;
    struct raft_pos base;
    raft_index config_index; /* the index of the latest configuration entry */
    raft_index config_committed_index;
    bool transferring;
};
struct raft_status raft_status(const struct raft *r);
/* These functions return single values without building a whole struct raft_status. */
bool raft_is_leader(const struct raft *r);
bool raft_is_transferring(const struct raft *r);
raft_id raft_transfer_target(const struct raft *r); /* 0 if no transfer is in progress */
raft_id raft_leader(const struct raft *r);
raft_term raft_current_term(const struct raft *r);
raft_index raft_last_index(const struct raft *r);
raft_index raft_durable_index(const struct raft *r);
raft_index raft_commit_index(const struct raft *r);
raft_index raft_applied_index(const struct raft *r);
const struct raft_config *raft_config_latest(const struct raft *r);
const struct raft_config *raft_config_committed(const struct raft *r);
/* Returns the term of the entry at `index`, or 0 if the term is unknown because the entry was
 * compacted or is beyond the end of the log. */
raft_term raft_term_at(const struct raft *r, raft_index index);

enum raft_progress_state { RAFT_PROBE, RAFT_REPLICATE, RAFT_NEEDS_SNAPSHOT };
struct raft_progress {
    enum raft_progress_state state;
    raft_index match, next;
    raft_time since; /* when this leader began to replicate to the peer */
    raft_time heard; /* when the peer was last heard from; 0 if it has not responded in this term */
    bool active;     /* true if the peer was heard from within the last election timeout */
    bool full;       /* true if the peer's last response reported a full disk */
    /* True if the peer has lost entries that it had acknowledged (up to `match`), for example
     * because it runs on an older copy of its disk. This leader ignores the peer's responses and
     * counts it in no quorum. The caller must stop the peer, which may also have forgotten how it
     * voted. */
    bool forgot;
    /* In state RAFT_NEEDS_SNAPSHOT, the peer needs a snapshot at this position or later. */
    struct raft_pos snapshot;
};
/* Fills *out with the leader's replication state for `peer`. Returns false if this member is not
 * the leader, or if the peer is not in the latest configuration. */
bool raft_progress(const struct raft *r, raft_time now, raft_id peer, struct raft_progress *out);

/* Events for log lines and tests. The core keeps them in a small ring buffer, and drops the oldest
 * if the caller does not fetch them. */
enum raft_event_type {
    /* This member follows leader `peer` in `term`. `peer` is 0 if the leader is not known yet. */
    RAFT_EVENT_FOLLOWER = 1,
    /* This member received no heartbeat from leader `peer`, and requests pre-votes. Only the 1st,
     * 2nd, 4th, 8th ... attempts are reported. */
    RAFT_EVENT_PRECANDIDATE,
    /* This member starts an election in `term`, and needs `votes` votes to win. */
    RAFT_EVENT_CANDIDATE,
    /* This candidate received the vote of `peer`, and now has `votes` votes including its own. */
    RAFT_EVENT_VOTED,
    /* This member won the election. `index` is its last entry. */
    RAFT_EVENT_LEADER,
    /* This leader steps down, because no quorum responded for an election timeout. */
    RAFT_EVENT_NO_QUORUM,
    /* This leader steps down, because its own disk write hangs. */
    RAFT_EVENT_DISK_HANGS,
    /* This member voted for `peer` in `term`. */
    RAFT_EVENT_GRANTED,
    /* This member, in `term`, denied `peer` a vote or a pre-vote. */
    RAFT_EVENT_REFUSED,
    /* This member deleted its entries from `index` on, which conflict with leader `peer`. */
    RAFT_EVENT_TRUNCATED,
    /* The configuration at `index` has taken effect. */
    RAFT_EVENT_CONFIG,
    /* This leader starts to replicate the entries after `index` to `peer`. */
    RAFT_EVENT_PEER,
    /* `peer` rejected an append, so this leader retries with the entries after `index`. */
    RAFT_EVENT_PROBE,
    /* A send to `peer` failed, so this leader retries with the entries after `index`. */
    RAFT_EVENT_RETRY,
    /* This member rejected an append from leader `peer`, because it has no matching entry at
     * `index`. Only the first of consecutive rejections in a term is reported. */
    RAFT_EVENT_MISSING,
    /* The log of `peer` matches up to `index`, so this leader starts to pipeline appends. */
    RAFT_EVENT_REPLICATE,
    /* `peer` needs entries before `index`, which this leader has compacted. */
    RAFT_EVENT_SNAPSHOT,
    /* This leader transfers leadership to `peer`. */
    RAFT_EVENT_TRANSFER,
    /* This member received TimeoutNow from leader `peer`, and starts an election at once. */
    RAFT_EVENT_TIMEOUT_NOW,
    /* This member installed a leader's snapshot at `index`. */
    RAFT_EVENT_INSTALLED,
    /* This leader found that `peer` has lost entries that it had acknowledged, up to `index`. */
    RAFT_EVENT_FORGOT
};
struct raft_event {
    enum raft_event_type type;
    raft_term term;
    raft_id peer;
    union {
        raft_index index;
        uint64_t votes; /* for RAFT_EVENT_CANDIDATE and RAFT_EVENT_VOTED, the number of votes */
    };
};
/* Moves the oldest event to *e. Returns false if there is no event. */
bool raft_next_event(struct raft *r, struct raft_event *e);

void raft_check(const struct raft *r); /* asserts every invariant */

#endif

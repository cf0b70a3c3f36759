/* raft.h -- the Raft core of one member: a state machine without I/O.
 *
 * Properties:
 * - It does no I/O, reads no clock, starts no thread, writes no log line, and allocates memory only
 *   in raft_new. No function can fail. An invalid message is dropped; an invalid state is a failed
 *   assertion (raft_check).
 * - It knows the log only as index -> term. The caller keeps the bytes of the entries.
 * - It has no queue of outgoing messages. The caller's tasks ask "since when is there something to
 *   write, apply or send, and what?" (the *_due and raft_next_* functions), do it, and report what
 *   they did. So work is batched without further code, a newer acknowledgement replaces an older
 *   one, and memory is bounded.
 * - It is not thread-safe: the caller's lock guards it (server/state/shared.h).
 *
 * Sections in brackets are those of "In Search of an Understandable Consensus Algorithm" (paper)
 * and of Ongaro's dissertation (thesis). src/raft/README maps each rule to its function.
 *
 * Durability rules, all of them enforced here:
 * D1  raft_send_due returns RAFT_NEVER while (term, vote) is not on disk: no message leaves in a
 *     term that a crash could forget. A candidate's own vote counts only then, too [thesis 3.8].
 * D2  Acknowledgements and the leader's own match index use the durable index, never the last
 *     index.
 * D3  raft_next_apply returns entries up to min(commit, durable): the store is never ahead of the
 *     log.
 * D4  One write is in flight at a time. A truncation at i lowers both `durable` and the index that
 *     the write in flight may make durable to i - 1, so a late completion cannot make an entry
 *     durable that replaced another. */
#ifndef RAFT_RAFT_H
#define RAFT_RAFT_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/limits.h"

typedef uint64_t raft_index; /* 1-based; 0 is before the first entry */
typedef uint64_t raft_term;
typedef uint64_t raft_id;   /* never reused, below 2^53; 0: none */
typedef uint64_t raft_time; /* milliseconds on the caller's monotonic clock */

#define RAFT_NEVER UINT64_MAX

struct raft; /* opaque; one allocation, in raft_new */

struct raft_pos {
    raft_index index;
    raft_term term;
};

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

/* All that the core sees of an entry: never its bytes. */
struct raft_head {
    raft_term term;
    enum raft_entry_type type;
    /* Of a RAFT_CONFIG entry, else NULL; valid during the call only. */
    const struct raft_config *config;
};

enum raft_message_type {
    RAFT_VOTE = 1,
    RAFT_VOTED,
    RAFT_APPEND,
    RAFT_APPENDED,
    RAFT_SNAPSHOT,
    RAFT_READ_INDEX,
    RAFT_READ_INDEX_RESPONSE,
    RAFT_TIMEOUT_NOW
};

/* A message as the core reads and writes it. `heads` of an outgoing append is NULL: the sender has
 * the entries prev.index + 1 .. prev.index + count, and may lower `count` (not raise it) before
 * raft_sending. */
struct raft_message {
    enum raft_message_type type;
    raft_id from, to;
    raft_term term; /* of the sender; of a pre-vote request and its grant: the term asked for */
    union {
        struct {
            struct raft_pos last; /* the candidate's last entry [paper 5.4.1] */
            bool pre;             /* a pre-vote [thesis 9.6] */
            /* TimeoutNow caused it: granted although a leader is alive [thesis 4.2.3]. */
            bool transfer;
        } vote;
        struct {
            bool pre, granted;
        } voted;
        struct {
            struct raft_pos prev;
            raft_index commit;
            uint64_t round; /* the newest read round [thesis 6.4]; the response repeats it */
            unsigned count;
            const struct raft_head *heads;
        } append;
        struct {
            bool ok;
            raft_index index; /* ok: match index, durable; not ok: prev.index to try next */
            raft_term hint;   /* not ok: the term of our entry at `index`; 0: not known */
            uint64_t round;
            bool full; /* its disk has no space (raft_set_full) */
        } appended;
        struct {
            struct raft_pos pos; /* the position of the snapshot that the leader offers */
        } snapshot;
        struct {
            uint64_t ticket;  /* request: the follower's; response: the one answered */
            raft_index index; /* response: the read may be served once this is applied */
        } read;
    };
};

/* ---- start: recover the state from disk, then raft_start ---- */

/* A member without any state. NULL: there is no memory (it allocates a few dozen KB, once).
 * `seed` is for its only source of random numbers. Election timeouts are drawn from election_ms ..
 * 2 x election_ms [paper 5.2]; heartbeat_ms must be shorter. */
struct raft *raft_new(raft_id self, uint64_t seed, raft_time election_ms, raft_time heartbeat_ms);
void raft_free(struct raft *r); /* NULL is fine */

/* Between raft_new and raft_start, in this order: raft_recover once, then in ascending order
 * raft_recover_run for the first entry of each term after `base`, and raft_recover_config for each
 * configuration entry after `base`. `base` is the position before the first entry that the log has;
 * `c` is the configuration at `config_index`, which is committed (the store or a snapshot had it);
 * count 0: none is known. */
void raft_recover(struct raft *r, struct raft_hard_state hard, struct raft_pos base, const struct raft_config *c,
                  raft_index config_index);
bool raft_recover_run(struct raft *r, struct raft_pos first); /* false: out of memory */
void raft_recover_config(struct raft *r, raft_index index, const struct raft_config *c);

/* `last` is the last entry on disk (base.index if there is none); `applied` is the position of the
 * store, so it is committed. A single voter starts an election at once, others after an election
 * timeout. A member that is in no configuration never does. */
void raft_start(struct raft *r, raft_time now, raft_index last, raft_index applied);

/* ---- inputs ---- */

void raft_tick(struct raft *r, raft_time now); /* at raft_tick_due; harmless at any other time */

/* Which entries of an append were taken: heads[skip] .. heads[skip + count - 1] are now the entries
 * first .. first + count - 1, and the old entries from `first` on are truncated. The caller must
 * store their bytes before it releases its lock. */
struct raft_taken {
    raft_index first;
    unsigned skip, count;
};
void raft_receive(struct raft *r, raft_time now, const struct raft_message *m, struct raft_taken *taken);

/* Appends an entry to the leader's log and returns its index; 0 if this member does not lead, is
 * transferring leadership, or has RAFT_UNFINISHED_MAX uncommitted entries (a RAFT_NOOP is taken
 * even then). A RAFT_CONFIG is in force at once [thesis 4.1]; call raft_may_reconfigure first
 * (asserted). */
raft_index raft_propose(struct raft *r, raft_time now, enum raft_entry_type type, const struct raft_config *c);

/* A ticket for a linearizable read [thesis 6.4], for raft_read_poll; 0 if no leader is known. Reads
 * that arrive while a round of heartbeats is in flight share the next one. */
uint64_t raft_read(struct raft *r, raft_time now);

/* Transfers leadership to voter `to`; 0: to the one with the longest log [thesis 3.10]. Proposals
 * are refused until that has succeeded or an election timeout has passed. No effect on a member
 * that does not lead, or without another voter. */
void raft_transfer(struct raft *r, raft_time now, raft_id to);

/* Whether this member's disk has no space for clients' data. A follower's next response tells its
 * leader. */
void raft_set_full(struct raft *r, bool full);
/* For a leader whose disk is full: the best transfer target, that is the active voter with disk
 * space and the longest log. 0: this member does not lead or is not full, or all others are
 * full. */
raft_id raft_target_with_room(const struct raft *r);
/* Whether a quorum of the voters has disk space, as far as a leader knows. It counts itself as
 * having space: its caller knows better. */
bool raft_quorum_has_room(const struct raft *r);

/* The connection from `peer` was closed or reset by the other side, as when its process ends. If
 * `peer` is the leader, a follower need not wait for its election timeout: it asks for pre-votes
 * when it is its turn, and grants them. This affects liveness only: votes follow the same rules,
 * and a leader that a quorum still hears loses no pre-vote. */
void raft_link_lost(struct raft *r, raft_time now, raft_id peer);

/* Bytes from `peer` are arriving, and its messages may be queued behind them. If it is the leader,
 * this counts as a heartbeat; at the leader it counts for the quorum check. This affects liveness
 * only: it acknowledges no new entry and confirms no read. */
void raft_contact(struct raft *r, raft_time now, raft_id peer);

/* The leader `from` of `term` offers a snapshot at `pos`. True: it is newer than our commit index,
 * so we want it, and the offer counts as a heartbeat. */
bool raft_offered(struct raft *r, raft_time now, raft_id from, raft_term term, struct raft_pos pos);

/* ---- what a task asks: since when is there work (0: now; RAFT_NEVER: none), and which ---- */

raft_time raft_tick_due(const struct raft *r);
raft_time raft_write_due(const struct raft *r); /* RAFT_NEVER while a write is in flight */
/* Whether the next write has a term or a vote and no entries: the last write found no disk space,
 * and candidates wait for our vote. */
bool raft_saves_alone(const struct raft *r);
/* Whether a write would at most delete compacted entries. */
bool raft_is_saved(const struct raft *r);
/* RAFT_NEVER until raft_applied reports the last batch. */
raft_time raft_apply_due(const struct raft *r);
/* May be in the future: heartbeats, retries. */
raft_time raft_send_due(const struct raft *r, raft_id peer);

/* One durable transaction:
 * - the hard state. After a write that failed for lack of disk space (raft_write_failed), an
 *   unsaved hard state is written without entries: it needs hardly any space, and others wait for
 *   the vote.
 * - with `reset`, the log is emptied and begins after `base`, because a snapshot was installed.
 * - entries first .. last, which replace all entries from `first` on (first > last: none).
 * - entries before keep_from may be deleted. */
struct raft_write {
    struct raft_hard_state hard;
    bool reset;
    struct raft_pos base; /* of a reset */
    raft_index first, last, keep_from;
};
void raft_next_write(struct raft *r, raft_time now, struct raft_write *w); /* marks it in flight */
/* The write in flight is large, and counts as hung only so much later. */
void raft_long_write(struct raft *r, raft_time more_ms);
void raft_next_apply(struct raft *r, raft_index *first, raft_index *last); /* marks it in flight */
void raft_next_message(const struct raft *r, raft_time now, raft_id peer, struct raft_message *m);

/* ---- what a task reports when its work is done ---- */

/* Called just before a message is sent. True: it counts as sent. False: it is out of date (the term
 * has changed, or the peer was removed), so drop it and ask again. `bytes` is the size of its
 * entries: entries and bytes in flight to a peer are bounded. A RAFT_SNAPSHOT is made by the
 * caller: call this before the snapshot is offered, and the log after its position is kept as long
 * as the peer answers; false: the peer needs no snapshot, or a newer one. */
bool raft_sending(struct raft *r, raft_time now, const struct raft_message *m, uint32_t bytes);
/* A send failed: probe the peer again, after a while. */
void raft_unreachable(struct raft *r, raft_time now, raft_id peer);
/* The write is durable. The caller may have written fewer entries; w->last says how far. */
void raft_wrote(struct raft *r, raft_time now, const struct raft_write *w);
/* Nothing of the write in flight is on disk, for lack of space. raft_next_write returns it
 * again. */
void raft_write_failed(struct raft *r, raft_time now);
void raft_applied(struct raft *r, raft_time now, raft_index index);
/* The store was replaced by a leader's snapshot at `pos`, and is synced to disk. No effect if the
 * store was newer; with the same position, the snapshot may still bring a configuration that this
 * member lacks. After a crash before the next write the log may not contain `pos`: the caller then
 * resets the log to begin after `pos` and recovers from that. */
void raft_installed(struct raft *r, raft_time now, struct raft_pos pos, const struct raft_config *c,
                    raft_index config_index);
/* In place of raft_applied: the first entry of the batch was a revision bump, and the store has
 * moved to `index`, with that entry's term, and is synced to disk. The log begins anew there, as
 * after a snapshot; a leader goes on leading. The caller sees to it that only no-ops follow a
 * revision bump in any log, since they are dropped although they may be committed. */
void raft_bumped(struct raft *r, raft_time now, raft_index index);
/* Log compaction: the store is durable up to `index`, so older entries may be deleted. Kept are the
 * last 32, and those that a peer needs which is slow, receives a snapshot, or has not caught up
 * since it got one, but never more than keep_max: as many as are cheaper to send than another
 * snapshot. */
void raft_compact(struct raft *r, raft_index index, uint64_t keep_max);

enum raft_read_state { RAFT_READ_WAIT, RAFT_READ_READY, RAFT_READ_LOST };
/* READY: serve the read once *index is applied, and do not poll its ticket again. LOST: the leader
 * changed, or no quorum answered within an election timeout. */
enum raft_read_state raft_read_poll(const struct raft *r, uint64_t ticket, raft_index *index);

/* ---- reconfiguration, one server at a time [thesis 4.1] ---- */

enum raft_reconfig {
    RAFT_RECONFIG_OK,
    RAFT_RECONFIG_NOT_LEADER,
    RAFT_RECONFIG_IN_FLIGHT, /* the previous one is not committed yet */
    /* No entry of this term is committed yet [Ongaro, raft-dev, July 2015]. */
    RAFT_RECONFIG_TOO_EARLY,
    RAFT_RECONFIG_TOO_FAR /* more than one voter is added or removed, or none would be left */
};
enum raft_reconfig raft_may_reconfigure(const struct raft *r, const struct raft_config *next);
/* Whether the learner's last round of replication took less than an election timeout [thesis
 * 4.2.1]. */
bool raft_caught_up(const struct raft *r, raft_id learner);
/* A new leader has no entry of its term yet: propose a RAFT_NOOP. */
bool raft_wants_noop(const struct raft *r);

/* ---- status ---- */

enum raft_role { RAFT_FOLLOWER, RAFT_PRECANDIDATE, RAFT_CANDIDATE, RAFT_LEADER };

struct raft_status {
    enum raft_role role;
    raft_id self, leader; /* leader 0: none known */
    raft_term term;
    raft_index first, last; /* entries in the log; first = last + 1: none */
    raft_index durable, commit, applied;
    raft_index applying; /* last entry of the batch in flight; without one: applied */
    struct raft_pos base;
    raft_index config_index; /* of the latest configuration */
    raft_index config_committed_index;
    bool transferring;
};
struct raft_status raft_status(const struct raft *r);
/* Single fields of it. */
bool raft_is_leader(const struct raft *r);
bool raft_is_transferring(const struct raft *r);
raft_id raft_transfer_target(const struct raft *r); /* 0: it is not transferring */
raft_id raft_leader(const struct raft *r);
raft_term raft_current_term(const struct raft *r);
raft_index raft_last_index(const struct raft *r);
raft_index raft_durable_index(const struct raft *r);
raft_index raft_commit_index(const struct raft *r);
raft_index raft_applied_index(const struct raft *r);
const struct raft_config *raft_config_latest(const struct raft *r);
const struct raft_config *raft_config_committed(const struct raft *r);
/* 0 where not known (compacted, or after the last). */
raft_term raft_term_at(const struct raft *r, raft_index index);

enum raft_progress_state { RAFT_PROBE, RAFT_REPLICATE, RAFT_NEEDS_SNAPSHOT };
struct raft_progress {
    enum raft_progress_state state;
    raft_index match, next;
    raft_time since; /* when this leader began to replicate to it */
    raft_time heard; /* when it last answered; 0: never in this term */
    bool active;     /* within the last election timeout */
    bool full;       /* its disk has no space, by its last response */
    /* It has lost entries up to `match`, as on an older copy of its disk. This leader ignores its
     * responses and counts it in no quorum. The caller must stop it: it may have lost votes. */
    bool forgot;
    /* RAFT_NEEDS_SNAPSHOT: it needs a snapshot at this position or later. */
    struct raft_pos snapshot;
};
/* Gives what a leader knows of a peer; false if this member does not lead, or the peer is not in
 * the latest configuration. */
bool raft_progress(const struct raft *r, raft_time now, raft_id peer, struct raft_progress *out);

/* Events for log lines and tests. They are in a small ring buffer: the oldest are lost if nobody
 * takes them. */
enum raft_event_type {
    RAFT_EVENT_FOLLOWER = 1, /* follows leader `peer` (0: not known yet) in `term` */
    /* No heartbeat of leader `peer`: asks for pre-votes; then the 2nd, 4th, 8th ... try. */
    RAFT_EVENT_PRECANDIDATE,
    RAFT_EVENT_CANDIDATE,  /* starts an election in `term`, and needs `votes` */
    RAFT_EVENT_VOTED,      /* candidate: `peer` granted its vote; `votes` with our own */
    RAFT_EVENT_LEADER,     /* won the election; `index` is its last entry */
    RAFT_EVENT_NO_QUORUM,  /* leader: no quorum answered for an election timeout; steps down */
    RAFT_EVENT_DISK_HANGS, /* leader: its own disk write hangs; steps down */
    RAFT_EVENT_GRANTED,    /* voted for `peer` in `term` */
    RAFT_EVENT_REFUSED,    /* denied `peer` its vote in `term` */
    RAFT_EVENT_TRUNCATED,  /* entries from `index` on conflict with those of leader `peer` */
    RAFT_EVENT_CONFIG,     /* the configuration of `index` is in force */
    RAFT_EVENT_PEER,       /* leader: starts replication to `peer`, after `index` */
    RAFT_EVENT_PROBE,      /* leader: `peer` refused an append; tries again after `index` */
    RAFT_EVENT_RETRY,      /* leader: a send to `peer` failed; probes after `index` */
    /* Refused an append of leader `peer`: no matching entry at `index`; noted once. */
    RAFT_EVENT_MISSING,
    RAFT_EVENT_REPLICATE,   /* leader: `peer` matches up to `index`; sends without waiting */
    RAFT_EVENT_SNAPSHOT,    /* leader: `peer` needs entries before `index`, which were compacted */
    RAFT_EVENT_TRANSFER,    /* leader: transfers leadership to `peer` */
    RAFT_EVENT_TIMEOUT_NOW, /* got TimeoutNow from leader `peer`: starts an election at once */
    RAFT_EVENT_INSTALLED,   /* installed a leader's snapshot at `index` */
    RAFT_EVENT_FORGOT       /* leader: `peer` has lost entries that it acknowledged, to `index` */
};
struct raft_event {
    enum raft_event_type type;
    raft_term term;
    raft_id peer;
    union {
        raft_index index;
        uint64_t votes; /* RAFT_EVENT_CANDIDATE, RAFT_EVENT_VOTED */
    };
};
bool raft_next_event(struct raft *r, struct raft_event *e); /* false: no more */

void raft_check(const struct raft *r); /* asserts every invariant */

#endif

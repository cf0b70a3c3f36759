/* core.h -- the definition of struct raft, private to this directory and its tests.
 *
 * The table in src/raft/README says which file implements which part of the core. "Append" is short
 * for an AppendEntries request, and "the store" is the paper's state machine. */
#ifndef RAFT_CORE_H
#define RAFT_CORE_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "raft/input.h"
#include "raft/limits.h"
#include "raft/raft.h"

#ifdef NDEBUG
#error "build without NDEBUG: the assertions stop a process whose state is wrong"
#endif

/* MUTANT marks a rule that a test build can break on purpose (tests/raft_mutants.h). It is false in
 * all other builds. */
#ifndef RAFT_MUTANT
#define MUTANT(name) false
#endif

/* ---- terms.c: the log as the core knows it ---- */

/* The terms of the log entries base.index + 1 .. last. "The base" is the position just before the
 * first entry that the log still has. A run is a sequence of entries with the same term, and is
 * stored as the position of its first entry. The first run may begin at or before the base. */
struct terms {
    struct raft_pos base;
    raft_index last;
    unsigned count, heap_capacity;
    /* An allocated array that replaces `runs` once more runs are needed than fit there. It is
     * usually NULL. */
    struct raft_pos *heap;
    struct raft_pos runs[RAFT_TERM_RUNS_MAX];
};

#define TERMS_RUNS(t) ((t)->heap != NULL ? (t)->heap : (t)->runs) /* oldest first */

void terms_reset(struct terms *t, struct raft_pos base);
raft_term terms_at(const struct terms *t, raft_index index); /* returns 0 if the term is unknown */
struct raft_pos terms_last(const struct terms *t);
bool terms_match(const struct terms *t, struct raft_pos pos);
/* Deletes the oldest runs if a new entry of `term` would otherwise bring their number above
 * RAFT_TERM_RUNS_MAX. Only runs that end at or before `applied` are deleted. Returns whether it
 * deleted any. */
bool terms_trim(struct terms *t, raft_index applied, raft_term term);
/* Reserves space for one more entry of `term`. Returns false if memory is exhausted. */
bool terms_reserve(struct terms *t, raft_term term);
/* Appends an entry at index last + 1. The table must have space for it (terms_reserve). */
void terms_append(struct terms *t, raft_term term);
void terms_truncate(struct terms *t, raft_index first); /* deletes the entries from `first` on */
void terms_forget(struct terms *t, raft_index index);   /* deletes the entries up to `index` */

/* Returns the last index at or below `limit` whose term is at most `term`, or base.index - 1 if
 * even the base has a higher term. A `limit` below the base is returned unchanged. */
raft_index terms_find(const struct terms *t, raft_index limit, raft_term term);

/* ---- progress of a peer ---- */

/* An append that the peer has not acknowledged yet. */
struct in_flight {
    raft_index last; /* the index of the last entry in the append */
    uint32_t bytes;
};

/* The appends in flight to one peer, as a ring buffer whose oldest element is at `head`. */
struct window {
    unsigned head, count;
    uint64_t bytes;
    struct in_flight ring[RAFT_WINDOW_MESSAGES_MAX];
};

/* This member's record of another server, including the messages that are due to be sent to it.
 * Only one pending response of each kind is kept, because a newer response supersedes an older
 * one. */
struct progress {
    raft_id id;
    /* True if the peer is in the latest configuration. If false, it is a non-member or is being
     * removed. */
    bool member;
    /* When this record was last used. If the table of peers is full, the least recently used record
     * of a non-member is reused. */
    raft_time used;
    /* After a failed send, no message is sent to the peer before this time. */
    raft_time not_before;

    /* The RequestVote response for the peer, which is due if `pending` is set. */
    struct {
        bool pending, pre, granted;
        raft_term term; /* the requested term for a granted pre-vote, else the current term */
    } voted;
    /* The AppendEntries response for the peer, which is due if `pending` is set. */
    struct {
        bool pending, ok;
        raft_index index; /* in a rejection, the prev.index that the leader should try next */
        raft_term hint;
        /* The newest read round that the peer's appends have carried. A read round is a round of
         * heartbeats with which a leader confirms linearizable reads, and is identified by a
         * number. */
        uint64_t round;
        raft_index acked; /* the highest index acknowledged in this term */
        raft_time at;     /* when this member last responded */
    } ack;
    /* True if this member has stepped down as leader, and has yet to send TimeoutNow to the
     * peer. */
    bool timeout_now;

    /* The following fields are used while this member is a candidate or precandidate
     * (election.c). */
    bool granted, refused;
    /* The number of granted votes received from the peer, including duplicates. Only a MUTANT build
     * counts each of them as a vote. */
    unsigned grants;
    raft_time vote_at; /* when to send or repeat the vote request */

    /* The following fields are used while this member is the leader (progress.c). match < next
     * always holds. In state RAFT_PROBE, the leader is searching for the point up to which the
     * peer's log matches. In state RAFT_REPLICATE, the entries match + 1 .. next - 1 are in
     * flight. */
    enum raft_progress_state state;
    raft_index match, next;
    /* The read round with which the leader is checking whether the peer has lost entries, or 0 if
     * no such check is in progress. A check begins when the peer rejects an append below `match`.
     * That rejection may just be an old, delayed response, so the leader starts a new round. If
     * such a rejection also arrives for the new round, the peer has lost entries
     * (progress_contradicted). */
    uint64_t question;
    /* True if the peer has lost entries that it had acknowledged, and counts in no quorum. */
    bool forgot;
    raft_time since; /* when replication to the peer began */
    /* The time of the peer's last response or contact (raft_contact), or 0 if the peer has not
     * responded in this term. */
    raft_time heard;
    bool full; /* true if the peer's last response reported a full disk */
    /* When the next heartbeat is due or, in state RAFT_PROBE, the next retry. */
    raft_time append_at;
    /* An append that would carry only a new commit index is delayed until this time. */
    raft_time commit_at;
    /* True if the leader can reach a quorum without the peer. Appends to such a "thrifty" peer are
     * delayed, and sent in larger batches (thrifty.c). */
    bool thrifty;
    raft_time thrifty_at; /* the earliest time of the next append, if `thrifty` is set */
    /* When to send or repeat TimeoutNow, if the peer is the target of a leadership transfer. */
    raft_time timeout_now_at;
    /* True if the first append in state RAFT_PROBE has been sent. Retries of it carry no
     * entries. */
    bool probed;
    struct window window;
    raft_index commit_sent;
    /* The newest read round that the peer has confirmed, and the newest that was sent to it. */
    uint64_t round, round_sent;
    /* The peer's own number (ticket) for its pending ReadIndex request, or 0 if there is none. */
    uint64_t read_ticket;
    /* The index to send in the ReadIndex response to the peer. It is 0 if the index is not known
     * yet. The leader then obtains it from a read of its own (`own_ticket`). */
    raft_index read_index;
    /* The ticket of the read that the leader performs for the peer's ReadIndex request. */
    uint64_t own_ticket;
    struct raft_pos snapshot; /* the position of the snapshot that is being sent to the peer */
    bool recovering;          /* true if the peer received a snapshot and has not caught up since */
    /* The index of the entry that removed the peer, while the leader is still informing the peer of
     * its removal. Otherwise 0. */
    raft_index removed_at;
    raft_time removed_until;
    /* The match index at which a learner's current catch-up round ends. The leader times these
     * rounds of replication to find out whether the learner has caught up [thesis 4.2.1]. */
    raft_index goal;
    raft_time goal_since;
    bool caught_up; /* true if the last catch-up round took less than an election timeout */
};

/* ---- the member ---- */

struct indexed_config {
    struct raft_config config;
    /* The index of the configuration's entry. It is 0 for the initial configuration, and if no
     * configuration is known (config.count is then 0). */
    raft_index index;
};

/* A batch of confirmed reads, which may be served once `index` is applied. Each read has a number,
 * its ticket. The batch covers the tickets that are greater than `after` and at most `until`. */
struct ready {
    uint64_t after, until;
    raft_index index;
};

/* The state at the previous raft_check, for the invariants that restrict how the state may change.
 * All fields are 0 before the first check. */
struct seen {
    raft_term term;
    raft_id vote;
    raft_index commit, applied, base;
    uint64_t ticket;
};

struct raft {
    raft_id self;
    raft_time election_ms, heartbeat_ms;
    raft_time now; /* the latest time of any call */
    uint64_t rng_state, rng_stream;

    /* Role and term. */
    enum raft_role role;
    raft_term term;
    raft_id vote;
    raft_id leader;        /* 0 if no leader is known */
    raft_time election_at; /* when the election timeout ends */
    raft_time heard;       /* the time of the leader's last message or contact */
    bool transfer;         /* true if this member became a candidate because of TimeoutNow */

    /* The log. */
    struct terms terms;
    raft_index commit, applied;
    /* On a follower, the log is known to match that of the current term's leader up to this
     * index. */
    raft_index matched;
    /* The term in which this member last rejected an append, or 0 if it has accepted one since.
     * Consecutive rejections in that term produce only one event. */
    raft_term refused;
    raft_index store_durable; /* the store is durable up to this index */

    /* The disk. */
    struct raft_hard_state saved;
    raft_index durable; /* the log on disk matches `terms` up to this index */
    /* The highest index that the write in flight may make durable. A truncation lowers it (rule D4
     * in raft.h). */
    raft_index writing;
    bool write_in_flight;
    bool write_failed; /* true if the last write failed for lack of disk space */
    bool full;         /* true if the disk is too full for client data (raft_set_full) */
    /* When the write in flight began, plus any extra time allowed by raft_long_write. */
    raft_time write_since;
    struct raft_pos keep; /* entries up to here are compacted, and may be deleted on disk */
    raft_index kept;      /* the value of keep.index in the last write that reached the disk */
    /* True if the log on disk must be reset (emptied), after an installed snapshot or a revision
     * bump. */
    bool reset;
    struct raft_pos reset_base; /* the position after which the reset log begins */

    /* The store. */
    bool apply_in_flight;
    raft_index applying; /* the last entry of the batch in flight */

    /* The committed and the latest configuration [thesis 4.1]. At most one configuration is
     * uncommitted, so a truncation that removes `latest` restores `committed`. */
    struct indexed_config committed, latest;

    /* Leadership transfer [thesis 3.10]. */
    raft_id transfer_to;   /* the target, or 0 if no transfer is in progress */
    raft_time transfer_by; /* when the transfer is abandoned */

    /* Linearizable reads [thesis 6.4]. Each read gets an increasing number, its ticket (reads.c).
     * The leader confirms reads with a round of heartbeats, called a read round. A round is
     * identified by the newest ticket that it covers. */
    uint64_t ticket;    /* the newest ticket that was issued */
    uint64_t round;     /* on a leader, the ticket of the last read round that it began */
    uint64_t confirmed; /* on a leader, the newest read round to which a quorum has responded */
    uint64_t lost;      /* reads up to this ticket have failed, unless they are in `ready` */
    unsigned ready_count;
    struct ready ready[RAFT_READY_MAX]; /* oldest first */
    /* Reads up to this ticket fail if they are still waiting at expire_at. */
    uint64_t expire_ticket;
    raft_time expire_at;
    uint64_t requested; /* on a follower, the ticket of the last ReadIndex request in flight */
    raft_time request_at;

    unsigned peer_count;
    struct progress peers[RAFT_PEERS_MAX];

    unsigned event_head, event_count;
    struct raft_event events[RAFT_EVENTS_MAX];
    /* The number of pre-vote attempts since a leader was last known. It is used only to report
     * fewer RAFT_EVENT_PRECANDIDATE events. */
    unsigned tries;

    /* The callback that sees each input, for recording it (raft_listen), or NULL. */
    raft_tap *tap;
    void *tap_context;

    /* Points to `seen_before`. raft_check takes a const struct raft, and updates the field through
     * this pointer. */
    struct seen *seen;
    struct seen seen_before;
};

static inline uint64_t min(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t max(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Passes an input to the callback `tap`, if one is installed, and advances the core's time. Each
 * function of raft.h that counts as an input (RAFT_VERBS in input.h) first calls this function,
 * through the macro INPUT. */
static inline void input_begin(struct raft *r, const struct raft_input *in)
{
    if (r->tap != NULL)
        r->tap(r->tap_context, r, in);
    r->now = max(r->now, in->now);
}
#define INPUT(r, ...) input_begin(r, &(struct raft_input){__VA_ARGS__})

/* core.c */
/* Queues an event for raft_next_event. */
void raft_queue_event(struct raft *r, enum raft_event_type type, raft_id peer, raft_index index);
void raft_queue_vote_event(struct raft *r, enum raft_event_type type, raft_id peer, unsigned votes);
/* Returns whether `term` is so far ahead of the current term that its message must be ignored
 * (RAFT_TERM_JUMP_MAX). */
bool term_jumps_too_far(const struct raft *r, raft_term term);
void term_raise(struct raft *r, raft_term term);
/* Makes this member a follower of `leader` (0 if unknown). It adopts `term` if that is higher, and
 * a leader steps down. */
void become_follower(struct raft *r, raft_term term, raft_id leader);
/* Returns whether an entry of the current term is committed. */
bool committed_in_this_term(const struct raft *r);
void commit_to(struct raft *r, raft_index index); /* raises the commit index */
void log_truncate(struct raft *r, raft_index first, raft_id leader);
/* Makes space in the table of terms for one more entry of `term`. Returns false if memory is
 * exhausted. */
bool log_reserve_term(struct raft *r, raft_term term);
/* Shortens the election timer so that the voters start elections one after another, in ID order.
 * The first voter starts at the time `first`. Call it when the leader's process has exited, or when
 * a candidate cannot win. `loser` is a voter that has just failed to win, or 0. That voter is left
 * out of the order. */
void timer_stagger(struct raft *r, raft_time first, raft_id loser);
void timer_reset(struct raft *r); /* restarts the election timer with a new random timeout */

/* disk.c */
bool hard_state_saved(const struct raft *r); /* whether term and vote are on disk */
bool disk_hangs(const struct raft *r);
/* Makes the next write reset the log on disk, so that it begins after `pos`. */
void disk_reset_log(struct raft *r, struct raft_pos pos);

/* config.c */
const struct raft_member *config_find(const struct raft_config *c, raft_id id);
bool config_has_voter(const struct raft_config *c, raft_id id);
bool config_valid(const struct raft_config *c);
unsigned config_quorum(const struct raft_config *c); /* how many voters are a majority */
const struct raft_config *config_in_force(const struct raft *r);
/* Returns whether the latest configuration is committed. */
bool config_is_committed(const struct raft *r);
void config_adopt(struct raft *r, raft_index index, const struct raft_config *c);
/* Updates the committed configuration. Call it whenever the commit index has changed. */
void config_committed(struct raft *r);
/* Restores the committed configuration if truncating the log at `first` removed the latest one. */
void config_truncated(struct raft *r, raft_index first);
void config_installed(struct raft *r, const struct raft_config *c, raft_index index);
/* Returns the highest value that a majority of `values` reaches or exceeds. Sorts `values`. */
uint64_t quorum_value(unsigned count, uint64_t *values);
/* Returns the highest value that a majority of the current voters reaches or exceeds. This member
 * has the value `own`, and each other voter has value(p). */
uint64_t quorum_of(const struct raft *r, uint64_t own, uint64_t (*value)(const struct progress *p));
/* Returns whether this member is a voter in the current configuration. */
bool is_voter(const struct raft *r);
bool peer_is_voter(const struct raft *r, const struct progress *p);
bool may_lead(const struct raft *r);
bool has_other_voters(const struct raft *r);
/* These two functions return the record of peer `id` in the table of peers, or NULL if it has
 * none. */
struct progress *progress_find(struct raft *r, raft_id id);
const struct progress *progress_find_const(const struct raft *r, raft_id id);
/* Returns the record of peer `id`, and creates one if necessary, even for a non-member. */
struct progress *progress_slot(struct raft *r, raft_id id);
void peers_sync(struct raft *r); /* updates the peer table to match the current configuration */

/* election.c */
void election_timeout(struct raft *r);
void election_start(struct raft *r); /* becomes a candidate at once, without a pre-vote */
/* Handles a RequestVote request, which may be for a pre-vote. */
void election_handle_request(struct raft *r, const struct raft_message *m);
/* Handles a RequestVote response. */
void election_handle_response(struct raft *r, const struct raft_message *m);
/* Advances a precandidate to candidate, or a candidate to leader, if it has a quorum of votes. */
void election_count(struct raft *r);
raft_time election_due(const struct raft *r, const struct progress *p);
void election_request(const struct raft *r, struct raft_message *m);

/* leader.c */
void leader_begin(struct raft *r);
void leader_end(struct raft *r);
void leader_tick(struct raft *r);
raft_time leader_due(const struct raft *r);
/* Handles an AppendEntries response. */
void leader_handle_response(struct raft *r, const struct raft_message *m);
void leader_contact(struct raft *r, raft_id from);
/* Raises the commit index as far as a quorum allows, and confirms waiting reads. A leader whose own
 * removal is committed steps down. */
void leader_advance(struct raft *r);
/* Returns whether this member is the leader and is not transferring leadership. */
bool leader_takes_entries(const struct raft *r);
/* Returns whether this member is the leader and sends appends to `p`, which is the case if `p` is a
 * member or was recently removed. */
bool leader_serves(const struct raft *r, const struct progress *p);
/* Returns whether the leader heard from `p`, or began to replicate to it, within the last election
 * timeout. Returns false for a peer that has lost acknowledged entries. */
bool leader_heard(const struct raft *r, const struct progress *p);
raft_time leader_timeout_now_due(const struct raft *r, const struct progress *p);

/* follower.c */
void follower_append(struct raft *r, const struct raft_message *m, struct raft_taken *taken);
void follower_timeout_now(struct raft *r, const struct raft_message *m);
/* Queues a rejection that tells `from`, the leader of an older term, the current term. */
void follower_refuse_term(struct raft *r, raft_id from);
void follower_contact(struct raft *r, raft_id from);
void follower_wrote(struct raft *r);
/* Handles a leader's offer of a snapshot at `pos`, and returns whether this member needs that
 * snapshot (see raft_offered in raft.h). */
bool follower_offered(struct raft *r, raft_id from, raft_term term, struct raft_pos pos);
/* Fills *m with the AppendEntries response for `p`. */
void follower_make_response(const struct raft *r, const struct progress *p, struct raft_message *m);

/* progress.c */
void progress_begin(struct raft *r, struct progress *p);
void progress_acked(struct raft *r, struct progress *p, raft_index index);
void progress_refused(struct raft *r, struct progress *p, raft_index index, raft_term hint);
/* Handles a rejected append whose index is below p->match, which may show that the peer has lost
 * entries. `round` is the read round in that response. */
void progress_contradicted(struct raft *r, struct progress *p, uint64_t round);
/* Moves each peer whose next entry was compacted to state RAFT_NEEDS_SNAPSHOT. */
void progress_compacted(struct raft *r);
void progress_bumped(struct raft *r);
void progress_message(const struct raft *r, const struct progress *p, struct raft_message *m);
bool progress_sending(struct raft *r, struct progress *p, const struct raft_message *m, uint32_t bytes);
raft_time progress_due(const struct raft *r, const struct progress *p);

/* thrifty.c */
/* Records that an append is being sent to `p`. */
void thrifty_sending(const struct raft *r, struct progress *p);
/* Chooses the peers whose appends are delayed (the thrifty peers), after a response from `p`. */
void thrifty_handle_response(struct raft *r, struct progress *p);
/* Stops delaying appends to any peer. Call it when replication to one peer has stalled or
 * restarted, because the quorum may then need the others. */
void thrifty_suspend(struct raft *r);
/* Returns the earliest time at which the next append may be sent to `p`. */
raft_time thrifty_due(const struct progress *p);

/* reads.c */
void reads_lose(struct raft *r); /* fails all waiting reads, because the leader has changed */
/* Marks the reads that a quorum has confirmed as ready, and starts the next read round if one is
 * needed. The leader calls this after a response or a change of the commit index. */
void reads_confirm(struct raft *r);
/* Issues the ticket for a new read. No message has carried that ticket yet, so only a later read
 * round can confirm the read. Returns 0 if no leader is known. */
uint64_t reads_new_ticket(struct raft *r);
/* Returns when newer tickets may follow a message whose repetition is due at `repeat_at`, one
 * heartbeat interval after it was sent. */
raft_time reads_overlap_at(const struct raft *r, raft_time repeat_at);
void reads_tick(struct raft *r);
raft_time reads_tick_due(const struct raft *r);
/* Handles a ReadIndex request from `p` on the leader. */
void reads_handle_request(struct raft *r, struct progress *p, uint64_t ticket);
/* Handles a ReadIndex response on a follower. */
void reads_handle_response(struct raft *r, const struct raft_message *m);
/* Returns when this follower must send a RAFT_READ_INDEX request to `p`. */
raft_time reads_request_due(const struct raft *r, const struct progress *p);
/* Returns when this leader must send a RAFT_READ_INDEX_RESPONSE to `p`. */
raft_time reads_response_due(const struct raft *r, const struct progress *p);
/* Returns the state of the ReadIndex request from `p`. If the request is ready, sets *index to the
 * index for the response. */
enum raft_read_state reads_request_state(const struct raft *r, const struct progress *p, raft_index *index);

#endif

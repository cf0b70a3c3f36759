/* leader.c -- the leader: proposals, commit, checking its quorum, leadership transfer. */
#include "raft/core.h"
#include "raft/limits.h"

void leader_begin(struct raft *r)
{
    assert(r->role == RAFT_CANDIDATE);
    r->role = RAFT_LEADER;
    r->leader = r->self;
    r->tries = 0;
    r->transfer_to = 0;
    reads_lose(r);
    for (unsigned i = 0; i < r->peer_count; i++)
        if (r->peers[i].member)
            progress_begin(r, &r->peers[i]);
    raft_queue_event(r, RAFT_EVENT_LEADER, r->self, r->terms.last);
}

/* Clears the leader's state. Call it just before a leader changes its role. */
void leader_end(struct raft *r)
{
    r->transfer_to = 0;
    for (unsigned i = 0; i < r->peer_count; i++)
        r->peers[i].removed_at = 0;
    timer_reset(r);
}

bool leader_takes_entries(const struct raft *r)
{
    /* The target of a transfer must be able to catch up [thesis 3.10]. */
    return r->role == RAFT_LEADER && r->transfer_to == 0;
}

bool raft_wants_noop(const struct raft *r)
{
    return leader_takes_entries(r) && terms_last(&r->terms).term != r->term;
}

raft_index raft_propose(struct raft *r, raft_time now, enum raft_entry_type type, const struct raft_config *c)
{
    INPUT(r, .verb = RAFT_DO_PROPOSE, .now = now, .entry_type = type, .config = c);
    if (!leader_takes_entries(r))
        return 0;
    /* A leader cannot commit anything without an entry of its own term [paper 5.4.2], so a no-op is
     * exempt from the limit on uncommitted entries. */
    if (r->terms.last - r->commit >= RAFT_UNFINISHED_MAX && type != RAFT_NOOP)
        return 0;
    if (!log_reserve_term(r, r->term))
        return 0;
    assert((type == RAFT_CONFIG) == (c != NULL));
    if (type == RAFT_CONFIG)
        assert(raft_may_reconfigure(r, c) == RAFT_RECONFIG_OK);
    terms_append(&r->terms, r->term);
    if (type == RAFT_CONFIG)
        config_adopt(r, r->terms.last, c);
    return r->terms.last;
}

/* ---- choosing the target of a leadership transfer ---- */

static bool may_take_over(const struct raft *r, const struct progress *p)
{
    return p->member && !p->forgot && peer_is_voter(r, p);
}

/* Returns whether `p` is a better transfer target than `q`. The criteria, in order, are recent
 * contact, free disk space and the longer log. */
static bool better_target(const struct raft *r, const struct progress *p, const struct progress *q)
{
    if (leader_heard(r, p) != leader_heard(r, q))
        return leader_heard(r, p);
    if (p->full != q->full)
        return q->full;
    return p->match > q->match;
}

/* Returns the best target for a leadership transfer, or NULL if no other voter is eligible. */
static const struct progress *best_target(const struct raft *r)
{
    const struct progress *best = NULL;

    for (unsigned i = 0; i < r->peer_count; i++) {
        const struct progress *p = &r->peers[i];

        if (!may_take_over(r, p))
            continue;
        if (best == NULL || better_target(r, p, best))
            best = p;
    }
    return best;
}

/* Steps down and sends TimeoutNow, so that the best other voter need not wait for its election
 * timeout. */
static void resign(struct raft *r)
{
    const struct progress *target = best_target(r);

    become_follower(r, r->term, 0);
    if (target != NULL) {
        progress_find(r, target->id)->timeout_now = true;
        raft_queue_event(r, RAFT_EVENT_TRANSFER, target->id, target->match);
    }
}

/* ---- commit ---- */

static uint64_t match_of(const struct progress *p)
{
    return p->forgot ? 0 : p->match;
}

/* The leader counts replicas only for entries of its own term. Entries of earlier terms are
 * committed indirectly, with a later entry of this term [paper 5.4.2, figure 8]. */
static bool may_count_replicas(const struct raft *r, raft_index index)
{
    return terms_at(&r->terms, index) == r->term || MUTANT(COMMIT_OLD_TERM);
}

void leader_advance(struct raft *r)
{
    raft_index own = MUTANT(MATCH_LAST) ? r->terms.last : r->durable; /* D2 */
    raft_index index = MUTANT(COMMIT_ALONE) ? own : quorum_of(r, own, match_of);

    if (index > r->commit && may_count_replicas(r, index))
        commit_to(r, index);
    reads_confirm(r);
    /* A leader that removes itself remains the leader until the removal is committed, but does not
     * count itself in quorums [thesis 4.2.2]. */
    if (config_is_committed(r) && !is_voter(r))
        resign(r);
}

/* ---- responses ---- */

bool leader_serves(const struct raft *r, const struct progress *p)
{
    return r->role == RAFT_LEADER && (p->member || p->removed_at != 0);
}

bool leader_heard(const struct raft *r, const struct progress *p)
{
    return !p->forgot && r->now < max(p->heard, p->since) + r->election_ms;
}

/* Returns whether a removed peer has the entry that removed it, and was sent a commit index that
 * covers that entry. */
static bool knows_of_removal(const struct progress *p)
{
    return p->match >= p->removed_at && p->commit_sent >= p->removed_at;
}

void leader_handle_response(struct raft *r, const struct raft_message *m)
{
    struct progress *p = progress_find(r, m->from);

    if (p == NULL || !leader_serves(r, p) || p->forgot)
        return;
    if (m->append_response.index > r->terms.last)
        return; /* this leader has sent no such entry */
    if (!m->append_response.ok && m->append_response.index < p->match && !MUTANT(NEXT_BACK)) {
        progress_contradicted(r, p, m->append_response.round);
        return;
    }
    p->used = r->now;
    p->heard = r->now;
    p->full = m->append_response.full;
    p->round = max(p->round, min(m->append_response.round, r->ticket));
    if (m->append_response.ok)
        progress_acked(r, p, m->append_response.index);
    else
        progress_refused(r, p, m->append_response.index, m->append_response.hint);
    thrifty_handle_response(r, p);
    if (p->removed_at != 0 && knows_of_removal(p))
        p->removed_at = 0;
    leader_advance(r);
}

/* Incoming bytes carry no term, so they count as contact only if the peer has already responded in
 * the current term. */
void leader_contact(struct raft *r, raft_id from)
{
    struct progress *p = progress_find(r, from);

    if (p != NULL && p->heard != 0 && !p->forgot)
        p->heard = r->now;
}

/* ---- time ---- */

static uint64_t last_contact(const struct progress *p)
{
    return max(p->heard, p->since);
}

/* Returns when the leader must step down for lack of a quorum: one election timeout after it was
 * last in contact with a quorum [thesis 6.2]. */
static raft_time quorum_lost_at(const struct raft *r)
{
    raft_time contact = quorum_of(r, RAFT_NEVER, last_contact);

    return contact == RAFT_NEVER ? RAFT_NEVER : contact + r->election_ms;
}

static raft_time disk_hangs_at(const struct raft *r)
{
    if (!r->write_in_flight || !has_other_voters(r))
        return RAFT_NEVER;
    return r->write_since + RAFT_HANG_TIMEOUTS * r->election_ms;
}

raft_time leader_due(const struct raft *r)
{
    raft_time due = min(quorum_lost_at(r), disk_hangs_at(r));

    return r->transfer_to != 0 ? min(due, r->transfer_by) : due;
}

void leader_tick(struct raft *r)
{
    if (r->transfer_to != 0 && r->now >= r->transfer_by)
        r->transfer_to = 0; /* the transfer failed: this member continues to lead */
    if (r->now >= quorum_lost_at(r)) {
        raft_queue_event(r, RAFT_EVENT_NO_QUORUM, 0, 0);
        become_follower(r, r->term, 0);
    } else if (r->now >= disk_hangs_at(r)) {
        raft_queue_event(r, RAFT_EVENT_DISK_HANGS, 0, 0);
        resign(r);
    }
}

/* ---- leadership transfer [thesis 3.10] ---- */

/* Returns peer `to`, or the best target if `to` is 0. Returns NULL if that peer is not an eligible
 * voter, or if there is no target. */
static struct progress *transfer_target(struct raft *r, raft_id to)
{
    const struct progress *p = to != 0 ? progress_find_const(r, to) : best_target(r);

    if (p == NULL || !may_take_over(r, p))
        return NULL;
    return progress_find(r, p->id);
}

void raft_transfer(struct raft *r, raft_time now, raft_id to)
{
    struct progress *p;

    INPUT(r, .verb = RAFT_DO_TRANSFER, .now = now, .peer = to);
    if (!leader_takes_entries(r))
        return;
    p = transfer_target(r, to);
    if (p == NULL)
        return;
    r->transfer_to = p->id;
    r->transfer_by = r->now + r->election_ms;
    p->timeout_now_at = 0;
    p->thrifty_at = 0;
    raft_queue_event(r, RAFT_EVENT_TRANSFER, p->id, p->match);
}

raft_id raft_target_with_space(const struct raft *r)
{
    const struct progress *best = NULL;

    if (!leader_takes_entries(r) || !r->full)
        return 0;
    best = best_target(r);
    if (best == NULL || best->full)
        return 0;
    if (best->heard == 0 || !leader_heard(r, best))
        return 0; /* only a recent response shows that the peer has space */
    return best->id;
}

static uint64_t has_room(const struct progress *p)
{
    return !p->full;
}

bool raft_quorum_has_space(const struct raft *r)
{
    return quorum_of(r, 1, has_room) != 0;
}

raft_time leader_timeout_now_due(const struct raft *r, const struct progress *p)
{
    if (p->timeout_now)
        return 0;
    if (r->role != RAFT_LEADER || r->transfer_to != p->id)
        return RAFT_NEVER;
    if (match_of(p) != r->terms.last)
        return RAFT_NEVER; /* the target could not win without the whole log */
    return p->timeout_now_at;
}

/* ---- status of peers ---- */

bool raft_progress(const struct raft *r, raft_time now, raft_id peer, struct raft_progress *out)
{
    const struct progress *p = progress_find_const(r, peer);

    if (r->role != RAFT_LEADER || p == NULL || !p->member)
        return false;
    *out = (struct raft_progress){
        .state = p->state,
        .match = p->match,
        .next = p->next,
        .since = p->since,
        .heard = p->heard,
        .active = !p->forgot && p->heard != 0 && now < p->heard + r->election_ms,
        .forgot = p->forgot,
        .full = p->full,
    };
    if (p->state == RAFT_NEEDS_SNAPSHOT)
        out->snapshot = p->snapshot.index > r->terms.base.index ? p->snapshot : r->terms.base;
    return true;
}

bool raft_caught_up(const struct raft *r, raft_id learner)
{
    const struct progress *p = progress_find_const(r, learner);

    if (r->role != RAFT_LEADER || p == NULL || !p->member)
        return false;
    if (!p->caught_up || !leader_heard(r, p))
        return false;
    /* The last catch-up round took less than an election timeout. The current round must not have
     * exceeded that time either. */
    return r->now < p->goal_since + r->election_ms;
}

/* election.c -- requests, grants and counts pre-votes and votes
 * [paper 5.2, 5.4.1; thesis 9.6].
 *
 *   follower --timeout--> precandidate --pre-votes--> candidate --votes--> leader
 *
 * A pre-vote changes no state on disk, so a member that cannot win does not increase its term and
 * does not disrupt a leader. */
#include "raft/core.h"
#include "raft/limits.h"

/* ---- starting an election ---- */

static bool may_start_election(const struct raft *r)
{
    /* While the term is not durable, no messages are sent (D1 in raft.h). No peer knows of the
     * current candidacy, and no peer would learn of another election either. */
    return may_lead(r) && hard_state_saved(r) && !disk_hangs(r);
}

static uint64_t has_granted(const struct progress *p)
{
    return p->granted;
}

/* Returns whether a quorum of the voters has granted its vote. This member votes for itself. */
static bool quorum_grants(const struct raft *r)
{
    if (MUTANT(COUNT_VOTE_TWICE)) {
        unsigned votes = 1;

        for (unsigned i = 0; i < r->peer_count; i++)
            if (peer_is_voter(r, &r->peers[i]))
                votes += r->peers[i].grants;
        return votes >= config_quorum(config_in_force(r));
    }
    return quorum_of(r, 1, has_granted) != 0;
}

static void reset_votes(struct raft *r)
{
    for (unsigned i = 0; i < r->peer_count; i++) {
        struct progress *p = &r->peers[i];

        p->granted = false;
        p->refused = false;
        p->grants = 0;
        p->vote_at = 0;
    }
}

void election_start(struct raft *r)
{
    assert(may_lead(r));
    term_raise(r, r->term + 1);
    r->role = RAFT_CANDIDATE;
    r->vote = r->self;
    r->transfer = false;
    timer_reset(r);
    reset_votes(r);
    raft_queue_vote_event(r, RAFT_EVENT_CANDIDATE, 0, config_quorum(config_in_force(r)));
}

static bool is_power_of_two(unsigned n)
{
    return (n & (n - 1)) == 0;
}

/* Becomes a precandidate. `lost` is the leader that went silent, or 0. */
static void request_prevotes(struct raft *r, raft_id lost)
{
    r->role = RAFT_PRECANDIDATE;
    reset_votes(r);
    r->tries++;
    /* A partitioned member may retry for hours, so it reports exponentially fewer of its
     * attempts. */
    if (is_power_of_two(r->tries))
        raft_queue_event(r, RAFT_EVENT_PRECANDIDATE, lost, r->terms.last);
    election_count(r);
}

void election_timeout(struct raft *r)
{
    raft_id lost = r->leader;

    if (lost != 0)
        become_follower(r, r->term, 0);
    timer_reset(r);
    if (may_start_election(r))
        request_prevotes(r, lost);
}

void election_count(struct raft *r)
{
    if (r->role == RAFT_PRECANDIDATE && quorum_grants(r))
        election_start(r);
    /* The candidate's own vote counts only once it is on disk. Otherwise a crash could erase it,
     * and this member could vote again in the same term [thesis 3.8]. */
    if (r->role == RAFT_CANDIDATE && hard_state_saved(r) && quorum_grants(r))
        leader_begin(r);
}

/* ---- the voter ---- */

static void respond(struct raft *r, const struct raft_message *m, bool granted)
{
    struct progress *p = progress_slot(r, m->from);

    p->voted.pending = true;
    p->voted.pre = m->vote.pre;
    p->voted.granted = granted;
    /* A granted pre-vote carries the requested term. Any other response carries the current
     * term. */
    p->voted.term = m->vote.pre && granted ? m->term : r->term;
    if (!granted)
        raft_queue_event(r, RAFT_EVENT_REFUSED, m->from, 0);
}

/* Returns whether the candidate's log is at least as up to date as this member's [paper 5.4.1]. */
static bool up_to_date(const struct raft *r, struct raft_pos last)
{
    struct raft_pos ours = terms_last(&r->terms);

    if (MUTANT(VOTE_WITHOUT_LOG))
        return true;
    /* A revision bump drops the no-ops of later terms. A log that has jumped ahead through a
     * revision bump is therefore more up to date than one that has not, regardless of their last
     * terms. */
    if (max(last.index, ours.index) - min(last.index, ours.index) > RAFT_BUMP_MIN / 2)
        return last.index > ours.index;
    return last.term > ours.term || (last.term == ours.term && last.index >= ours.index);
}

/* Returns whether this member believes that a leader is alive, in which case the candidate is
 * merely partitioned from that leader [thesis 4.2.3]. Returns false if the candidate is that
 * leader. */
static bool leader_is_alive(const struct raft *r, raft_id candidate)
{
    if (r->role == RAFT_LEADER)
        return true;
    return r->leader != 0 && r->leader != candidate && r->now < r->heard + r->election_ms;
}

/* A member has one vote in a term, which it may repeat to the same candidate [paper 5.2]. */
static bool free_to_vote(const struct raft *r, raft_id candidate)
{
    if (MUTANT(VOTE_TWICE) && r->role == RAFT_FOLLOWER)
        return true;
    if (r->vote == 0)
        return true;
    return r->vote == candidate && !MUTANT(REFUSE_AGAIN);
}

/* Returns whether this member would be free to vote in the term that the pre-vote request names. */
static bool could_vote_in_term(const struct raft *r, const struct raft_message *m)
{
    if (m->term > r->term)
        return true;
    return m->term == r->term && r->leader == 0 && free_to_vote(r, m->from);
}

/* A voter that requests pre-votes has lost its leader. If it has refused this member's pre-vote
 * because that leader seemed to be alive, it will grant it now. */
static void repeat_refused_request(struct progress *p)
{
    if (!p->refused)
        return;
    p->refused = false;
    p->vote_at = 0;
}

static void asked_for_prevote(struct raft *r, const struct raft_message *m)
{
    if (!could_vote_in_term(r, m) || leader_is_alive(r, m->from)) {
        respond(r, m, false);
        return;
    }
    if (!up_to_date(r, m->vote.last)) {
        respond(r, m, false);
        /* There is no leader, and the candidate's log is behind this member's, so the turn to start
         * an election passes to the next voter. */
        if (r->role == RAFT_FOLLOWER)
            timer_stagger(r, r->now, m->from);
        if (r->role == RAFT_PRECANDIDATE)
            repeat_refused_request(progress_slot(r, m->from));
        return;
    }
    respond(r, m, true);
}

static bool may_grant_vote(const struct raft *r, const struct raft_message *m)
{
    return m->term == r->term && free_to_vote(r, m->from) && up_to_date(r, m->vote.last);
}

/* The candidate need not be in this member's configuration, and this member need not be a voter in
 * it, because the candidate may have a newer configuration [thesis 4.1, 4.2.2]. */
void election_handle_request(struct raft *r, const struct raft_message *m)
{
    if (m->vote.pre) {
        asked_for_prevote(r, m);
        return;
    }
    if (m->term > r->term) {
        if (leader_is_alive(r, m->from) && !m->vote.transfer)
            return; /* ignore the request's term too, because it would depose a working leader */
        become_follower(r, m->term, 0);
    }
    if (!may_grant_vote(r, m)) {
        respond(r, m, false);
        return;
    }
    if (r->role != RAFT_FOLLOWER)
        become_follower(r, r->term, 0); /* a precandidate has not voted in this term */
    r->vote = m->from;
    timer_reset(r);
    respond(r, m, true);
    raft_queue_event(r, RAFT_EVENT_GRANTED, m->from, 0);
}

/* ---- requesting and counting votes ---- */

/* Returns the term for which this member requests votes. A pre-vote is for the next term
 * [thesis 9.6]. */
static raft_term term_asked_for(const struct raft *r)
{
    return r->role == RAFT_PRECANDIDATE ? r->term + 1 : r->term;
}

/* Counts the candidate's own vote and the votes that other voters have granted. */
static unsigned votes_counted(const struct raft *r)
{
    unsigned votes = 1;

    for (unsigned i = 0; i < r->peer_count; i++)
        if (r->peers[i].granted && peer_is_voter(r, &r->peers[i]))
            votes++;
    return votes;
}

/* A voter that has not responded may still grant its vote, unless a send to it failed recently. */
static bool may_grant(const struct raft *r, const struct progress *p)
{
    if (p->granted)
        return true;
    return !p->refused && p->not_before <= r->now;
}

/* Returns whether this candidate can still receive a quorum of votes. */
static bool may_win(const struct raft *r)
{
    unsigned votes = 1;

    for (unsigned i = 0; i < r->peer_count; i++)
        if (peer_is_voter(r, &r->peers[i]) && may_grant(r, &r->peers[i]))
            votes++;
    return votes >= config_quorum(config_in_force(r));
}

void election_handle_response(struct raft *r, const struct raft_message *m)
{
    enum raft_role asked = m->vote_response.pre ? RAFT_PRECANDIDATE : RAFT_CANDIDATE;
    struct progress *p = progress_find(r, m->from);

    if (p == NULL || !p->member || r->role != asked)
        return;
    if (!m->vote_response.granted) {
        p->refused = true;
        /* The vote may be split. Unless another candidate announces its victory soon, assume that
         * none has won, and retry early. */
        if (r->role == RAFT_CANDIDATE && !may_win(r))
            timer_stagger(r, r->now + r->election_ms / RAFT_STAGGER_PART, 0);
        return;
    }
    if (m->term != term_asked_for(r))
        return;
    if (!p->granted && !m->vote_response.pre)
        raft_queue_vote_event(r, RAFT_EVENT_VOTED, m->from, votes_counted(r) + 1);
    /* A repeated response is still one vote. */
    p->granted = true;
    p->grants++;
    election_count(r);
}

raft_time election_due(const struct raft *r, const struct progress *p)
{
    if (r->role != RAFT_PRECANDIDATE && r->role != RAFT_CANDIDATE)
        return RAFT_NEVER;
    if (p->granted || p->refused || !peer_is_voter(r, p))
        return RAFT_NEVER;
    return p->vote_at;
}

void election_request(const struct raft *r, struct raft_message *m)
{
    m->vote.pre = r->role == RAFT_PRECANDIDATE;
    m->term = term_asked_for(r);
    m->vote.transfer = r->transfer && !m->vote.pre;
    m->vote.last = terms_last(&r->terms);
}

struct raft_election raft_election(const struct raft *r)
{
    const bool is_campaigning = r->role == RAFT_PRECANDIDATE || r->role == RAFT_CANDIDATE;

    return (struct raft_election){
        .timeout_ms = r->election_ms,
        .due = r->role != RAFT_LEADER && may_lead(r) ? r->election_at : 0,
        .vote = r->vote,
        .votes = is_campaigning ? votes_counted(r) : 0,
    };
}

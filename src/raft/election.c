/* election.c -- pre-votes, votes and their count [paper 5.2, 5.4.1; thesis 9.6].
 *
 *   follower --timeout--> precandidate --pre-votes--> candidate --votes--> leader
 *
 * A pre-vote changes no state on disk: a member that cannot win raises no term and disturbs no
 * leader. */
#include "raft/core.h"

static uint64_t has_granted(const struct progress *p)
{
    return p->granted;
}

/* Whether a quorum of voters, with our own vote, has granted. */
static bool quorum_grants(const struct raft *r)
{
    if (MUTANT(COUNT_VOTE_TWICE)) {
        unsigned votes = 1;

        for (unsigned i = 0; i < r->peer_count; i++)
            votes += config_has_voter(config_in_force(r), r->peers[i].id) ? r->peers[i].grants : 0;
        return votes > config_voters(config_in_force(r)) / 2;
    }
    return quorum_of(r, 1, has_granted) != 0;
}

static void reset_votes(struct raft *r)
{
    for (struct progress *p = r->peers; p < r->peers + r->peer_count; p++) {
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
    raft_note(r, RAFT_EVENT_CANDIDATE, 0, config_voters(config_in_force(r)) / 2 + 1);
}

void election_timeout(struct raft *r)
{
    raft_id lost = r->leader;

    if (lost != 0)
        become_follower(r, r->term, 0);
    timer_reset(r);
    /* While the term is not durable, no peer knows of this candidacy; another election would not be
     * heard either. */
    if (!may_lead(r) || !hard_state_saved(r) || disk_hangs(r))
        return;
    r->role = RAFT_PRECANDIDATE;
    reset_votes(r);
    r->tries++;
    if ((r->tries & (r->tries - 1)) == 0) /* a partitioned member tries for hours */
        raft_note(r, RAFT_EVENT_PRECANDIDATE, lost, r->terms.last);
    election_count(r);
}

void election_count(struct raft *r)
{
    if (r->role == RAFT_PRECANDIDATE && quorum_grants(r))
        election_start(r);
    /* Our own vote counts only once it is on disk: after a crash it would be forgotten, and this
     * member could vote again in the same term [thesis 3.8]. */
    if (r->role == RAFT_CANDIDATE && hard_state_saved(r) && quorum_grants(r))
        leader_begin(r);
}

/* ---- the voter ---- */

static void answer(struct raft *r, const struct raft_message *m, bool granted)
{
    struct progress *p = progress_slot(r, m->from);

    p->voted.pending = true;
    p->voted.pre = m->vote.pre;
    p->voted.granted = granted;
    /* A granted pre-vote has the term that was asked for, any other response the current one. */
    p->voted.term = m->vote.pre && granted ? m->term : r->term;
    if (!granted)
        raft_note(r, RAFT_EVENT_REFUSED, m->from, 0);
}

/* Whether the candidate's log is at least as up to date as ours [paper 5.4.1]. */
static bool up_to_date(const struct raft *r, struct raft_pos last)
{
    struct raft_pos ours = terms_last(&r->terms);

    if (MUTANT(VOTE_WITHOUT_LOG))
        return true;
    return last.term > ours.term || (last.term == ours.term && last.index >= ours.index);
}

/* Whether a leader is alive, as far as is known: then the candidate is merely partitioned from it
 * [thesis 4.2.3]. Not if the leader itself asks. */
static bool leader_is_alive(const struct raft *r, raft_id candidate)
{
    if (r->role == RAFT_LEADER)
        return true;
    return r->leader != 0 && r->leader != candidate && r->now < r->heard + r->election_ms;
}

static bool free_to_vote(const struct raft *r, raft_id candidate)
{
    return r->vote == 0 || (r->vote == candidate && !MUTANT(REFUSE_AGAIN)) ||
           (MUTANT(VOTE_TWICE) && r->role == RAFT_FOLLOWER);
}

static void asked_for_prevote(struct raft *r, const struct raft_message *m)
{
    bool could_vote = m->term > r->term || (m->term == r->term && r->leader == 0 && free_to_vote(r, m->from));
    bool now = could_vote && !leader_is_alive(r, m->from);

    answer(r, m, now && up_to_date(r, m->vote.last));
    /* There is no leader, and this candidate cannot win because its log lacks entries of ours: the
     * next voter's turn. */
    if (now && r->role == RAFT_FOLLOWER && !up_to_date(r, m->vote.last))
        timer_in_turn(r, r->now, m->from);
}

/* The candidate need not be in our configuration, nor must we be a voter in it: the candidate may
 * have a newer one [thesis 4.1, 4.2.2]. */
void election_asked(struct raft *r, const struct raft_message *m)
{
    if (m->vote.pre) {
        asked_for_prevote(r, m);
        return;
    }
    if (m->term > r->term) {
        if (leader_is_alive(r, m->from) && !m->vote.transfer)
            return; /* its term is ignored, too: it would depose a working leader */
        become_follower(r, m->term, 0);
    }
    if (m->term < r->term || !free_to_vote(r, m->from) || !up_to_date(r, m->vote.last)) {
        answer(r, m, false);
        return;
    }
    if (r->role != RAFT_FOLLOWER)
        become_follower(r, r->term, 0); /* a precandidate has not voted in this term */
    r->vote = m->from;
    timer_reset(r);
    answer(r, m, true);
    raft_note(r, RAFT_EVENT_GRANTED, m->from, 0);
}

static raft_index votes_counted(const struct raft *r)
{
    raft_index votes = 0;

    for (unsigned i = 0; i < r->peer_count; i++)
        votes += r->peers[i].granted && config_has_voter(config_in_force(r), r->peers[i].id);
    return votes;
}

/* Whether a quorum can still grant: voters that have not answered may be unreachable. */
static bool may_win(const struct raft *r)
{
    unsigned votes = 1;

    for (const struct progress *p = r->peers; p < r->peers + r->peer_count; p++) {
        if (config_has_voter(config_in_force(r), p->id))
            votes += p->granted || (!p->refused && p->not_before <= r->now);
    }
    return votes > config_voters(config_in_force(r)) / 2;
}

void election_answered(struct raft *r, const struct raft_message *m)
{
    enum raft_role asked = m->voted.pre ? RAFT_PRECANDIDATE : RAFT_CANDIDATE;
    struct progress *p = progress_find(r, m->from);

    if (p == NULL || !p->member || r->role != asked)
        return;
    if (!m->voted.granted) {
        p->refused = true;
        /* Split votes: if no other candidate announces soon that it has won, none has. */
        if (r->role == RAFT_CANDIDATE && !may_win(r))
            timer_in_turn(r, r->now + r->election_ms / TURN_PART, 0);
        return;
    }
    if (m->term != (m->voted.pre ? r->term + 1 : r->term))
        return;
    if (!p->granted && !m->voted.pre)
        /* With our own and this one. */
        raft_note(r, RAFT_EVENT_VOTED, m->from, votes_counted(r) + 2);
    /* A repeated response is still one vote. */
    p->granted = true;
    p->grants++;
    election_count(r);
}

/* ---- the candidate ---- */

raft_time election_due(const struct raft *r, const struct progress *p)
{
    if (r->role != RAFT_PRECANDIDATE && r->role != RAFT_CANDIDATE)
        return RAFT_NEVER;
    if (p->granted || p->refused || !config_has_voter(config_in_force(r), p->id))
        return RAFT_NEVER;
    return p->vote_at;
}

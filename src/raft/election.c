/* election.c -- pre-votes, votes and their count [paper 5.2, 5.4.1; thesis 9.6].
 *
 *   follower --timeout--> precandidate --pre-votes--> candidate --votes--> leader
 *
 * A pre-vote changes no state on disk: a member that cannot win raises no term and disturbs no
 * leader. */
#include "raft/core.h"
#include "raft/limits.h"

/* ---- the candidate begins ---- */

static bool may_start_election(const struct raft *r)
{
    /* While the term is not durable, no peer knows of this candidacy; another election would not be
     * heard either. */
    return may_lead(r) && hard_state_saved(r) && !disk_hangs(r);
}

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
    raft_note_votes(r, RAFT_EVENT_CANDIDATE, 0, config_quorum(config_in_force(r)));
}

static bool is_power_of_two(unsigned n)
{
    return (n & (n - 1)) == 0;
}

/* `lost` is the leader that fell silent, or 0. */
static void request_prevotes(struct raft *r, raft_id lost)
{
    r->role = RAFT_PRECANDIDATE;
    reset_votes(r);
    r->tries++;
    /* A partitioned member tries for hours, so ever fewer of its tries are noted. */
    if (is_power_of_two(r->tries))
        raft_note(r, RAFT_EVENT_PRECANDIDATE, lost, r->terms.last);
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
    /* A revision bump drops the no-ops of later terms, so a log that has jumped wins whatever the
     * terms. */
    if (most(last.index, ours.index) - least(last.index, ours.index) > RAFT_BUMP_MIN / 2)
        return last.index > ours.index;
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

/* A member has one vote in a term, which it may repeat to the same candidate [paper 5.2]. */
static bool free_to_vote(const struct raft *r, raft_id candidate)
{
    if (MUTANT(VOTE_TWICE) && r->role == RAFT_FOLLOWER)
        return true;
    if (r->vote == 0)
        return true;
    return r->vote == candidate && !MUTANT(REFUSE_AGAIN);
}

/* Whether this member would have a vote to give in the term that a pre-vote asks for. */
static bool could_vote_in_term(const struct raft *r, const struct raft_message *m)
{
    if (m->term > r->term)
        return true;
    return m->term == r->term && r->leader == 0 && free_to_vote(r, m->from);
}

static void asked_for_prevote(struct raft *r, const struct raft_message *m)
{
    if (!could_vote_in_term(r, m) || leader_is_alive(r, m->from)) {
        answer(r, m, false);
        return;
    }
    if (!up_to_date(r, m->vote.last)) {
        answer(r, m, false);
        /* There is no leader, and this candidate cannot win because its log lacks entries of ours,
         * so it is the next voter's turn. */
        if (r->role == RAFT_FOLLOWER)
            timer_in_turn(r, r->now, m->from);
        return;
    }
    answer(r, m, true);
}

static bool may_grant_vote(const struct raft *r, const struct raft_message *m)
{
    return m->term == r->term && free_to_vote(r, m->from) && up_to_date(r, m->vote.last);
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
    if (!may_grant_vote(r, m)) {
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

/* ---- the candidate asks and counts ---- */

/* The term that a candidate asks for: a pre-vote is about the next one [thesis 9.6]. */
static raft_term term_asked_for(const struct raft *r)
{
    return r->role == RAFT_PRECANDIDATE ? r->term + 1 : r->term;
}

/* The candidate's own vote, and those that other voters have granted. */
static unsigned votes_counted(const struct raft *r)
{
    unsigned votes = 1;

    for (unsigned i = 0; i < r->peer_count; i++)
        if (r->peers[i].granted && peer_is_voter(r, &r->peers[i]))
            votes++;
    return votes;
}

/* A voter that has not answered may still grant, unless the last send to it failed. */
static bool may_grant(const struct raft *r, const struct progress *p)
{
    if (p->granted)
        return true;
    return !p->refused && p->not_before <= r->now;
}

/* Whether a quorum can still grant. */
static bool may_win(const struct raft *r)
{
    unsigned votes = 1;

    for (unsigned i = 0; i < r->peer_count; i++)
        if (peer_is_voter(r, &r->peers[i]) && may_grant(r, &r->peers[i]))
            votes++;
    return votes >= config_quorum(config_in_force(r));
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
            timer_in_turn(r, r->now + r->election_ms / RAFT_TURN_PART, 0);
        return;
    }
    if (m->term != term_asked_for(r))
        return;
    if (!p->granted && !m->voted.pre)
        raft_note_votes(r, RAFT_EVENT_VOTED, m->from, votes_counted(r) + 1);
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

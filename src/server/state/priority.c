#include "server/state/priority.h"

#include <sys/param.h>

#include "server/state/availability.h"
#include "server/state/limits.h"
#include "server/state/shared.h"
#include "server/state/successor.h"

/* ---- the peers of higher priority ---- */

static bool is_fit(const struct shared *s, raft_time now, const struct peer *p)
{
    if (!p->about.wants_to_lead)
        return false;
    if (voter_links_are_failing(s, p))
        return false;
    return successor_is_sound(s, now, p);
}

static void count_turn(struct peer_priority *p, raft_time now, raft_term term)
{
    p->turns++;
    p->last_turn = term;
    p->steady_since = now;
    p->fit_since = 0;
}

static void review_turns(const struct shared *s, raft_time now, struct peer *p)
{
    const raft_term term = raft_current_term(s->raft);

    if (now >= p->priority.steady_since + PRIORITY_WAIT_MAX_MS)
        p->priority.turns = 0;
    if (raft_leader(s->raft) == p->id && p->priority.last_turn != term)
        count_turn(&p->priority, now, term);
}

static void review_fitness(const struct shared *s, raft_time now, struct peer *p)
{
    if (!is_fit(s, now, p)) {
        p->priority.fit_since = 0;
    } else if (p->priority.fit_since == 0) {
        p->priority.fit_since = now;
        p->priority.steady_since = now;
    }
}

void priority_record_hello(struct peer *p)
{
    p->priority.fit_since = 0;
}

/* A single restart of a leader does not lengthen its wait. */
static raft_time wait_ms(const struct peer_priority *p)
{
    raft_time ms = PRIORITY_WAIT_MS;

    for (unsigned turn = 1; turn < p->turns && ms < PRIORITY_WAIT_MAX_MS; turn++)
        ms *= PRIORITY_WAIT_FACTOR;
    return MIN(ms, PRIORITY_WAIT_MAX_MS);
}

static bool has_waited(const struct peer_priority *p, raft_time now)
{
    return p->fit_since != 0 && now >= p->fit_since + wait_ms(p);
}

/* ---- handing over ---- */

static bool may_hand_over(const struct shared *s)
{
    if (availability_for(s, USE_WRITE) != SERVICE_OK)
        return false;
    if (shared_has_long_writes(s))
        return false;
    return s->priority.chosen_term != raft_current_term(s->raft);
}

void priority_review(struct shared *s, raft_time now)
{
    struct peer *best = NULL;

    s->priority.required_match = s->priority.reviewed_commit;
    s->priority.reviewed_commit = raft_status(s->raft).commit;
    for (struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++) {
        if (p->about.leader_priority <= s->self.about.leader_priority) {
            p->priority = (struct peer_priority){.turns = 0};
            continue;
        }
        review_turns(s, now, p);
        review_fitness(s, now, p);
        if (!has_waited(&p->priority, now))
            continue;
        if (best == NULL || p->about.leader_priority > best->about.leader_priority)
            best = p;
    }
    if (best == NULL || !may_hand_over(s))
        return;
    count_turn(&best->priority, now, raft_current_term(s->raft) + 1);
    successor_transfer(s, now, best->id, TIMELINE_PRIORITY);
}

void priority_keep_leadership(struct shared *s)
{
    s->priority.chosen_term = raft_current_term(s->raft);
}

/* ---- descriptions ---- */

static bool wants_to_replace(const struct shared *s, raft_time now, const struct peer *p)
{
    if (s->self.about.leader_priority <= p->about.leader_priority)
        return false;
    if (raft_leader(s->raft) != p->id)
        return false;
    return availability_explain(s, USE_READYZ, now, NULL) == SERVICE_OK;
}

static bool is_chosen_by_operator(const struct shared *s, const struct peer *p)
{
    return raft_transfer_target(s->raft) == p->id && s->leader.transfer_cause == TIMELINE_REQUESTED;
}

void priority_describe(const struct shared *s, raft_time now, const struct peer *to, struct about *about)
{
    about->wants_to_lead = wants_to_replace(s, now, to);
    about->chosen_term = is_chosen_by_operator(s, to) ? raft_current_term(s->raft) + 1 : 0;
}

/* The leader withdraws the choice when its transfer ends. After a success it no longer leads. */
void priority_record_about(struct shared *s, raft_id from, const struct about *about)
{
    if (from == raft_leader(s->raft))
        s->priority.chosen_term = about->chosen_term;
}

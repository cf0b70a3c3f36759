#include "server/state/priority.h"

#include <sys/param.h>

#include "server/state/availability.h"
#include "server/state/limits.h"
#include "server/state/shared.h"
#include "server/state/successor.h"

/* ---- the peers of higher priority ---- */

static bool outranks_us(const struct shared *s, const struct peer *p)
{
    return p->about.leader_priority > s->self.about.leader_priority;
}

static bool is_outranked(const struct shared *s, const struct peer *p)
{
    return p->id != 0 && p->about.leader_priority < s->self.about.leader_priority;
}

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

static void discount_planned_turn(struct peer *p, const struct about *about)
{
    if (about->resigned_term == p->about.resigned_term)
        return;
    if (about->resigned_term != p->priority.last_turn)
        return;
    if (p->priority.turns > 0)
        p->priority.turns--;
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

/* A single failure of a leader does not lengthen its wait. */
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

bool priority_is_suspended(const struct shared *s, raft_time now, const struct peer *p)
{
    if (!outranks_us(s, p))
        return false;
    if (!p->about.wants_to_lead)
        return true;
    return wait_ms(&p->priority) > PRIORITY_WAIT_MS && !has_waited(&p->priority, now);
}

/* ---- handing over ---- */

static bool is_chosen(const struct shared *s)
{
    return s->priority.chosen_term == raft_current_term(s->raft);
}

static bool is_sending_snapshot(const struct shared *s)
{
    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        if (p->out.wanted && !p->out.is_full)
            return true;
    return false;
}

/* Returns when the peer should get leadership, or RAFT_NEVER. */
static raft_time transfer_due(const struct shared *s, const struct peer_priority *p)
{
    if (p->fit_since == 0)
        return RAFT_NEVER;
    if (is_chosen(s))
        return RAFT_NEVER;
    if (is_sending_snapshot(s))
        return p->fit_since + MAX(wait_ms(p), PRIORITY_SNAPSHOT_WAIT_MS);
    return p->fit_since + wait_ms(p);
}

raft_time priority_remaining_ms(const struct shared *s, raft_time now, const struct peer *p)
{
    const raft_time due = transfer_due(s, &p->priority);

    return due != RAFT_NEVER && due > now ? due - now : 0;
}

static bool may_hand_over(const struct shared *s)
{
    if (availability_for(s, USE_WRITE) != SERVICE_OK)
        return false;
    return !shared_has_long_writes(s);
}

void priority_review(struct shared *s, raft_time now)
{
    struct peer *best = NULL;

    s->priority.required_match = s->priority.reviewed_commit;
    s->priority.reviewed_commit = raft_status(s->raft).commit;
    for (struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++) {
        if (!outranks_us(s, p)) {
            p->priority = (struct peer_priority){};
            continue;
        }
        review_turns(s, now, p);
        review_fitness(s, now, p);
        if (now < transfer_due(s, &p->priority))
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

static bool is_planned(enum timeline_cause cause)
{
    return cause == TIMELINE_STOPPING || cause == TIMELINE_REQUESTED || cause == TIMELINE_PRIORITY;
}

void priority_record_transfer(struct shared *s, enum timeline_cause cause)
{
    if (!is_planned(cause))
        return;
    s->priority.resigned_term = raft_current_term(s->raft);
    for (struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        if (is_outranked(s, p) && p->connected)
            p->announcement_owed = true;
}

/* ---- descriptions ---- */

static bool wants_to_replace(const struct shared *s, raft_time now, const struct peer *p)
{
    if (!is_outranked(s, p))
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
    about->resigned_term = is_outranked(s, to) ? s->priority.resigned_term : 0;
}

/* The leader withdraws the choice when its transfer ends. After a success it no longer leads. */
void priority_record_about(struct shared *s, raft_id from, const struct about *about)
{
    struct peer *p = peer_slot(s, from);

    if (p != NULL)
        discount_planned_turn(p, about);
    if (from == raft_leader(s->raft))
        s->priority.chosen_term = about->chosen_term;
}

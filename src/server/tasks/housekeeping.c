#include "server/tasks/housekeeping.h"

#include <stdio.h>

#include "base/mutants.h"
#include "server/state/change.h"

#define HAND_OVER_RETRY_MS 1000 /* a failed attempt stops clients for an election timeout */

static bool may_be_promoted(const struct shared *s, const struct member *m)
{
    return m->role == RAFT_LEARNER && !m->stays_learner && raft_caught_up(s->raft, m->id);
}

static bool has_moved(const struct shared *s, const struct member *m)
{
    const struct peer *p = peer_find(s, m->id);

    if (m->id == s->self.id)
        return s->address.moved;
    return p != NULL && p->moved;
}

static bool no_change_in_flight(const struct shared *s)
{
    return raft_may_change(s->raft, raft_config_latest(s->raft)) == RAFT_CHANGE_OK;
}

enum housekeeping housekeeping_due(const struct shared *s)
{
    const struct member *old = NULL;

    if (raft_wants_noop(s->raft))
        return HOUSEKEEPING_NOOP;
    if (s->integrity.quarantined && integrity_is_quarantined(s) && raft_is_leader(s->raft))
        return HOUSEKEEPING_HAND_OVER;
    if (raft_target_with_room(s->raft) != 0)
        return HOUSEKEEPING_HAND_OVER;
    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i];

        if ((may_be_promoted(s, m) || has_moved(s, m)) && no_change_in_flight(s))
            return HOUSEKEEPING_CONFIG;
        old = change_replaced(s, m);
        if (old != NULL && no_change_in_flight(s))
            return old->id == s->self.id ? HOUSEKEEPING_HAND_OVER : HOUSEKEEPING_CONFIG;
    }
    return HOUSEKEEPING_NONE;
}

/* The member that receives a client's backup leads the restore. If that is not this leader, it was
 * an earlier one, which is gone. */
bool housekeeping_must_abandon(const struct shared *s)
{
    if (s->store.restoring == 0 || s->store.client_restores || BROKEN(NEVER_ABANDONS))
        return false;
    return raft_is_leader(s->raft) && !raft_is_transferring(s->raft);
}

static void plan_moves(const struct shared *s, struct members *out)
{
    for (unsigned i = 0; i < out->count; i++) {
        struct member *m = &out->list[i];
        const struct peer *p = peer_find(s, m->id);

        if (has_moved(s, m)) {
            snprintf(m->client, sizeof m->client, "%s", m->id == s->self.id ? s->self.client : p->moved_client);
            snprintf(m->peer, sizeof m->peer, "%s", m->id == s->self.id ? s->self.peer : p->moved_peer);
            m->profile = m->id == s->self.id ? s->self.profile : p->moved_profile;
        }
    }
}

/* Changes one voter at most [thesis 4.1]: promotes a learner, or removes a member that was
 * replaced. */
static void plan_vote(const struct shared *s, raft_time now, struct members *out)
{
    const struct members moved = *out;
    const struct member *old = NULL;

    for (unsigned i = 0; i < moved.count; i++) {
        const struct member *m = &moved.list[i];

        old = change_replaced(s, m);
        if (may_be_promoted(s, m))
            out->list[i].role = RAFT_VOTER;
        else if (old != NULL && old->id != s->self.id)
            members_remove(out, old->id, s->lifecycle.wall_ns + now * 1000000);
        else
            continue;
        if (change_keeps_quorum(s, now, out))
            return;
        *out = moved;
    }
}

static bool is_being_replaced(const struct shared *s, raft_id id)
{
    for (unsigned i = 0; i < s->membership.latest.count; i++)
        if (s->membership.latest.list[i].replaces == id)
            return true; /* at once, or when the other one has caught up */
    return false;
}

/* The active voter with the longest log, except members that are about to be replaced: they would
 * only hand over again. 0: none, and the core chooses. */
static raft_id lasting_transfer_target(const struct shared *s, raft_time now)
{
    struct raft_progress status;
    raft_index match = 0;
    raft_id best = 0;

    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i];

        if (m->role != RAFT_VOTER || is_being_replaced(s, m->id) || !raft_progress(s->raft, now, m->id, &status) ||
            !status.active || (best != 0 && status.match <= match))
            continue;
        best = m->id;
        match = status.match;
    }
    return best;
}

/* A leader whose store is quarantined hands over only to a voter whose store is not, and waits
 * until there is one. */
static void hand_over(struct shared *s, raft_time now)
{
    raft_id target = 0;

    if (integrity_is_quarantined(s))
        target = integrity_transfer_target(s, now);
    else if (raft_target_with_room(s->raft) == 0)
        target = lasting_transfer_target(s, now);
    if (target != 0 || !integrity_is_quarantined(s))
        raft_transfer(s->raft, now, target);
}

enum housekeeping housekeeping_plan(struct shared *s, raft_time now, struct members *out)
{
    enum housekeeping housekeeping = housekeeping_due(s);

    if (housekeeping == HOUSEKEEPING_HAND_OVER) {
        hand_over(s, now);
        s->leader.housekeeping_at = now + HAND_OVER_RETRY_MS;
        return HOUSEKEEPING_NONE;
    }
    if (housekeeping != HOUSEKEEPING_CONFIG)
        return housekeeping;
    *out = s->membership.latest;
    plan_moves(s, out);
    plan_vote(s, now, out);
    if (!change_is_none(s, out))
        return HOUSEKEEPING_CONFIG;
    s->leader.housekeeping_at = now + HOUSEKEEPING_RETRY_MS;
    return HOUSEKEEPING_NONE;
}

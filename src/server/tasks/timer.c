/* timer.c -- the task that calls raft_tick and does the leader's housekeeping: all that it does
 * without a request of a client.
 *
 * No housekeeping changes the voters so that the members that answer at that time are no quorum of
 * them: a learner that caught up and then died is not promoted [thesis 4.2.1].
 *
 * An entry of the housekeeping is made in `work`, without the lock, and proposed in `done` if the
 * reason for it still holds. */
#include <stdio.h>
#include <sys/param.h>

#include "base/logger.h"
#include "base/mutants.h"
#include "server/event.h"
#include "server/state/deliver.h"
#include "server/state/reconfig.h"
#include "server/task.h"

#define RETRY_MS           50
#define HAND_OVER_RETRY_MS 1000 /* a failed attempt stops clients for an election timeout */
#define ABANDON_RETRY_MS   1000 /* a repeated COMMAND_RESTORE_ABANDON has no effect */
#define SILENCE_MS         5000 /* without a message from any member, before that is logged */

enum housekeeping {
    HOUSEKEEPING_NONE,
    HOUSEKEEPING_NOOP,      /* the first entry of a term */
    HOUSEKEEPING_CONFIG,    /* promotes a learner, removes a replaced member, has new addresses */
    HOUSEKEEPING_HAND_OVER, /* this member is quarantined, full or replaced */
    HOUSEKEEPING_ABANDON,   /* ends a restore whose leader is gone */
    HOUSEKEEPING_FORMAT     /* state/changeover.h */
};

struct timer_job {
    struct task_context c;
    enum housekeeping housekeeping;
    raft_index config_index; /* the configuration that `members` was made from */
    raft_index restoring;    /* the restore to abandon */
    struct members members;
    struct entry *entry;
};

static void timer_clear(void *job)
{
    struct timer_job *j = job;

    entry_unref(j->entry);
}

static bool may_be_promoted(const struct shared *s, const struct member *m)
{
    return m->role == RAFT_LEARNER && !m->stays_learner && raft_caught_up(s->raft, m->id);
}

static bool has_moved(const struct shared *s, const struct member *m)
{
    const struct peer *p = peer_find(s, m->id);

    return m->id == s->self.id ? s->address.moved : p != NULL && p->moved;
}

/* The most urgent one, except ABANDON and FORMAT, which have their own times. */
static enum housekeeping housekeeping_due(const struct shared *s)
{
    if (raft_wants_noop(s->raft))
        return HOUSEKEEPING_NOOP;
    if ((integrity_is_quarantined(s) && raft_is_leader(s->raft)) || raft_target_with_room(s->raft) != 0)
        return HOUSEKEEPING_HAND_OVER;
    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i], *old = reconfig_replaced(s, m);
        bool changes = may_be_promoted(s, m) || has_moved(s, m);

        if ((changes || old != NULL) && raft_may_change(s->raft, raft_config_latest(s->raft)) == RAFT_CHANGE_OK)
            return changes || old->id != s->self.id ? HOUSEKEEPING_CONFIG : HOUSEKEEPING_HAND_OVER;
    }
    return HOUSEKEEPING_NONE;
}

/* The member that receives a client's backup leads the restore. If that is not this leader, it was
 * an earlier one, which is gone. */
static bool must_abandon(const struct shared *s)
{
    return s->store.restoring != 0 && !s->store.client_restores && !BROKEN(NEVER_ABANDONS) && raft_is_leader(s->raft) &&
           !raft_is_transferring(s->raft);
}

static void plan_moves(const struct shared *s, struct members *out)
{
    for (unsigned i = 0; i < out->count; i++) {
        struct member *m = &out->list[i];
        const struct peer *p = peer_find(s, m->id);

        if (has_moved(s, m)) {
            snprintf(m->client, sizeof m->client, "%s", m->id == s->self.id ? s->self.client : p->told.client);
            snprintf(m->peer, sizeof m->peer, "%s", m->id == s->self.id ? s->self.peer : p->told.peer);
            m->profile = m->id == s->self.id ? s->self.profile : p->told.profile;
        }
    }
}

/* Changes one voter at most [thesis 4.1]: promotes a learner, or removes a member that was
 * replaced. */
static void plan_vote(const struct shared *s, raft_time now, struct members *out)
{
    const struct members moved = *out;

    for (unsigned i = 0; i < moved.count; i++) {
        const struct member *m = &moved.list[i], *old = reconfig_replaced(s, m);

        if (may_be_promoted(s, m))
            out->list[i].role = RAFT_VOTER;
        else if (old != NULL && old->id != s->self.id)
            members_remove(out, old->id, s->lifecycle.wall_ns + now * 1000000);
        else
            continue;
        if (reconfig_keeps_quorum(s, now, out))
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

/* Hands over to the active voter with the longest log. A leader whose store is quarantined waits
 * for one whose store is not. Others pass over members that are about to be replaced, which would
 * only hand over again; if none is left, or disk space is the reason, the core chooses. */
static void hand_over(struct shared *s, raft_time now)
{
    const bool quarantined = integrity_is_quarantined(s);
    struct raft_progress progress;
    raft_index longest = 0;
    raft_id best = 0;

    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i];

        if (m->id == s->self.id || m->role != RAFT_VOTER || !raft_progress(s->raft, now, m->id, &progress) ||
            !progress.active || (best != 0 && progress.match <= longest) ||
            (quarantined ? integrity_needs_snapshot(s, peer_find(s, m->id)) : is_being_replaced(s, m->id)))
            continue;
        best = m->id;
        longest = progress.match;
    }
    if (best != 0 || !quarantined)
        raft_transfer(s->raft, now, quarantined || raft_target_with_room(s->raft) == 0 ? best : 0);
    s->leader.housekeeping_at = now + HAND_OVER_RETRY_MS;
}

static raft_time timer_due(const struct shared *s, unsigned which)
{
    raft_time due = raft_tick_due(s->raft);

    (void)which;
    if (s->lifecycle.failure != 0 || deliver_is_removed(s))
        return RAFT_NEVER;
    due = MIN(changeover_due(s), due);
    if (due > s->leader.housekeeping_at && housekeeping_due(s) != HOUSEKEEPING_NONE)
        return s->leader.housekeeping_at;
    if (due > s->store.abandon_at && must_abandon(s))
        return s->store.abandon_at;
    return due;
}

/* Logs that no other member answers, once for each loss of a leader. If all members have moved,
 * they find each other only after an operator has named one of them. */
static void log_silence(struct shared *s, raft_time now)
{
    char tried[500] = "";
    size_t used = 0;

    if (s->address.seeds != NULL || raft_leader(s->raft) != 0 || s->lifecycle.phase != PHASE_SERVING ||
        s->leader.silence_logged == s->leader.heard_at || now < s->leader.heard_at + SILENCE_MS)
        return;
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        const struct peer *p = &s->peers[i];

        if (p->id != 0 && p->heard_at != 0 && now < p->heard_at + SILENCE_MS)
            return;
        if (p->id != 0 && !p->non_member && used < sizeof tried)
            used += (size_t)snprintf(tried + used, sizeof tried - used, "%s%s", used > 0 ? ", " : "", p->address);
    }
    s->leader.silence_logged = s->leader.heard_at;
    if (used > 0)
        log_warn("no other member answers: tried=\"%s\" to-do=\"if they have moved, start this member again with -join "
                 "and the new address of one of them\"",
                 tried);
}

static void timer_take(struct shared *s, raft_time now, void *job)
{
    struct timer_job *j = job;

    raft_tick(s->raft, now);
    log_silence(s, now);
    j->housekeeping = s->leader.housekeeping_at <= now ? housekeeping_due(s) : HOUSEKEEPING_NONE;
    if (j->housekeeping == HOUSEKEEPING_HAND_OVER) {
        hand_over(s, now);
        j->housekeeping = HOUSEKEEPING_NONE;
    } else if (j->housekeeping == HOUSEKEEPING_CONFIG) {
        j->members = s->membership.latest;
        plan_moves(s, &j->members);
        plan_vote(s, now, &j->members);
        if (reconfig_is_none(s, &j->members)) {
            s->leader.housekeeping_at = now + RETRY_MS;
            j->housekeeping = HOUSEKEEPING_NONE;
        }
    }
    j->config_index = s->membership.latest_index;
    if (j->housekeeping == HOUSEKEEPING_NONE && s->store.abandon_at <= now && must_abandon(s)) {
        j->housekeeping = HOUSEKEEPING_ABANDON;
        j->restoring = s->store.restoring;
        s->store.abandon_at = now + ABANDON_RETRY_MS;
    }
    if (changeover_due(s) <= now && changeover_look(s, now) && j->housekeeping == HOUSEKEEPING_NONE)
        j->housekeeping = HOUSEKEEPING_FORMAT;
}

static void timer_work(void *job)
{
    struct timer_job *j = job;

    switch (j->housekeeping) {
    case HOUSEKEEPING_NONE:
    case HOUSEKEEPING_HAND_OVER:
        break;
    case HOUSEKEEPING_NOOP:
        j->entry = entry_new(RAFT_NOOP, 0);
        entry_finish(j->entry);
        break;
    case HOUSEKEEPING_CONFIG:
        j->entry = members_entry(&j->members);
        break;
    case HOUSEKEEPING_FORMAT:
        j->entry = command_entry(&(struct command){.op = COMMAND_FORMAT, .format = KV_STORE_FORMAT});
        break;
    case HOUSEKEEPING_ABANDON:
        j->entry = command_entry(&(struct command){.op = COMMAND_RESTORE_ABANDON, .restore_begin = j->restoring});
        break;
    }
}

static bool still_wanted(struct shared *s, raft_time now, const struct timer_job *j)
{
    struct raft_config next;

    if (j->housekeeping == HOUSEKEEPING_NOOP)
        return raft_wants_noop(s->raft);
    if (j->housekeeping == HOUSEKEEPING_ABANDON)
        return must_abandon(s) && s->store.restoring == j->restoring;
    if (j->housekeeping == HOUSEKEEPING_FORMAT)
        return changeover_look(s, now);
    members_config(&j->members, &next);
    return j->config_index == s->membership.latest_index && raft_may_change(s->raft, &next) == RAFT_CHANGE_OK;
}

static void timer_done(struct shared *s, raft_time now, void *job)
{
    struct timer_job *j = job;
    raft_index index = 0;

    if (j->housekeeping == HOUSEKEEPING_NONE)
        return;
    if (still_wanted(s, now, j) || BROKEN(HOUSEKEEPING_UNASKED))
        index = shared_propose(s, now, j->entry, j->housekeeping == HOUSEKEEPING_CONFIG ? &j->members : NULL);
    if (index == 0)
        entry_unref(j->entry);
    else if (j->housekeeping == HOUSEKEEPING_CONFIG)
        event_log_change(&s->membership.previous, &j->members, index);
    else if (j->housekeeping == HOUSEKEEPING_FORMAT)
        s->changeover.proposed = raft_current_term(s->raft);
    j->entry = NULL;
    s->leader.housekeeping_at = index != 0 ? 0 : now + RETRY_MS;
}

const struct task_ops timer_ops = {
    .name = "timer",
    .job_size = sizeof(struct timer_job),
    .clear = timer_clear,
    .due = timer_due,
    .take = timer_take,
    .work = timer_work,
    .done = timer_done,
};

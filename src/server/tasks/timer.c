/* timer.c -- the task that calls raft_tick and does the leader's housekeeping.
 *
 * An entry of the housekeeping is made in `work`, without the lock, and proposed in `done` if the
 * reason for it still holds. */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/logger.h"
#include "base/mutants.h"
#include "server/event.h"
#include "server/state/deliver.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/housekeeping.h"

#define ABANDON_RETRY_MS 1000 /* a repeated COMMAND_RESTORE_ABANDON has no effect */
#define SILENCE_MS       5000 /* without a message from any member, before that is logged */

struct timer_job {
    enum housekeeping housekeeping;
    raft_index config_index; /* the configuration that `members` was made from */
    raft_index restoring;    /* the restore to abandon */
    struct members members;
    struct entry *entry;
};

static void *timer_job_new(const struct task_context *c)
{
    (void)c;
    return xcalloc(1, sizeof(struct timer_job));
}

static void timer_job_free(void *job)
{
    struct timer_job *j = job;

    entry_unref(j->entry);
    free(j);
}

static raft_time timer_due(const struct shared *s, unsigned which)
{
    raft_time due = raft_tick_due(s->raft);

    (void)which;
    if (s->lifecycle.failure != 0 || deliver_is_removed(s))
        return RAFT_NEVER;
    if (due > changeover_due(s))
        due = changeover_due(s);
    if (due > s->leader.housekeeping_at && housekeeping_due(s) != HOUSEKEEPING_NONE)
        return s->leader.housekeeping_at;
    if (due > s->store.abandon_at && housekeeping_must_abandon(s))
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
    j->housekeeping = s->leader.housekeeping_at <= now ? housekeeping_plan(s, now, &j->members) : HOUSEKEEPING_NONE;
    j->config_index = s->membership.latest_index;
    if (j->housekeeping == HOUSEKEEPING_NONE && s->store.abandon_at <= now && housekeeping_must_abandon(s)) {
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
        j->entry = command_entry(&(struct command){.op = COMMAND_FORMAT, .expected = KV_STORE_FORMAT});
        break;
    case HOUSEKEEPING_ABANDON:
        j->entry = command_entry(&(struct command){.op = COMMAND_RESTORE_ABANDON, .expected = j->restoring});
        break;
    }
}

static bool still_wanted(struct shared *s, raft_time now, const struct timer_job *j)
{
    struct raft_config next;

    if (j->housekeeping == HOUSEKEEPING_NOOP)
        return raft_wants_noop(s->raft);
    if (j->housekeeping == HOUSEKEEPING_ABANDON)
        return housekeeping_must_abandon(s) && s->store.restoring == j->restoring;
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
    s->leader.housekeeping_at = index != 0 ? 0 : now + HOUSEKEEPING_RETRY_MS;
}

const struct task_ops timer_ops = {
    .name = "timer",
    .job_new = timer_job_new,
    .job_free = timer_job_free,
    .due = timer_due,
    .take = timer_take,
    .work = timer_work,
    .done = timer_done,
};

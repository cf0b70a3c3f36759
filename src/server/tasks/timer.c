/* timer.c -- the task for what is due at a time: raft_tick, the leader's housekeeping
 * (housekeeping.h), the looks for a stall (stall.h), the review of the peers (voter_links.h,
 * priority.h), and the warning that no other member answers. */
#include <stdio.h>
#include <sys/param.h>

#include "base/logger.h"
#include "raft/raft.h"
#include "server/state/deliver.h"
#include "server/task.h"
#include "server/tasks/housekeeping.h"
#include "server/tasks/limits.h"
#include "store/kv/kv_store.h"
#include "wire/entry.h"

struct timer_job {
    struct task_context c;
    struct housekeeping plan;
    struct entry *entry;     /* of the plan, from `work` to `done` */
    uint64_t store_progress; /* likewise */
};

static void timer_clear(void *job)
{
    struct timer_job *j = job;

    entry_unref(j->entry);
}

static raft_time peer_review_due(const struct shared *s)
{
    if (s->membership.latest.count < 2 || shared_is_ending(s))
        return RAFT_NEVER;
    return s->peer_review_at;
}

static void review_peers(struct shared *s, raft_time now)
{
    s->peer_review_at = now + PEER_REVIEW_MS;
    voter_links_review(s, now);
    priority_review(s, now);
}

static raft_time timer_due(const struct shared *s, unsigned)
{
    const raft_time poll_due = MIN(stall_poll_due(s), peer_review_due(s));

    if (s->lifecycle.failure != 0 || deliver_is_removed(s))
        return RAFT_NEVER;
    return housekeeping_due(s, MIN(raft_tick_due(s->raft), poll_due));
}

static bool hears_nobody(const struct shared *s, raft_time now)
{
    if (raft_leader(s->raft) != 0 || now < s->leader.heard_at + TIMER_SILENCE_MS)
        return false;
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        const struct peer *p = &s->peers[i];

        if (p->id != 0 && p->heard_at != 0 && now < p->heard_at + TIMER_SILENCE_MS)
            return false;
    }
    return true;
}

/* Logs that no other member answers, once for each loss of a leader. If all members have moved,
 * they find each other only after an operator has named one of them. */
static void log_silence(struct shared *s, raft_time now)
{
    char tried[500] = "";
    size_t used = 0;

    if (s->seeds.list != NULL)
        return; /* an operator has named some, and the seeker asks them */
    if (s->lifecycle.phase != PHASE_SERVING || s->leader.silence_logged == s->leader.heard_at)
        return;
    if (!hears_nobody(s, now))
        return;
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX && used < sizeof tried; i++) {
        const struct peer *p = &s->peers[i];

        if (p->id != 0 && !p->non_member)
            used += (size_t)snprintf(tried + used, sizeof tried - used, "%s%s", used > 0 ? ", " : "", p->address);
    }
    s->leader.silence_logged = s->leader.heard_at;
    if (used > 0)
        log_warn("no other member answers: tried=\"%s\" to-do=\"if they have moved, start this member again with %s "
                 "and the new address of one of them\"",
                 tried, s->self.etcd.names_etcd_flags ? "--initial-cluster" : "-join");
}

static void timer_take(struct shared *s, raft_time now, void *job)
{
    struct timer_job *j = job;

    raft_tick(s->raft, now);
    log_silence(s, now);
    if (peer_review_due(s) <= now)
        review_peers(s, now);
    housekeeping_plan(s, now, &j->plan);
}

static void timer_work(void *job)
{
    struct timer_job *j = job;

    j->entry = housekeeping_entry(j->c.envelopes, &j->plan);
    j->store_progress = kv_store_steps(j->c.kv);
}

static void timer_done(struct shared *s, raft_time now, void *job)
{
    struct timer_job *j = job;

    if (stall_poll_due(s) <= now)
        stall_poll(s, now, j->store_progress);
    if (j->entry == NULL)
        return;
    housekeeping_propose(s, now, &j->plan, j->entry);
    j->entry = NULL;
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

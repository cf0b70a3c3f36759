/* meter.c -- the task that measures the prefixes of -max-prefix-size on the leader.
 * state/quotas.h decides when.
 *
 * Like GET /sizes, it skims the keys without reading their values. It leaves a corrupt store to the
 * scrubber, and only reports that the scan has failed. */
#include "base/budget.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/options.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "store/kv/kv_range.h"
#include "store/kv/kv_store.h"
#include "wire/txn.h"

struct meter_job {
    struct task_context c;
    quota_set wanted;
    struct quota_round round;
};

static raft_time meter_due(const struct shared *s, unsigned)
{
    return shared_is_ending(s) ? RAFT_NEVER : quotas_due(s);
}

static void meter_take(struct shared *s, raft_time now, void *job)
{
    struct meter_job *j = job;

    j->wanted = quotas_advance(s, now);
}

static enum err add_up(struct kv_range *range, uint64_t *out)
{
    struct record r;
    uint64_t bytes = 0;
    enum err err = 0;

    kv_range_mark(range);
    while ((err = kv_range_skim(range, &r)) == 0)
        bytes += r.key.size + r.value.size;
    if (err != ERR_NOT_FOUND)
        return err;
    *out = bytes;
    return 0;
}

static enum err measure(const struct task_context *c, struct view prefix, uint64_t *out)
{
    uint8_t end[COMMAND_KEY_MAX];
    struct kv_range_query query = {.keys = {prefix, txn_prefix_end(prefix, end)}};
    struct budget budget = budget_unlimited();
    struct kv_read_txn *t = NULL;
    struct kv_range *range = NULL;
    enum err err = kv_read_txn_open(c->kv, &t);

    if (err != 0)
        return err;
    budget.is_cancelled = c->cancel;
    query.revision = kv_read_txn_store_revision(t);
    err = kv_range_open(t, &budget, &query, &range);
    if (err == 0)
        err = add_up(range, out);
    kv_range_close(range);
    kv_read_txn_close(t);
    return err;
}

static void meter_work(void *job)
{
    struct meter_job *j = job;
    const struct quota_list *list = &j->c.options->quotas;
    const raft_time began = clock_now_ms();

    j->round.measured = 0;
    for (unsigned i = 0; i < list->count; i++) {
        if ((j->wanted & quota_bit(i)) == 0)
            continue;
        if (measure(&j->c, quota_prefix(&list->items[i]), &j->round.bytes[i]) == 0)
            j->round.measured |= quota_bit(i);
    }
    j->round.scan_ms = clock_now_ms() - began;
}

static void meter_done(struct shared *s, raft_time now, void *job)
{
    const struct meter_job *j = job;

    if (j->wanted != 0)
        quotas_end_round(s, now, &j->round);
}

const struct task_ops meter_ops = {
    .name = "meter",
    .job_size = sizeof(struct meter_job),
    .due = meter_due,
    .take = meter_take,
    .work = meter_work,
    .done = meter_done,
};

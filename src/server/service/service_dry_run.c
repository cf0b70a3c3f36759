/* service_dry_run.c -- predicts whether the leader would admit entries, without proposing them.
 *
 * A real series of entries is admitted against measurements that lag behind it, so it may get past
 * a quota or stop at it. A dry run assumes that each entry is measured before the next one. */
#include <stdio.h>
#include <time.h>

#include "base/advice.h"
#include "base/clock.h"
#include "server/service/growth.h"
#include "server/service/limits.h"
#include "server/service/service_private.h"
#include "server/service/service_range.h"
#include "server/state/space.h"
#include "wire/txn.h"

/* ---- space ---- */

static bool has_space(struct node *n, struct cost cost, int64_t earlier)
{
    struct shared *s = service_lock_with_space(n);
    const bool would_have = space_would_have(s, cost, earlier);

    node_unlock(n, &s);
    return would_have;
}

/* The members may not have noticed yet what a deletion has freed. */
bool service_dry_run_finds_space(struct node *n, struct cost cost, int64_t earlier)
{
    const raft_time until = clock_now_ms() + SERVICE_ROOM_MS;

    while (!has_space(n, cost, earlier)) {
        if (clock_now_ms() >= until)
            return false;
        nanosleep(&(struct timespec){.tv_nsec = SERVICE_ROOM_PAUSE_MS * 1000000L}, NULL);
    }
    return true;
}

/* ---- quotas ---- */

static bool may_be_filled(struct node *n, unsigned position, uint64_t added)
{
    struct shared *s = node_lock(n);
    const bool may_reach = quotas_may_reach(s, position, added);

    node_unlock_unchanged(n, &s);
    return may_reach;
}

/* Returns whether the earlier entries of the dry run would have filled the prefix. */
static bool is_filled(struct dry_run *d, unsigned position)
{
    const struct quota *quota = &d->node->options.quotas.items[position];
    const int64_t added = d->growth->prefixes[position];

    if (added <= 0 || !may_be_filled(d->node, position, (uint64_t)added))
        return false;
    if ((d->measured & quota_bit(position)) == 0)
        d->bytes[position] = service_range_size(d->node, quota_prefix(quota));
    d->measured |= quota_bit(position);
    return d->bytes[position] + (uint64_t)added >= quota->max_bytes;
}

static quota_set find_filled(struct dry_run *d, quota_set wanted)
{
    quota_set filled = 0;

    for (unsigned i = 0; i < d->node->options.quotas.count; i++)
        if ((wanted & quota_bit(i)) != 0 && is_filled(d, i))
            filled |= quota_bit(i);
    return filled;
}

/* ---- entries ---- */

bool service_dry_run_begin(struct dry_run *d, struct node *n, struct service_growth *growth, struct service_result *r)
{
    *d = (struct dry_run){.node = n, .growth = growth};
    if (!service_await_leadership(n, r))
        return false;
    service_scan_barrier(n, SERVICE_CAUGHT_UP, SERVICE_DEADLINE_MS, r);
    if (r->code == SERVICE_UNKNOWN) /* nothing has been proposed */
        r->code = SERVICE_NO_QUORUM;
    return r->code == SERVICE_OK;
}

enum service_code service_dry_run_admit(struct dry_run *d, const struct entry *e, quota_set *full)
{
    const struct growth g = growth_of_entry(d->node, e);

    *full = service_quotas_reject(d->node, &g);
    if (*full == 0)
        *full = find_filled(d, growth_of_prefixes(&g));
    if (*full != 0)
        return SERVICE_PREFIX_FULL;
    if (!service_dry_run_finds_space(d->node, e->cost, d->growth->store))
        return SERVICE_NO_SPACE;
    growth_accumulate(d->growth, &g.net);
    return SERVICE_OK;
}

void service_dry_run_explain(const struct node *n, quota_set full, struct service_result *r)
{
    r->code = SERVICE_PREFIX_FULL;
    snprintf(r->text, sizeof r->text,
             advice("the prefix %s has reached its quota (-max-prefix-size), or would before the last of these "
                    "changes: nothing was changed"),
             service_quotas_name_first(n, full).text);
}

/* ---- transactions ---- */

static void test_conditions(struct node *n, struct view steps, struct service_result *r)
{
    const struct view conditions = view_of(steps.data, steps.size - txn_after_conditions(steps).size);
    bytes_auto_t output = {.limit = BYTES_NO_LIMIT};

    service_read_txn(n, r->stamp.index, conditions, NULL, &output, r);
    if (r->code == SERVICE_OK && r->applied.outcome == COMMAND_FAILED_CONDITION)
        r->code = SERVICE_CONDITION_FAILED;
}

void service_txn_dry_run(struct node *n, struct view steps, struct service_growth *growth, struct service_result *r)
{
    struct dry_run d;
    quota_set full = 0;

    if (!service_dry_run_begin(&d, n, growth, r))
        return;
    struct entry *e = service_make_entry(n, &(struct command){.op = COMMAND_TXN, .value = steps});
    r->code = service_dry_run_admit(&d, e, &full);
    entry_unref(e);
    if (r->code == SERVICE_PREFIX_FULL)
        service_dry_run_explain(n, full, r);
    if (r->code == SERVICE_OK)
        test_conditions(n, steps, r);
}

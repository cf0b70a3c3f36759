/* service_undo.c -- plans an undo at the leader, and proposes it.
 *
 * The entry names rows, and each member takes the old values from its history. So the size of the
 * entry does not tell what it adds to the store. The plan does, and the entry carries that as its
 * bound. Until it is applied, other writes count its cost as taken (space_promise). */
#include <stdio.h>
#include <sys/param.h>
#include <time.h>

#include "base/clock.h"
#include "server/service/growth.h"
#include "server/service/limits.h"
#include "server/service/long_read.h"
#include "server/service/service_history.h"
#include "server/service/service_private.h"
#include "server/state/envelopes.h"
#include "server/state/format_upgrade.h"
#include "server/state/retention.h"
#include "server/state/space.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/kv_cost.h"
#include "wire/compression.h"

/* ---- the plan ---- */

static bool history_gives_way(struct node *n)
{
    struct shared *s = service_lock_with_space(n);
    const bool gives_way = retention_frees_space(s, clock_now_ms());

    node_unlock(n, &s);
    return gives_way;
}

static void pause_for_room(void)
{
    nanosleep(&(struct timespec){.tv_nsec = SERVICE_ROOM_PAUSE_MS * 1000000L}, NULL);
}

/* A dry run must not promise an undo whose rows the retainer is about to drop. */
static void await_compact_revision(struct node *n)
{
    const raft_time until = clock_now_ms() + SERVICE_ROOM_MS;

    while (history_gives_way(n) && clock_now_ms() < until)
        pause_for_room();
}

static bool open_for_revision(struct long_read *l, struct node *n, const struct service_undo *undo,
                              struct undo *command, struct service_result *r)
{
    *command = (struct undo){.scope = UNDO_REVISION, .revision = undo->revision};
    if (!long_read_await(l, n, SERVICE_LINEARIZABLE, undo->revision, r))
        return false;
    return long_read_has_changes_of(undo->revision, r);
}

static bool open_for_prefix(struct long_read *l, struct node *n, const struct service_undo *undo, struct undo *command,
                            struct service_result *r)
{
    if (!long_read_await(l, n, SERVICE_LINEARIZABLE, undo->to.revision, r))
        return false;
    if (!long_read_resolve_as_of(l, undo->to, r) || !long_read_has_reached(l, undo->seen, r))
        return false;
    *command = (struct undo){.scope = UNDO_PREFIX,
                             .revision = r->at,
                             .prefix = undo->prefix,
                             .more_prefixes = undo->more_prefixes,
                             .user = undo->user,
                             .seen = MIN(undo->seen, r->store_revision)};
    return command->seen == 0 || long_read_has_changes_of(command->seen + 1, r);
}

struct visit {
    struct kv_copies *copies;
    const struct quota_list *quota_list;
    struct growth growth;
    undo_visitor *of_caller; /* may be NULL */
    void *context;
};

static struct record with_key(const struct record *r, struct view key)
{
    return record_exists(r) ? (struct record){.key = key, .value = r->value, .plain_size = r->plain_size}
                            : (struct record){};
}

static void count_growth(struct visit *v, const struct undone_key *key)
{
    const struct record before = with_key(&key->now, key->key), after = with_key(&key->then, key->key);

    growth_add(&v->growth, v->quota_list, &before, &after);
}

static void visit_expanded(const struct visit *v, enum undo_action action, struct undone_key key)
{
    bytes_auto_t then = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t now = {.limit = BYTES_NO_LIMIT};

    compression_expand(&key.then, &then);
    compression_expand(&key.now, &now);
    v->of_caller(v->context, action, &key);
}

static void count_and_visit(void *context, enum undo_action action, const struct undone_key *key)
{
    struct visit *v = context;

    if (action == UNDO_RESTORE || action == UNDO_DELETE)
        count_growth(v, key);
    if (action == UNDO_RESTORE)
        kv_copies_add_put(v->copies, key->key);
    if (action == UNDO_DELETE)
        kv_copies_add_delete(v->copies, key->key);
    if (v->of_caller != NULL)
        visit_expanded(v, action, *key);
}

static bool find_rows(struct long_read *l, enum undo_ttls ttls, undo_visitor *visit, void *context,
                      struct service_undo_plan *plan, struct service_result *r)
{
    struct visit v = {.quota_list = &l->node->options.quotas, .of_caller = visit, .context = context};
    enum err err = 0;

    if (plan->command.revision > r->store_revision) /* later entries have changed no key */
        return true;
    v.copies = kv_copies_new(l->txn);
    err =
        kv_history_plan_undo(l->txn, l->budget, &plan->command, ttls, count_and_visit, &v, &plan->runs, &plan->effect);
    plan->copied = kv_copies_finish(v.copies);
    plan->quotas = growth_of_prefixes(&v.growth);
    if (!long_read_check(l, err, view_of(NULL, 0), r))
        return false;
    if (plan->runs.overflow) {
        r->code = SERVICE_INVALID;
        snprintf(r->text, sizeof r->text, "too many keys for one undo: undo them in parts, using longer prefixes");
        return false;
    }
    plan->command.planned = r->store_revision;
    plan->command.runs = bytes_view(&plan->runs);
    return true;
}

void service_undo_plan(struct node *n, const struct service_undo *undo, undo_visitor *visit, void *context,
                       struct service_undo_plan *out, struct service_result *r)
{
    struct service_undo_plan plan = {.runs.limit = UNDO_RUNS_MAX_BYTES};
    struct long_read l = {};
    bool is_open = false;

    if (!service_await_leadership(n, r))
        return;
    if (undo->is_dry_run)
        await_compact_revision(n);
    if (undo->scope == UNDO_REVISION)
        is_open = open_for_revision(&l, n, undo, &plan.command, r);
    else
        is_open = open_for_prefix(&l, n, undo, &plan.command, r);
    if (is_open && find_rows(&l, undo->ttls, visit, context, &plan, r))
        *out = plan;
    else
        service_undo_plan_clear(&plan);
    long_read_close(&l);
}

void service_undo_plan_clear(struct service_undo_plan *plan)
{
    bytes_clear(&plan->runs);
}

/* ---- space ---- */

/* If keys and values grow by so many bytes. */
static struct cost cost_of(const struct service_undo_plan *plan, uint64_t growth)
{
    return (struct cost){.logged = ENTRY_HEADER_SIZE + plan->runs.size + plan->command.more_prefixes.size,
                         .stored = growth,
                         .written = MAX(plan->effect.written_bytes, growth),
                         .copied = plan->copied};
}

/* The store has held these records before, so -max-db-size need only have room for them in full
 * pages. The disk must have it in any case. */
static enum service_undo_space poll_for_space(struct node *n, const struct service_undo_plan *plan, uint64_t *bound)
{
    const struct undo_plan *effect = &plan->effect;
    const uint64_t with_margin = effect->bytes + SERVICE_UNDO_MARGIN_BYTES;
    struct shared *s = service_lock_with_space(n);
    enum service_undo_space room = UNDO_LACKS_SPACE;

    if (space_allows(s, cost_of(plan, effect->min_bytes)))
        room = space_has(s, cost_of(plan, effect->bytes)) ? UNDO_FITS : UNDO_MAY_FILL;
    *bound = space_has(s, cost_of(plan, with_margin)) ? with_margin : effect->bytes;
    node_unlock(n, &s);
    return room;
}

/* The members may not have noticed yet what a deletion has freed. Unlike other writes an undo does
 * not have the history give way, since it needs that. */
static enum service_undo_space await_room(struct node *n, const struct service_undo_plan *plan, uint64_t *bound)
{
    const raft_time until = clock_now_ms() + SERVICE_ROOM_MS;
    enum service_undo_space room = poll_for_space(n, plan, bound);

    while (room == UNDO_LACKS_SPACE && clock_now_ms() < until) {
        pause_for_room();
        room = poll_for_space(n, plan, bound);
    }
    return room;
}

bool service_undo_is_within_quotas(struct node *n, const struct service_undo_plan *plan, struct service_result *r)
{
    struct shared *s = node_lock(n);
    const quota_set full = quotas_reject(s, plan->quotas); /* a plan is exact, even for a move */

    node_unlock_unchanged(n, &s);
    if (full != 0)
        service_quotas_explain(n, full, r);
    return full == 0;
}

enum service_undo_space service_undo_space(struct node *n, const struct service_undo_plan *plan)
{
    uint64_t bound = 0;

    return await_room(n, plan, &bound);
}

/* ---- the entry ---- */

static void propose_and_await(struct node *n, const struct command *c, struct cost cost, struct service_result *r)
{
    struct entry *e = envelopes_entry(&n->shared.envelopes, c);
    struct request q = {};

    e->cost = cost;
    r->code = service_propose(n, e, &q, &r->stamp);
    if (r->code != SERVICE_OK) {
        entry_unref(e);
        return;
    }
    r->code = service_await_entry(n, &q, clock_now_ms() + SERVICE_DEADLINE_MS);
    if (r->code != SERVICE_OK)
        return;
    r->stamp.index = q.index;
    r->store_revision = q.result.store_revision;
    r->applied = q.result;
    if (q.result.outcome != COMMAND_DONE)
        r->code = SERVICE_CONDITION_FAILED;
}

void service_undo(struct node *n, const struct service_undo_plan *plan, const struct origin *origin,
                  struct service_result *r)
{
    struct command c = {.op = COMMAND_UNDO, .undo = plan->command, .envelope.origin = *origin};

    if (await_room(n, plan, &c.undo.bytes_max) != UNDO_LACKS_SPACE)
        propose_and_await(n, &c, cost_of(plan, plan->effect.min_bytes), r);
    else
        r->code = SERVICE_NO_SPACE;
}

/* service_undo.c -- plans an undo at the leader, and proposes it.
 *
 * The entry is small: each member works out from its history what it changes. So the size of the
 * entry does not tell what it adds to the store. The plan does, and the entry carries that as its
 * bound. Until it is applied, other writes count those bytes as taken (space_promise). */
#include <sys/param.h>

#include "base/clock.h"
#include "server/service/limits.h"
#include "server/service/long_read.h"
#include "server/service/service_history.h"
#include "server/service/service_private.h"
#include "server/state/envelopes.h"
#include "server/state/space.h"
#include "store/kv/kv_history.h"

/* ---- the plan ---- */

/* Waits for a leader, as a write does. */
static bool leads(struct node *n, struct service_result *r)
{
    const raft_time until = clock_now_ms() + SERVICE_DEADLINE_MS;

    *r = (struct service_result){.code = SERVICE_OK};
    do {
        struct shared *s = node_lock(n);

        r->code = service_may_begin(s);
        service_fill_stamp(s, &r->stamp);
        node_unlock(n, &s);
    } while (service_try_again(n, r->code, until));
    return r->code == SERVICE_OK;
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
    if (!long_read_find_moment(l, undo->to, r) || !long_read_has_reached(l, undo->seen, r))
        return false;
    *command = (struct undo){
        .scope = UNDO_PREFIX, .revision = r->at, .prefix = undo->prefix, .seen = MIN(undo->seen, r->store_revision)};
    return command->seen == 0 || long_read_has_changes_of(command->seen + 1, r);
}

void service_undo_plan(struct node *n, const struct service_undo *undo, undo_visitor *visit, void *context,
                       struct service_undo_plan *out, struct service_result *r)
{
    struct service_undo_plan plan = {.effect.bytes = 0};
    struct long_read l = {.txn = NULL};
    bool is_open = false;
    int err = 0;

    if (!leads(n, r))
        return;
    if (undo->scope == UNDO_REVISION)
        is_open = open_for_revision(&l, n, undo, &plan.command, r);
    else
        is_open = open_for_prefix(&l, n, undo, &plan.command, r);
    if (!is_open)
        goto out;
    if (plan.command.revision <= r->store_revision) /* later entries have changed no key */
        err = kv_history_plan_undo(l.txn, l.budget, &plan.command, visit, context, &plan.effect);
    if (long_read_check(&l, err, view_of(NULL, 0), r))
        *out = plan;
out:
    long_read_close(&l);
}

/* ---- space ---- */

/* False: the undo does not fit. Unlike other writes it does not have the history give way, since it
 * needs that. */
static bool find_bound(struct node *n, const struct service_undo_plan *plan, uint64_t *bound)
{
    const uint64_t needed = plan->effect.bytes;
    struct shared *s = service_lock_with_space(n);
    const bool fits = space_allows(s, needed);

    if (fits)
        *bound = space_has(s, needed + SERVICE_UNDO_MARGIN_BYTES) ? needed + SERVICE_UNDO_MARGIN_BYTES : needed;
    node_unlock(n, &s);
    return fits;
}

enum service_code service_undo_fits(struct node *n, const struct service_undo_plan *plan)
{
    uint64_t bound = 0;

    return find_bound(n, plan, &bound) ? SERVICE_OK : SERVICE_NO_SPACE;
}

/* ---- the entry ---- */

static void propose_and_await(struct node *n, const struct command *c, struct service_result *r)
{
    struct entry *e = envelopes_entry(&n->shared.envelopes, c);
    struct request q = {0};

    r->code = service_propose(n, e, c->undo.bytes_max, &q, &r->stamp);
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

    if (find_bound(n, plan, &c.undo.bytes_max))
        propose_and_await(n, &c, r);
    else
        r->code = SERVICE_NO_SPACE;
}

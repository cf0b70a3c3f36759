#include "fake_history.h"

#include <stdlib.h>

#include "base/check.h"
#include "fake_service.h"
#include "server/service/limits.h"

struct fake_history fake_history;

void fake_history_note_moment(struct service_as_of at, struct service_result *r)
{
    fake_history.at = at;
    r->at = at.kind == AS_OF_TIME ? FAKE_REVISION_OF_TIME : at.revision;
    r->metadata = fake_history.metadata;
}

void service_get_at(struct node *n, struct view key, struct service_as_of at, enum service_consistency c,
                    struct bytes *value, struct service_result *r)
{
    CHECK(at.kind != AS_OF_CURRENT);
    service_get(n, key, c, SERVICE_DEADLINE_MS, value, r);
    fake_history_note_moment(at, r);
}

/* ---- changes ---- */

struct service_changes {
    struct node *node;
    size_t given;
    bool has_failed;
};

void service_changes_open(struct node *n, const struct service_changes_query *query, struct service_changes **out,
                          struct service_result *r)
{
    fake_history.query = *query;
    service_scan_barrier(n, query->consistency, SERVICE_DEADLINE_MS, r);
    r->metadata = fake_history.metadata;
    if (r->code != SERVICE_OK)
        return;
    *out = xcalloc(1, sizeof **out);
    (*out)->node = n;
}

bool service_changes_next(struct service_changes *c, struct history_change *out)
{
    const struct service_changes_query *q = &fake_history.query;
    const unsigned breaks = fake_of(c->node)->scan_breaks;

    c->has_failed = breaks != 0 && c->given == breaks;
    while (!c->has_failed && c->given < fake_history.change_count) {
        *out = fake_history.changes[c->given++];
        if (q->filter == NULL || q->filter(q->context, out->record.key))
            return true;
    }
    return false;
}

struct service_page service_changes_page(const struct service_changes *c)
{
    return (struct service_page){.revision = fake_history.changes[c->given - 1].position.revision, .passed = 3};
}

bool service_changes_rest(const struct service_changes *, struct service_page *)
{
    return false;
}

bool service_changes_close(struct service_changes *c)
{
    const bool has_failed = c->has_failed;

    free(c);
    return !has_failed;
}

/* ---- undo ---- */

void service_undo_plan(struct node *n, const struct service_undo *undo, undo_visitor *visit, void *context,
                       struct service_undo_plan *out, struct service_result *r)
{
    fake_history.undo = *undo;
    fake_history.plans++;
    service_scan_barrier(n, SERVICE_LINEARIZABLE, SERVICE_DEADLINE_MS, r);
    r->store_revision = r->stamp.index;
    fake_history_note_moment(undo->to, r);
    *out = (struct service_undo_plan){};
    for (size_t i = 0; r->code == SERVICE_OK && i < fake_history.undone_count; i++) {
        visit(context, fake_history.undone[i].action, &(struct undone_key){.key = fake_history.undone[i].key});
        out->effect.keys[fake_history.undone[i].action]++;
    }
}

void service_undo_plan_clear(struct service_undo_plan *)
{
}

bool service_undo_is_within_quotas(struct node *, const struct service_undo_plan *plan, struct service_result *)
{
    return plan->quotas == 0;
}

enum service_undo_space service_undo_space(struct node *, const struct service_undo_plan *)
{
    return fake_history.is_full ? UNDO_LACKS_SPACE : UNDO_FITS;
}

void service_undo(struct node *n, const struct service_undo_plan *plan, const struct origin *, struct service_result *r)
{
    r->code = service_undo_space(n, plan) == UNDO_FITS ? SERVICE_OK : SERVICE_NO_SPACE;
    if (r->code != SERVICE_OK)
        return;
    if (fake_history.outdated_plans > 0) {
        fake_history.outdated_plans--;
        r->code = SERVICE_CONDITION_FAILED;
        return;
    }
    fake_history.undos++;
    r->store_revision = FAKE_UNDO_REVISION;
    r->applied = (struct command_result){.restored = plan->effect.keys[UNDO_RESTORE],
                                         .deleted = plan->effect.keys[UNDO_DELETE],
                                         .skipped = plan->effect.keys[UNDO_SKIP]};
}

/* ---- erasure ---- */

void service_erase_plan(struct node *, uint64_t, struct history_extent *lost, struct service_result *r)
{
    *lost = (struct history_extent){.is_counted = true};
    *r = (struct service_result){.code = SERVICE_OK};
}

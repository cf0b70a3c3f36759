#include "server/service/long_read.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/timestamp.h"
#include "server/service/limits.h"
#include "server/service/service_private.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/kv_overlay.h"
#include "store/kv/kv_store.h"

/* ---- the list of open reads ---- */

static void hold_txn(struct long_read *l, struct kv_read_txn *t)
{
    const uint64_t now = clock_now_ms();
    struct shared *s = node_lock(l->node);

    l->txn = t;
    l->opened_ms = now;
    LIST_INSERT_HEAD(&s->long_reads, l, link);
    node_unlock_unchanged(l->node, &s);
}

static void release_txn(struct long_read *l)
{
    struct shared *s = NULL;

    if (l->txn == NULL)
        return;
    s = node_lock(l->node);
    LIST_REMOVE(l, link);
    node_unlock_unchanged(l->node, &s);
    kv_read_txn_close(l->txn);
    l->txn = NULL;
}

void long_read_close(struct long_read *l)
{
    release_txn(l);
    kv_overlay_free(l->overlay);
    l->overlay = NULL;
}

void long_read_exchange(struct long_read *l, struct kv_read_txn *t)
{
    release_txn(l);
    hold_txn(l, t);
}

void long_reads_count(const struct shared *s, struct service_status *out)
{
    const uint64_t now = clock_now_ms();
    uint64_t oldest_ms = now;

    for (const struct long_read *l = LIST_FIRST(&s->long_reads); l != NULL; l = LIST_NEXT(l, link)) {
        out->scans++;
        oldest_ms = MIN(oldest_ms, l->opened_ms);
    }
    out->oldest_scan_ms = now - oldest_ms;
}

/* ---- choosing a sufficiently recent transaction ---- */

/* Checks the shared state, because the published store may lack the latest compaction. */
static bool is_kept(struct node *n, raft_index revision)
{
    struct shared *s = node_lock(n);
    const raft_index compact_revision = s->store.metadata.compact_revision;

    node_unlock_unchanged(n, &s);
    return revision >= compact_revision;
}

/* Past revisions never change, so the later pages of a listing need no new commit. */
static bool shows_all_needed(struct node *n, const struct kv_read_txn *t, const struct read_need *need)
{
    if (kv_read_txn_applied(t) >= need->index)
        return true;
    if (need->newest == 0) /* the read is of the current state */
        return false;
    if (need->newest > kv_read_txn_store_revision(t))
        return false;
    return is_kept(n, need->oldest);
}

static bool overlay_serves(struct node *n, const struct kv_overlay *o, const struct read_need *need)
{
    if (kv_overlay_as_of(o).applied < need->index)
        return false;
    if (need->newest == 0)
        return true;
    return kv_overlay_last_change(o) <= need->oldest && is_kept(n, need->oldest);
}

/* Returns NULL if no overlay can serve the read. */
static struct kv_overlay *new_overlay(struct node *n, const struct read_need *need)
{
    struct kv_overlay *o = NULL;

    if (need->span_count == 0)
        return NULL;
    o = kv_overlay_new(n->kv, need->spans, need->span_count);
    if (o != NULL && overlay_serves(n, o, need))
        return o;
    kv_overlay_free(o);
    return NULL;
}

static bool await_commit(struct node *n, raft_index index, const struct budget *budget)
{
    const raft_time until = MIN(budget->arrived_ms + SERVICE_DEADLINE_MS, budget->until_ms);

    while (!node_await_published(n, index, MIN(until, clock_now_ms() + SERVICE_CANCEL_POLL_MS))) {
        if (clock_now_ms() >= until || budget_has_ended(budget))
            return false;
    }
    return true;
}

enum opening {
    OPENING_DONE,
    OPENING_NEEDS_COMMIT,
    OPENING_FAILED /* the error is in the service_result */
};

/* Sets *out only with OPENING_DONE. */
static enum opening open_without_commit(struct long_read *l, const struct read_need *need, struct kv_read_txn **out,
                                        struct service_result *r)
{
    struct kv_read_txn *t = service_open_store(l->node, r);

    if (t == NULL)
        return OPENING_FAILED;
    if (shows_all_needed(l->node, t, need)) {
        *out = t;
        return OPENING_DONE;
    }
    kv_read_txn_close(t);
    l->overlay = new_overlay(l->node, need);
    if (l->overlay == NULL)
        return OPENING_NEEDS_COMMIT;
    t = service_open_store(l->node, r);
    if (t == NULL)
        return OPENING_FAILED;
    *out = t;
    return OPENING_DONE;
}

static struct kv_read_txn *open_after_commit(struct long_read *l, raft_index index, struct service_result *r)
{
    if (await_commit(l->node, index, l->budget))
        return service_open_store(l->node, r);
    (void)long_read_check(l, ERR_TIMEOUT, view_of(NULL, 0), r);
    return NULL;
}

/* ---- opening ---- */

bool long_read_check(struct long_read *l, enum err err, struct view key, struct service_result *r)
{
    if (err != ERR_TIMEOUT) {
        r->code = service_of_store(l->node, err, key, r);
        return err == 0;
    }
    r->code = SERVICE_TOO_LONG;
    snprintf(r->text, sizeof r->text, "reading the history took more than %d s: try a later revision",
             SERVICE_READ_MS / 1000);
    return false;
}

static void init_read(struct long_read *l, struct node *n, struct budget *budget)
{
    *l = (struct long_read){.node = n, .budget = budget};
    if (budget == NULL) {
        l->own_budget = budget_unlimited();
        l->own_budget.until_ms = l->own_budget.arrived_ms + SERVICE_READ_MS;
        l->budget = &l->own_budget;
    }
}

/* Takes ownership of `t`. If that is NULL, it closes the read and returns false. */
static bool begin_read(struct long_read *l, struct kv_read_txn *t, raft_index index, struct service_result *r)
{
    if (t == NULL) {
        long_read_close(l);
        return false;
    }
    hold_txn(l, t);
    l->reached = MAX(index, kv_read_txn_applied(t));
    r->metadata = *kv_read_txn_metadata(t);
    if (l->overlay != NULL) {
        const struct kv_as_of as_of = kv_overlay_as_of(l->overlay);

        l->reached = MAX(l->reached, as_of.applied);
        r->metadata.store_revision = MAX(r->metadata.store_revision, as_of.store_revision);
    }
    r->stamp.index = l->reached;
    r->store_revision = r->metadata.store_revision;
    r->compact_revision = r->metadata.compact_revision;
    return true;
}

bool long_read_open(struct long_read *l, struct node *n, struct read_need need, struct budget *budget,
                    struct service_result *r)
{
    struct kv_read_txn *t = NULL;

    init_read(l, n, budget);
    if (open_without_commit(l, &need, &t, r) == OPENING_NEEDS_COMMIT)
        t = open_after_commit(l, need.index, r);
    return begin_read(l, t, need.index, r);
}

static bool open_after_barrier(struct long_read *l, struct node *n, enum service_consistency c,
                               struct service_result *r)
{
    *l = (struct long_read){.node = n};
    service_scan_barrier(n, c, SERVICE_DEADLINE_MS, r);
    if (r->code != SERVICE_OK)
        return false;
    return long_read_open(l, n, (struct read_need){}, NULL, r);
}

bool long_read_await(struct long_read *l, struct node *n, enum service_consistency c, uint64_t revision,
                     struct service_result *r)
{
    if (!open_after_barrier(l, n, c, r))
        return false;
    /* Only the leader can tell whether a member that lacks the revision is merely behind. */
    if (c == SERVICE_STALE && revision > l->reached) {
        long_read_close(l);
        if (!open_after_barrier(l, n, SERVICE_CAUGHT_UP, r))
            return false;
    }
    if (long_read_has_reached(l, revision, r))
        return true;
    long_read_close(l);
    return false;
}

bool long_read_await_keys(struct long_read *l, struct node *n, enum service_consistency c, struct key_span keys,
                          uint64_t revision, struct service_result *r)
{
    struct read_need need = {.oldest = revision, .newest = revision, .spans = &keys, .span_count = 1};
    struct kv_read_txn *t = NULL;

    init_read(l, n, NULL);
    service_barrier(n, c, SERVICE_DEADLINE_MS, r);
    if (r->code != SERVICE_OK)
        return false;
    need.index = r->stamp.index;
    if (revision > need.index) /* this member may merely be behind */
        return long_read_await(l, n, c, revision, r);
    if (open_without_commit(l, &need, &t, r) != OPENING_NEEDS_COMMIT)
        return begin_read(l, t, need.index, r);
    /* An earlier stale listing may have shown unpublished changes, which must not vanish again. */
    if (c == SERVICE_STALE)
        service_await_commit_briefly(n, need.index);
    /* A scan barrier, unlike await_commit, does not fail a stale read while the disk hangs, and
     * extends its deadline while the applier makes progress. */
    return long_read_await(l, n, c, revision, r);
}

/* ---- the history ---- */

bool long_read_has_reached(const struct long_read *l, uint64_t index, struct service_result *r)
{
    if (index <= l->reached)
        return true;
    r->code = SERVICE_INVALID;
    snprintf(r->text, sizeof r->text, "this cluster has not reached revision %" PRIu64 ": its latest is %" PRIu64,
             index, r->metadata.store_revision);
    return false;
}

/* `lacks` is the beginning of the error message. */
static void refuse_as_compacted(const char *lacks, struct service_result *r)
{
    const bool has_time = r->metadata.compact_time_ms != 0;

    r->code = SERVICE_COMPACTED;
    snprintf(r->text, sizeof r->text, "%s: the oldest readable revision is %" PRIu64 "%s%s (see raftd-history(7))",
             lacks, r->metadata.compact_revision, has_time ? ", of " : "",
             has_time ? timestamp_of(r->metadata.compact_time_ms).text : "");
}

bool long_read_has_changes_of(uint64_t revision, struct service_result *r)
{
    CHECK(revision > 0);
    if (metadata_can_follow(&r->metadata, revision - 1))
        return true;
    refuse_as_compacted("the history does not contain the changes of that revision", r);
    return false;
}

/* Sets r->at. Returns ERR_NOT_FOUND if that revision has been compacted. */
static enum err find_revision(struct long_read *l, struct service_as_of at, struct service_result *r)
{
    if (at.kind == AS_OF_TIME)
        return kv_history_revision_at(l->txn, l->budget, at.time_ms, &r->at);
    r->at = at.kind == AS_OF_REVISION ? at.revision : r->store_revision;
    return metadata_can_read(&r->metadata, r->at) ? 0 : ERR_NOT_FOUND;
}

bool long_read_resolve_as_of(struct long_read *l, struct service_as_of at, struct service_result *r)
{
    const enum err err = find_revision(l, at, r);

    if (err != ERR_NOT_FOUND)
        return long_read_check(l, err, view_of(NULL, 0), r);
    refuse_as_compacted("the history has been compacted", r);
    return false;
}

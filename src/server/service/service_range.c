#include "server/service/service_range.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "server/service/service_private.h"
#include "store/kv/kv_range.h"
#include "store/kv/kv_store.h"

#define EXCHANGE_MS 100 /* the age at which a read transaction is exchanged */

struct service_range {
    struct node *node;
    struct kv_range *keys;
    struct kv_read_txn *txn; /* NULL: it was kept for too long */
    uint64_t opened_ms;      /* of the transaction */
    bool has_paused;         /* it counts in node.paused_ranges */
};

/* ---- opening ---- */

/* Whether the published store has the keys as the query wants them, although it lacks later
 * changes of other keys. */
static bool needs_no_commit(struct node *n, raft_index index, const struct service_range_query *q)
{
    struct kv_as_of as_of;

    if (kv_range_is_changing(n->kv, q->keys, &as_of) || as_of.applied < index)
        return false;
    return q->revision == 0 || (q->revision <= as_of.store_revision && service_keeps_revision(n, q->revision));
}

/* Sets *revision to that at which the transaction has the keys. */
static int open_txn(struct node *n, raft_index index, const struct service_range_query *q, const struct budget *budget,
                    struct kv_read_txn **out, raft_index *revision)
{
    const struct service_revisions wanted = {.oldest = q->revision, .newest = q->revision};
    bool may_be_earlier = false;
    int err = service_open_published(n, index, q->revision != 0 ? &wanted : NULL, out);

    if (err == ERR_NOT_FOUND) {
        may_be_earlier = needs_no_commit(n, index, q);
        err = may_be_earlier ? kv_read_txn_open(n->kv, out) : service_open_after(n, index, budget, out);
    }
    if (err != 0)
        return err;
    *revision = q->revision != 0 ? q->revision : kv_read_txn_store_revision(*out);
    if (may_be_earlier)
        *revision = MIN(*revision, kv_read_txn_store_revision(*out));
    return 0;
}

static bool has_revision(const struct kv_read_txn *t, raft_index revision, struct command_result *result)
{
    const struct metadata *metadata = kv_read_txn_metadata(t);

    *result = (struct command_result){.outcome = COMMAND_DONE, .store_revision = metadata->store_revision};
    if (metadata_can_show(metadata, revision))
        return true;
    result->outcome = COMMAND_ABSENT;
    result->absent = revision > metadata->store_revision ? COMMAND_FUTURE_REVISION : COMMAND_PAST_REVISION;
    return false;
}

struct service_range *service_range_open(struct node *n, uint64_t index, const struct service_range_query *query,
                                         struct budget *budget, struct service_result *r)
{
    struct kv_range_query of_store = {.keys = query->keys, .descends = query->descends};
    struct service_range *range = xcalloc(1, sizeof *range);
    int err = open_txn(n, index, query, budget, &range->txn, &of_store.revision);

    range->node = n;
    range->opened_ms = clock_now_ms();
    if (err == 0 && has_revision(range->txn, of_store.revision, &r->applied))
        err = kv_range_open(range->txn, budget, &of_store, &range->keys);
    service_note_read(n, range->txn, err, r);
    if (range->keys != NULL)
        return range;
    service_range_close(range);
    return NULL;
}

/* ---- reading ---- */

uint64_t service_range_count(const struct service_range *range)
{
    return kv_range_count(range->keys);
}

static bool has_read(struct service_range *range, int err, struct service_result *r)
{
    if (err != 0)
        service_note_read(range->node, NULL, err, r);
    return err == 0;
}

bool service_range_next(struct service_range *range, struct record *out, struct service_result *r)
{
    return has_read(range, kv_range_next(range->keys, out), r);
}

void service_range_mark(struct service_range *range)
{
    kv_range_mark(range->keys);
}

bool service_range_skim(struct service_range *range, struct record *out, struct service_result *r)
{
    return has_read(range, kv_range_skim(range->keys, out), r);
}

void service_range_return(struct service_range *range)
{
    kv_range_return(range->keys);
}

/* ---- between steps ---- */

bool service_range_pause(struct service_range *range)
{
    if (range->has_paused)
        return true;
    range->has_paused = true;
    return atomic_fetch_add(&range->node->paused_ranges, 1) < NODE_PAUSED_RANGES;
}

static void replace_txn(struct service_range *range, struct kv_read_txn *t)
{
    kv_read_txn_close(range->txn);
    range->txn = t;
    range->opened_ms = clock_now_ms();
}

void service_range_tick(struct service_range *range)
{
    const uint64_t age_ms = clock_now_ms() - range->opened_ms;
    struct kv_read_txn *fresh = NULL;

    if (range->txn == NULL || age_ms < EXCHANGE_MS)
        return;
    if (kv_read_txn_open(range->node->kv, &fresh) == 0 && kv_range_can_move(range->keys, fresh)) {
        replace_txn(range, fresh);
        return;
    }
    kv_read_txn_close(fresh);
    if (age_ms >= SERVICE_SCAN_MS)
        replace_txn(range, NULL);
}

bool service_range_resume(struct service_range *range, struct budget *budget)
{
    service_range_tick(range);
    if (range->txn == NULL)
        return false;
    kv_range_move(range->keys, range->txn, budget);
    return true;
}

void service_range_close(struct service_range *range)
{
    if (range == NULL)
        return;
    kv_range_close(range->keys);
    kv_read_txn_close(range->txn);
    if (range->has_paused)
        atomic_fetch_sub(&range->node->paused_ranges, 1);
    free(range);
}

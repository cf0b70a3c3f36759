#include "server/service/service_range.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "server/node.h"
#include "server/service/limits.h"
#include "server/service/long_read.h"
#include "server/service/service_history.h"
#include "server/service/service_private.h"
#include "store/kv/kv_overlay.h"
#include "store/kv/kv_range.h"
#include "store/kv/kv_store.h"
#include "wire/txn.h"

struct service_range {
    struct long_read read; /* closed if its transaction was kept for too long */
    struct kv_range *keys;
    bool has_paused; /* it counts in node.paused_ranges */
};

/* ---- opening ---- */

static bool open_keys(struct service_range *range, const struct service_range_query *q, struct service_result *r)
{
    struct long_read *l = &range->read;
    struct kv_range_query of_store = {.keys = q->keys,
                                      .overlay = l->overlay,
                                      .descends = q->descends,
                                      .is_counted = q->is_counted,
                                      .is_in_parts = q->is_in_parts,
                                      .omits_values = q->omits_values};

    if (!long_read_resolve_as_of(l, q->at, r))
        return false;
    of_store.revision = MIN(r->at, r->store_revision); /* later entries have changed none of them */
    return long_read_check(l, kv_range_open(l->txn, l->budget, &of_store, &range->keys), view_of(NULL, 0), r);
}

static bool await_read(struct long_read *l, struct node *n, enum service_consistency c,
                       const struct service_range_query *q, struct service_result *r)
{
    if (q->at.kind == AS_OF_TIME) /* only the published history has the times of revisions */
        return long_read_await(l, n, c, 0, r);
    return long_read_await_keys(l, n, c, q->keys, q->at.revision, r);
}

struct service_range *service_range_open(struct node *n, enum service_consistency c,
                                         const struct service_range_query *query, struct service_result *r)
{
    struct service_range *range = xcalloc(1, sizeof *range);

    if (await_read(&range->read, n, c, query, r) && open_keys(range, query, r))
        return range;
    service_range_close(range);
    return NULL;
}

struct service_range *service_range_open_after(struct node *n, uint64_t index, const struct service_range_query *query,
                                               struct budget *budget, struct service_result *r)
{
    const raft_index revision = query->at.revision;
    const struct read_need need = {
        .index = index, .oldest = revision, .newest = revision, .spans = &query->keys, .span_count = 1};
    struct service_range *range = xcalloc(1, sizeof *range);
    struct long_read *l = &range->read;

    CHECK(query->at.kind != AS_OF_TIME);
    if (long_read_open(l, n, need, budget, r) && long_read_has_reached(l, revision, r) && open_keys(range, query, r))
        return range;
    service_range_close(range);
    return NULL;
}

/* The keys are closed first, because they use the read's overlay. */
static void end_read(struct service_range *range)
{
    kv_range_close(range->keys);
    range->keys = NULL;
    long_read_close(&range->read);
}

void service_range_close(struct service_range *range)
{
    if (range == NULL)
        return;
    end_read(range);
    if (range->has_paused)
        atomic_fetch_sub(&range->read.node->paused_ranges, 1);
    free(range);
}

/* ---- reading ---- */

uint64_t service_range_count(const struct service_range *range)
{
    return kv_range_count(range->keys);
}

bool service_range_next(struct service_range *range, struct record *out, struct service_result *r)
{
    const enum err err = kv_range_next(range->keys, out);

    return err == 0 || long_read_check(&range->read, err, out->key, r);
}

void service_range_seek(struct service_range *range, struct view key)
{
    kv_range_seek(range->keys, key);
}

void service_range_mark(struct service_range *range)
{
    kv_range_mark(range->keys);
}

bool service_range_skim(struct service_range *range, struct record *out, struct service_result *r)
{
    const enum err err = kv_range_skim(range->keys, out);

    return err == 0 || long_read_check(&range->read, err, out->key, r);
}

void service_range_return(struct service_range *range)
{
    kv_range_return(range->keys);
}

bool service_range_lease_ttl(struct service_range *range, const struct record *record, uint64_t *ttl_ms,
                             struct service_result *r)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    struct record lease;
    struct view key;
    enum err err = 0;

    *ttl_ms = 0;
    if (record->lease == 0)
        return true;
    if (range->read.overlay != NULL)
        *ttl_ms = kv_overlay_lease_ttl(range->read.overlay, record);
    if (*ttl_ms != 0)
        return true;
    key = record_lease_key(record->lease, buffer);
    err = kv_read_txn_get_lease(range->read.txn, key, &lease);
    if (err == ERR_NOT_FOUND) /* a key of the past, or of an edited backup */
        return true;
    if (err != 0)
        return long_read_check(&range->read, err, key, r);
    *ttl_ms = lease.ttl_ms;
    return true;
}

void service_get_at(struct node *n, struct view key, struct service_as_of at, enum service_consistency c,
                    struct bytes *value, struct service_result *r)
{
    struct service_range *range = service_range_open(n, c, &(struct service_range_query){.keys.key = key, .at = at}, r);
    struct record found;

    bytes_reset(value);
    if (range != NULL && service_range_next(range, &found, r)) {
        bytes_append(value, found.value.data, found.value.size);
        r->revision = found.revision;
    }
    service_range_close(range);
}

uint64_t service_range_size(struct node *n, struct view prefix)
{
    uint8_t end[COMMAND_KEY_MAX];
    const struct service_range_query query = {.keys = {prefix, txn_prefix_end(prefix, end)}};
    struct service_result result;
    struct service_range *range = service_range_open(n, SERVICE_STALE, &query, &result);
    struct record r;
    uint64_t bytes = 0;

    if (range == NULL)
        return 0;
    service_range_mark(range);
    while (service_range_skim(range, &r, &result))
        bytes += r.key.size + r.value.size;
    service_range_close(range);
    return bytes;
}

/* ---- between steps ---- */

bool service_range_pause(struct service_range *range)
{
    if (range->keys != NULL)
        kv_range_pause(range->keys);
    if (range->has_paused)
        return true;
    range->has_paused = true;
    return atomic_fetch_add(&range->read.node->paused_ranges, 1) < NODE_PAUSED_RANGES;
}

void service_range_tick(struct service_range *range)
{
    struct long_read *l = &range->read;
    const uint64_t age_ms = clock_now_ms() - l->opened_ms;
    struct service_result result = {.code = SERVICE_OK};
    struct kv_read_txn *fresh = NULL;

    if (l->txn == NULL || age_ms < SERVICE_EXCHANGE_MS)
        return;
    fresh = service_open_store(l->node, &result);
    if (fresh != NULL && kv_range_can_move(range->keys, fresh)) {
        long_read_exchange(l, fresh);
        return;
    }
    kv_read_txn_close(fresh);
    if (age_ms >= SERVICE_READ_MS)
        end_read(range);
}

bool service_range_resume(struct service_range *range, struct budget *budget)
{
    service_range_tick(range);
    if (range->read.txn == NULL)
        return false;
    range->read.budget = budget;
    kv_range_move(range->keys, range->read.txn, budget);
    return true;
}

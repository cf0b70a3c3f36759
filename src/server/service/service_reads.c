/* service_reads.c -- reads that are no calls and no ranges: txn steps, the hash, a key's time left,
 * the changes for watches; and what an error of the store means for each read. */
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/err.h"
#include "server/service/limits.h"
#include "server/service/long_read.h"
#include "server/service/service_private.h"
#include "store/kv/history/kv_catch_up.h"
#include "store/kv/kv_overlay.h"
#include "store/kv/kv_range.h"
#include "store/kv/kv_store.h"
#include "store/kv/limits.h"
#include "store/log/log_store.h"
#include "wire/content.h"
#include "wire/txn.h"

enum service_code service_of_store(struct node *n, enum err err, struct view key, struct service_result *r)
{
    if (err == 0)
        return SERVICE_OK;
    if (err == ERR_NOT_FOUND)
        return SERVICE_NOT_FOUND;
    if (err == ERR_NO_RESOURCES)
        return SERVICE_BUSY;
    if (err == ERR_CORRUPT) {
        struct shared *s = node_lock(n);

        /* The record cannot be repaired, but a leader can send a snapshot of the whole store. */
        integrity_found_corruption(s, key, r->text, sizeof r->text);
        node_unlock(n, &s);
        return SERVICE_QUARANTINED;
    }
    snprintf(r->text, sizeof r->text, "the store cannot be read: %s", err_text(err));
    return SERVICE_FAILED;
}

struct kv_read_txn *service_open_store(struct node *n, struct service_result *r)
{
    struct kv_read_txn *t = NULL;
    struct shared *s = node_lock(n);

    r->code = availability_for(s, USE_LOCAL_READ);
    node_unlock_unchanged(n, &s);
    if (r->code != SERVICE_OK) {
        service_explain(n, r);
        return NULL;
    }
    r->code = service_of_store(n, kv_read_txn_open(n->kv, &t), view_of(NULL, 0), r);
    return t;
}

/* ---- transactions that only read ---- */

static void end_read(struct long_read *l, enum err err, struct service_result *r)
{
    (void)long_read_check(l, err, view_of(NULL, 0), r);
    long_read_close(l);
}

/* Sets the revisions of *need. Returns false if the steps read both the current state and a
 * specified revision. */
static bool note_revisions(struct view steps, struct read_need *need)
{
    raft_index oldest = UINT64_MAX, newest = 0;
    struct txn_step step;

    while (txn_take(&steps, &step)) {
        const raft_index revision = step.kind == TXN_READ ? step.store_revision : 0;

        if (step.kind == TXN_SKIP)
            continue;
        oldest = MIN(oldest, revision);
        newest = MAX(newest, revision);
    }
    if (newest == 0)
        return true;
    if (oldest == 0)
        return false;
    need->oldest = oldest;
    need->newest = newest;
    return true;
}

/* Returns the number of spans, or 0 if no overlay can serve the steps. */
static size_t list_spans(struct view steps, struct key_span spans[SERVICE_OVERLAY_SPANS_MAX])
{
    struct txn_step step;
    size_t count = 0;

    while (txn_take(&steps, &step)) {
        if (step.kind == TXN_SKIP)
            continue;
        if (step.is_lease)
            return 0;
        if (count == SERVICE_OVERLAY_SPANS_MAX)
            return 0;
        spans[count++] = (struct key_span){step.key, step.end};
    }
    return count;
}

static enum err run_steps(const struct long_read *l, struct view steps, struct bytes *output,
                          struct command_result *result)
{
    if (l->overlay != NULL)
        return kv_overlay_run(l->overlay, l->txn, steps, l->budget, output, result);
    return kv_read_txn_run(l->txn, steps, l->budget, output, result);
}

void service_read_txn(struct node *n, uint64_t index, struct view steps, struct budget *budget, struct bytes *output,
                      struct service_result *r)
{
    struct key_span spans[SERVICE_OVERLAY_SPANS_MAX];
    struct read_need need = {.index = index, .spans = spans};
    struct long_read l;

    if (note_revisions(steps, &need))
        need.span_count = list_spans(steps, spans);
    if (long_read_open(&l, n, need, budget, r))
        end_read(&l, run_steps(&l, steps, output, &r->applied), r);
}

void service_read_leased(struct node *n, uint64_t index, uint64_t lease, struct budget *budget, struct bytes *output,
                         struct service_result *r)
{
    struct long_read l;

    if (long_read_open(&l, n, (struct read_need){.index = index}, budget, r))
        end_read(&l, kv_read_txn_leased(l.txn, lease, budget, output, &r->applied), r);
}

static enum err walk_leased(struct kv_read_txn *t, const struct service_lease_walk *walk, struct budget *budget)
{
    struct leased_key found;
    enum err err = kv_read_txn_seek_leased(t, (struct leased_key){.lease = walk->lease}, &found);

    while (err == 0 && found.lease == walk->lease) {
        struct view skip_to = found.key;

        if (!budget_spend(budget, KV_FIND_WORK))
            return ERR_TIMEOUT;
        if (!walk->visit(walk->context, found.key, &skip_to))
            return 0;
        skip_to.size = MIN(skip_to.size, RECORD_KEY_MAX);
        if (view_compare(skip_to, found.key) > 0)
            err = kv_read_txn_seek_leased(t, (struct leased_key){walk->lease, skip_to}, &found);
        else
            err = kv_read_txn_next_leased(t, &found);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

void service_walk_leased(struct node *n, uint64_t index, const struct service_lease_walk *walk, struct budget *budget,
                         struct service_result *r)
{
    struct long_read l;

    if (long_read_open(&l, n, (struct read_need){.index = index}, budget, r))
        end_read(&l, walk_leased(l.txn, walk, budget), r);
}

void service_read_hash(struct node *n, uint64_t index, struct budget *budget, uint64_t *hash, struct service_result *r)
{
    struct long_read l;

    if (long_read_open(&l, n, (struct read_need){.index = index}, budget, r))
        *hash = kv_read_txn_records_hash(l.txn);
    long_read_close(&l);
}

static enum err hash_keys(struct kv_read_txn *t, struct budget *budget, struct service_keys_hash *keys)
{
    const raft_index revision = keys->revision != 0 ? keys->revision : kv_read_txn_store_revision(t);
    struct kv_range *range = NULL;
    struct record record;
    uint64_t sum = 0;
    enum err err = 0;

    if (!metadata_can_show(kv_read_txn_metadata(t), revision))
        return ERR_NOT_FOUND;
    err = kv_range_open(t, budget, &(struct kv_range_query){.keys = KEY_SPAN_ALL, .revision = revision}, &range);
    if (err != 0)
        return err;
    while ((err = kv_range_next(range, &record)) == 0) {
        record.started_ms = 0; /* a renewal changes it within a revision */
        sum += content_record_hash(&record);
    }
    kv_range_close(range);
    if (err != ERR_NOT_FOUND)
        return err;
    keys->hash = sum;
    return 0;
}

void service_read_keys_hash(struct node *n, uint64_t index, struct budget *budget, struct service_keys_hash *keys,
                            struct service_result *r)
{
    struct long_read l;

    if (long_read_open(&l, n, (struct read_need){.index = index}, budget, r))
        end_read(&l, hash_keys(l.txn, budget, keys), r);
}

bool service_mask_hash(struct node *n, struct content_hash *hash)
{
    struct shared *s = node_lock(n);
    const struct hash_key key = s->store.metadata.hash_key;

    node_unlock_unchanged(n, &s);
    hash->value = hash_key_is_set(key) ? content_hmac(key, *hash) : 0;
    return hash_key_is_set(key);
}

enum service_code service_time_left(struct node *n, const struct record *found, uint64_t *ms)
{
    struct shared *s = node_lock(n);
    enum service_code code = service_may_propose(s, USE_PROPOSAL);

    if (code == SERVICE_OK)
        *ms = countdowns_left_ms(s, clock_now_ms(), found);
    node_unlock(n, &s);
    return code;
}

/* ---- changes ---- */

static struct changes *read_changes(void *node, raft_index index, raft_index *last)
{
    struct shared *s = node_lock(node);
    struct changes *changes = change_lists_after(s, index);

    *last = s->change_lists.last;
    node_unlock_unchanged(node, &s);
    return changes;
}

/* The log store has its newest entries in memory. */
static struct entry *read_entry(void *node, raft_index index)
{
    struct entry *e = NULL;
    unsigned count = 0;

    return log_store_read(((struct node *)node)->log, index, index, UINT64_MAX, 1, &e, &count) == 0 ? e : NULL;
}

static struct feed_reach read_reach(void *node)
{
    struct shared *s = node_lock(node);
    const struct feed_reach reach = change_lists_reach(s);

    node_unlock_unchanged(node, &s);
    return reach;
}

struct feed_source service_feed(struct node *n)
{
    return (struct feed_source){n, read_changes, read_entry, read_reach};
}

bool service_read_catch_up(struct node *n, const atomic_bool *is_cancelled, struct catch_up_batch *e)
{
    struct budget budget = budget_unlimited();
    struct service_result result = {.code = SERVICE_OK};
    struct long_read l;

    budget.is_cancelled = is_cancelled;
    if (long_read_open(&l, n, (struct read_need){.index = e->needed}, &budget, &result))
        end_read(&l, kv_catch_up_read(l.txn, &budget, e), &result);
    return result.code == SERVICE_OK;
}

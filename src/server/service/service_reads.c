/* service_reads.c -- reads that are no calls and no scans: steps, the hash, a key's time left, the
 * changes for watches; and what an error of the store means for each read. */
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/err.h"
#include "server/service/service_private.h"
#include "store/kv/kv_catch_up.h"
#include "store/kv/kv_history.h"
#include "store/kv/kv_store.h"
#include "store/log/log_store.h"
#include "wire/content.h"
#include "wire/txn.h"

enum service_code service_of_store(struct node *n, int err, struct view key, struct service_result *r)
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
        integrity_found_damage(s, key, r->text, sizeof r->text);
        node_unlock(n, &s);
        return SERVICE_QUARANTINED;
    }
    snprintf(r->text, sizeof r->text, "the store cannot be read: %s", err_text(err));
    return SERVICE_FAILED;
}

/* ---- transactions that only read ---- */

#define CANCEL_LOOK_MS 100 /* between two looks whether a read that waits has been cancelled */

int service_open_after(struct node *n, raft_index index, const struct budget *budget, struct kv_read_txn **out)
{
    const raft_time until = MIN(budget->asked_ms + SERVICE_DEADLINE_MS, budget->until_ms);

    while (!node_await_published(n, index, MIN(until, clock_now_ms() + CANCEL_LOOK_MS))) {
        if (clock_now_ms() >= until || budget_has_ended(budget))
            return ERR_TIMEOUT;
    }
    return kv_read_txn_open(n->kv, out);
}

/* False: a step compares or reads the present, or none reads anything. */
static bool reads_only_past(struct view steps, struct service_revisions *out)
{
    struct txn_step step;

    *out = (struct service_revisions){.oldest = UINT64_MAX, .newest = 0};
    while (txn_take(&steps, &step)) {
        if (step.kind == TXN_SKIP)
            continue;
        if (step.kind != TXN_READ || step.store_revision == 0)
            return false;
        out->oldest = MIN(out->oldest, step.store_revision);
        out->newest = MAX(out->newest, step.store_revision);
    }
    return out->newest != 0;
}

bool service_keeps_revision(struct node *n, raft_index revision)
{
    struct shared *s = node_lock(n);
    const bool is_kept = metadata_can_read(&s->store.metadata, revision);

    node_unlock_unchanged(n, &s);
    return is_kept;
}

/* The past does not change, so a client that pages through a list causes no commits. But the
 * published store may not know of the latest compaction. */
static bool has_past(struct node *n, const struct kv_read_txn *t, const struct service_revisions *past)
{
    const struct metadata *metadata = kv_read_txn_metadata(t);

    return metadata->store_revision >= past->newest && service_keeps_revision(n, past->oldest);
}

int service_open_published(struct node *n, raft_index index, const struct service_revisions *past,
                           struct kv_read_txn **out)
{
    struct kv_read_txn *t = NULL;
    const int err = kv_read_txn_open(n->kv, &t);

    if (err != 0)
        return err;
    if (kv_read_txn_applied(t) >= index || (past != NULL && has_past(n, t, past))) {
        *out = t;
        return 0;
    }
    kv_read_txn_close(t);
    return ERR_NOT_FOUND;
}

static int open_for_steps(struct node *n, raft_index index, struct view steps, const struct budget *budget,
                          struct kv_read_txn **out)
{
    struct service_revisions past;
    const int err = service_open_published(n, index, reads_only_past(steps, &past) ? &past : NULL, out);

    return err == ERR_NOT_FOUND ? service_open_after(n, index, budget, out) : err;
}

void service_note_read(struct node *n, const struct kv_read_txn *t, int err, struct service_result *r)
{
    if (t != NULL) {
        r->store_revision = kv_read_txn_store_revision(t);
        r->floor = kv_read_txn_metadata(t)->floor;
    }
    if (err == ERR_TIMEOUT)
        r->code = SERVICE_UNKNOWN;
    else
        r->code = service_of_store(n, err, view_of(NULL, 0), r);
}

static void end_read(struct node *n, struct kv_read_txn *t, int err, struct service_result *r)
{
    service_note_read(n, t, err, r);
    kv_read_txn_close(t);
}

void service_read_steps(struct node *n, uint64_t index, struct view steps, struct budget *budget, struct bytes *output,
                        struct service_result *r)
{
    struct kv_read_txn *t = NULL;
    int err = open_for_steps(n, index, steps, budget, &t);

    if (err == 0)
        err = kv_read_txn_run(t, steps, budget, output, &r->applied);
    end_read(n, t, err, r);
}

void service_read_leased(struct node *n, uint64_t index, uint64_t lease, struct budget *budget, struct bytes *output,
                         struct service_result *r)
{
    struct kv_read_txn *t = NULL;
    int err = service_open_after(n, index, budget, &t);

    if (err == 0)
        err = kv_read_txn_leased(t, lease, budget, output, &r->applied);
    end_read(n, t, err, r);
}

void service_read_hash(struct node *n, uint64_t index, const struct budget *budget, uint64_t *hash,
                       struct service_result *r)
{
    struct kv_read_txn *t = NULL;
    int err = service_open_after(n, index, budget, &t);

    if (err == 0)
        *hash = kv_read_txn_records_hash(t);
    end_read(n, t, err, r);
}

static int hash_keys_at(struct kv_read_txn *t, struct budget *budget, raft_index revision, uint64_t *out)
{
    struct kv_past *past = kv_past_open(t, budget, revision, KEY_SPAN_ALL);
    struct record record;
    uint64_t sum = 0;
    int err = 0;

    while ((err = kv_past_next(past, &record)) == 0) {
        record.started_ms = 0; /* a renewal changes it within a revision */
        sum += content_record_hash(&record);
    }
    kv_past_close(past);
    if (err != ERR_NOT_FOUND)
        return err;
    *out = sum;
    return 0;
}

static int hash_keys(struct kv_read_txn *t, struct budget *budget, struct service_keys_hash *keys)
{
    const struct metadata *metadata = kv_read_txn_metadata(t);
    const raft_index revision = keys->revision != 0 ? keys->revision : metadata->store_revision;

    if (revision > metadata->store_revision || !metadata_can_read(metadata, revision))
        return ERR_NOT_FOUND;
    return hash_keys_at(t, budget, revision, &keys->hash);
}

void service_read_keys_hash(struct node *n, uint64_t index, struct budget *budget, struct service_keys_hash *keys,
                            struct service_result *r)
{
    struct kv_read_txn *t = NULL;
    int err = service_open_after(n, index, budget, &t);

    if (err == 0)
        err = hash_keys(t, budget, keys);
    end_read(n, t, err, r);
}

bool service_hide_hash(struct node *n, struct content_hash *hash)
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
    enum service_code code = service_leads(s);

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

static bool is_quarantined(struct node *n)
{
    struct shared *s = node_lock(n);
    const bool quarantined = integrity_is_quarantined(s);

    node_unlock_unchanged(n, &s);
    return quarantined;
}

bool service_read_catch_up(struct node *n, const atomic_bool *is_cancelled, struct catch_up_batch *e)
{
    struct budget budget = budget_unlimited();
    struct service_result result = {.code = SERVICE_OK};
    struct kv_read_txn *t = NULL;
    int err = 0;

    if (is_quarantined(n))
        return false;
    budget.is_cancelled = is_cancelled;
    err = service_open_after(n, e->needed, &budget, &t);
    if (err == 0)
        err = kv_catch_up_read(t, &budget, e);
    end_read(n, t, err, &result);
    /* The only voter of a cluster goes on with a damaged store. */
    e->is_damaged = err == ERR_CORRUPT && !is_quarantined(n);
    return err == 0 || e->is_damaged;
}

bool service_follows(struct node *n)
{
    struct shared *s = node_lock(n);
    bool follows = raft_leader(s->raft) != 0 && !integrity_is_quarantined(s) && s->space.retry_apply_at == 0 &&
                   !stall_is_noticed(s);

    node_unlock(n, &s);
    return follows;
}

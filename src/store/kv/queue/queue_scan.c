#include "store/kv/queue/queue_scan.h"

#include <stdlib.h>

#include "base/check.h"
#include "store/kv/kv_private.h"
#include "store/kv/limits.h"

#define CACHE_LINE  64u
#define MEMORY_PAGE 4096u

/* A key's current value is `stored`, is probably `candidate`, or is unknown after an error. */
enum key_state { KEY_IN_TABLE, KEY_HAS_CANDIDATE, KEY_UNRESOLVED };

struct batch_key {
    MDB_val stored; /* its value in the table, whose address identifies the key */
    uint32_t hash;
    struct queue_search search;
    enum key_state state;
    struct queue_location candidate;
};

struct queue_batch {
    struct key_cursor ahead; /* at the key after the batch, if `has_more` */
    bool has_more;
    unsigned next, count;
    struct batch_key keys[KV_SCAN_BATCH_KEYS];
};

/* ---- reading ahead. Errors are left for the scan to find when it reaches the key ---- */

static void prefetch_page(const uint8_t *page)
{
    for (size_t at = 0; at < MEMORY_PAGE; at += CACHE_LINE)
        __builtin_prefetch(page + at);
}

static void collect_keys(struct queue_batch *b, const struct queue_index *index, const struct key_cursor *from)
{
    struct key_cursor *ahead = &b->ahead;
    const uint8_t *last_leaf = NULL;

    if (!b->has_more || ahead->value.mv_data != from->value.mv_data)
        b->has_more = key_cursor_seek(ahead, from->key) == 0;
    b->next = 0;
    for (b->count = 0; b->has_more && b->count < KV_SCAN_BATCH_KEYS; b->count++) {
        const uint8_t *leaf = ahead->key.data - (uintptr_t)ahead->key.data % MEMORY_PAGE;

        if (leaf != last_leaf)
            prefetch_page(leaf);
        last_leaf = leaf;
        b->keys[b->count].stored = ahead->value;
        b->keys[b->count].hash = queue_index_hash(index, ahead->key);
        b->has_more = key_cursor_next(ahead) == 0;
    }
}

static enum key_state find_candidate(struct queue *q, struct batch_key *k)
{
    uint64_t base_hash = 0, position = 0;

    if (k->search.next == 0)
        return KEY_IN_TABLE;
    if (!env_holds(q->reader, k->stored.mv_data, k->stored.mv_size) || !kv_record_stored_hash(&k->stored, &base_hash))
        return KEY_UNRESOLVED;
    if (!queue_search_next_with_base(&k->search, q->extent, base_hash, &position))
        return KEY_IN_TABLE;
    return queue_locate(q, position, &k->candidate) == 0 ? KEY_HAS_CANDIDATE : KEY_UNRESOLVED;
}

static void find_candidates(struct queue_batch *b, struct queue *q)
{
    struct batch_key *const end = b->keys + b->count;
    const uint8_t *records[KV_SCAN_BATCH_KEYS];
    unsigned count = 0;

    for (const struct batch_key *k = b->keys; k < end; k++) {
        __builtin_prefetch(k->stored.mv_data);
        queue_index_prefetch(q->index, k->hash);
    }
    for (struct batch_key *k = b->keys; k < end; k++)
        k->search = queue_index_search(q->index, k->hash);
    for (const struct batch_key *k = b->keys; k < end; k++)
        queue_search_prefetch(&k->search);
    for (struct batch_key *k = b->keys; k < end; k++) {
        k->state = find_candidate(q, k);
        if (k->state == KEY_HAS_CANDIDATE)
            records[count++] = k->candidate.rest.data;
    }
    /* Begin with the first cache line of every record, so that the TLB misses overlap too. */
    for (size_t at = 0; at < KV_SCAN_PREFETCH_BYTES; at += CACHE_LINE)
        for (unsigned i = 0; i < count; i++)
            __builtin_prefetch(records[i] + at);
}

static void read_ahead(struct queue_scan *scan, struct queue *q, const struct key_cursor *from)
{
    if (scan->batch == NULL) {
        scan->batch = xcalloc(1, sizeof *scan->batch);
        scan->batch->ahead.table = from->table;
    }
    collect_keys(scan->batch, q->index, from);
    find_candidates(scan->batch, q);
}

/* ---- the scan ---- */

static bool is_next(const struct queue_batch *b, const struct key_cursor *at)
{
    return b != NULL && b->next < b->count && b->keys[b->next].stored.mv_data == at->value.mv_data;
}

/* Returns NULL if the key is not in a batch. */
static const struct batch_key *take_key(struct queue_scan *scan, struct queue *q, const struct key_cursor *at)
{
    if (scan->length < KV_SCAN_KEYS_MIN)
        scan->length++;
    else if (!is_next(scan->batch, at))
        read_ahead(scan, q, at);
    return is_next(scan->batch, at) ? &scan->batch->keys[scan->batch->next++] : NULL;
}

int queue_scan_resolve(struct queue_scan *scan, struct queue *q, const struct key_cursor *at, MDB_val *value)
{
    const struct batch_key *k = NULL;

    *value = at->value;
    if (q->index == NULL)
        return 0;
    CHECK(q->reader != NULL);
    k = take_key(scan, q, at);
    if (k == NULL || k->state == KEY_UNRESOLVED)
        return queue_resolve(q, at->key, value);
    return k->state == KEY_HAS_CANDIDATE ? queue_resolve_at(q, k->candidate, at->key, value) : 0;
}

void queue_scan_restart(struct queue_scan *scan)
{
    scan->length = 0;
}

void queue_scan_close(struct queue_scan *scan)
{
    if (scan->batch != NULL)
        key_cursor_close(&scan->batch->ahead);
    free(scan->batch);
    *scan = (struct queue_scan){.batch = NULL};
}

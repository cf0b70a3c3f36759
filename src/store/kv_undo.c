/* kv_undo.c -- an undo is a small entry, from which each member works out the changes by its own
 * history. As a transaction does, it takes two passes over its keys: the first makes the plan, and
 * only if that can be carried out whole, the second changes them. The leader's check before the
 * proposal, and a dry run, are the first pass alone. */
#include "store/kv_undo.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/err.h"
#include "base/mutants.h"
#include "store/kv_history.h"
#include "store/kv_past.h"
#include "wire/txn.h"

/* What a record may take in the store. Pages that are filled in the middle stay half empty, and a
 * long value takes whole pages. Entries name bounds in these bytes, so they belong to the format. */
#define RECORD_BYTES     32u
#define LONG_VALUE_BYTES 2000u
#define PAGE_BYTES       4096u

struct undoing {
    const struct kv_tables *tables;
    const struct undo *undo;
    struct kv_applying *applying; /* NULL: this is the first pass */
    undo_visitor *visit;
    void *context;
    struct undo_plan plan;

    /* A key that is absent has no revision, so only the rows tell whether it was changed after some
     * revision. These are the sorted hashes, as uint64_t, of the keys that were deleted after it. */
    struct bytes deleted_later;
    bool knows_deleted_later;
};

/* ---- whether a key has changed ---- */

/* No key may have changed after this revision; 0: any may. */
static raft_index unchanged_since(const struct undo *undo)
{
    return undo->scope == UNDO_REVISION ? undo->revision : undo->seen;
}

static int compare_hashes(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static uint64_t hash_of(struct view key)
{
    return checksum(key.data, key.size, 0);
}

static int list_later_deletions(struct undoing *u)
{
    struct history_place next = {unchanged_since(u->undo) + 1, 0};
    struct bytes *hashes = &u->deleted_later;
    int err = 0;

    while (err == 0) {
        struct history_row row;

        err = kv_rows_take(&u->tables->rows, &next, &row);
        if (err == 0 && row.kind != KEY_SET && view_starts_with(row.key, u->undo->prefix))
            bytes_append(hashes, &(uint64_t){hash_of(row.key)}, sizeof(uint64_t));
    }
    if (hashes->size > 0)
        qsort(hashes->data, hashes->size / sizeof(uint64_t), sizeof(uint64_t), compare_hashes);
    u->knows_deleted_later = true;
    return err == ERR_NOT_FOUND ? 0 : err;
}

static int has_changed(struct undoing *u, struct view key, const struct record *now, bool *out)
{
    const struct bytes *hashes = &u->deleted_later;
    const uint64_t hash = hash_of(key);
    int err = 0;

    *out = false;
    if (unchanged_since(u->undo) == 0 || BROKEN(UNDO_OVER_CHANGES))
        return 0;
    if (record_exists(now)) {
        *out = now->revision > unchanged_since(u->undo);
        return 0;
    }
    if (!u->knows_deleted_later)
        err = list_later_deletions(u);
    if (hashes->size > 0)
        *out = bsearch(&hash, hashes->data, hashes->size / sizeof hash, sizeof hash, compare_hashes) != NULL;
    return err;
}

/* ---- one key ---- */

static bool expires(const struct record *r)
{
    return (r->lease != 0 || r->ttl_ms != 0) && !BROKEN(UNDO_REVIVES_LOCKS);
}

static bool is_as_then(const struct record *then, const struct record *now)
{
    return record_exists(then) == record_exists(now) && view_equal(then->value, now->value);
}

static uint64_t bytes_of(const struct record *r)
{
    if (r->value.size > LONG_VALUE_BYTES)
        return 2 * (RECORD_BYTES + r->key.size) + r->value.size + PAGE_BYTES;
    return 2 * (RECORD_BYTES + r->key.size + r->value.size);
}

static void note(struct undoing *u, enum undo_action action, struct view key, uint64_t *count)
{
    (*count)++;
    if (u->visit != NULL)
        u->visit(u->context, action, key);
}

static int plan_key(struct undoing *u, struct view key, const struct record *then, const struct record *now)
{
    bool changed = false;
    int err = has_changed(u, key, now, &changed);

    if (err != 0)
        return err;
    if (changed) {
        note(u, UNDO_CHANGED, key, &u->plan.changed);
    } else if (is_as_then(then, now)) {
        return 0;
    } else if (record_exists(then)) {
        u->plan.bytes += bytes_of(then);
        note(u, UNDO_RESTORE, key, &u->plan.restored);
    } else {
        note(u, UNDO_DELETE, key, &u->plan.deleted);
    }
    return 0;
}

static int undo_key(struct undoing *u, struct view key, const struct record *then)
{
    struct record now;
    int err = u->tables->find(u->tables->context, key, KV_FIND_VERIFIED, &now);

    if (err == ERR_NOT_FOUND)
        now = (struct record){.revision = 0};
    else if (err != 0)
        return err;
    if (expires(then) || expires(&now)) {
        note(u, UNDO_SKIP, key, &u->plan.skipped);
        return 0;
    }
    if (u->applying == NULL)
        return plan_key(u, key, then, &now);
    if (is_as_then(then, &now))
        return 0;
    if (!record_exists(then))
        return kv_applying_erase(u->applying, key, &now);
    return kv_applying_set(u->applying, &now, (struct record){.key = key, .value = then->value});
}

/* ---- all keys ---- */

static int undo_revision(struct undoing *u)
{
    const struct kv_rows *rows = &u->tables->rows;
    struct history_place next = {u->undo->revision, 0};
    struct bytes key = {.limit = BYTES_NO_LIMIT}, buffer = {.limit = BYTES_NO_LIMIT};
    int err = 0;

    while (err == 0) {
        struct history_row row;
        struct record then;

        err = kv_rows_take(rows, &next, &row);
        if (err != 0 || row.place.revision != u->undo->revision)
            break;
        bytes_reset(&key); /* undo_key finds and appends other rows */
        bytes_append(&key, row.key.data, row.key.size);
        err = kv_rows_old(rows, bytes_view(&key), row.old, &buffer, &then);
        if (err == 0)
            err = undo_key(u, bytes_view(&key), &then);
    }
    bytes_clear(&key);
    bytes_clear(&buffer);
    return err == ERR_NOT_FOUND ? 0 : err;
}

static int undo_prefix(struct undoing *u)
{
    uint8_t end[COMMAND_KEY_MAX];
    const struct key_span keys = {u->undo->prefix, txn_prefix_end(u->undo->prefix, end)};
    struct kv_past *past = kv_past_new(u->tables, u->undo->revision, keys);
    int err = 0;

    while (err == 0) {
        struct record then;
        struct view key;

        err = kv_past_next_changed(past, &key, &then);
        if (err == 0)
            err = undo_key(u, key, &then);
    }
    kv_past_close(past);
    return err == ERR_NOT_FOUND ? 0 : err;
}

static int run_pass(struct undoing *u)
{
    int err = 0;

    bytes_init(&u->deleted_later, BYTES_NO_LIMIT);
    err = u->undo->scope == UNDO_REVISION ? undo_revision(u) : undo_prefix(u);
    bytes_clear(&u->deleted_later);
    return err;
}

static bool is_in_future(const struct marks *m, const struct undo *undo)
{
    return undo->revision > m->store_revision || undo->seen > m->store_revision;
}

static bool is_below_floor(const struct marks *m, const struct undo *undo)
{
    if (BROKEN(UNDO_BELOW_FLOOR))
        return false;
    if (undo->scope == UNDO_REVISION)
        return undo->revision < m->first;
    return !marks_can_read(m, undo->revision) || (undo->seen != 0 && !marks_can_follow(m, undo->seen));
}

int kv_undo_apply(struct kv_applying *a, const struct undo *undo)
{
    struct undoing first = {.tables = a->tables, .undo = undo};
    int err = 0;

    CHECK(a->result->outcome == COMMAND_DONE);
    if (is_in_future(a->marks, undo))
        return kv_applying_lacks(a, COMMAND_FUTURE_REVISION);
    if (is_below_floor(a->marks, undo))
        return kv_applying_lacks(a, COMMAND_PAST_REVISION);
    err = run_pass(&first);
    if (err != 0)
        return err;
    if (first.plan.changed > 0) {
        a->result->outcome = COMMAND_FAILED_CONDITION;
        return 0;
    }
    if (first.plan.bytes > undo->bytes_max && !BROKEN(UNDO_UNBOUNDED))
        return kv_applying_lacks(a, COMMAND_NO_ROOM);
    a->result->restored = first.plan.restored;
    a->result->skipped = first.plan.skipped;
    return run_pass(&(struct undoing){.tables = a->tables, .undo = undo, .applying = a});
}

int kv_history_plan_undo(struct kv_read_txn *t, struct budget *budget, const struct undo *undo, undo_visitor *visit,
                         void *context, struct undo_plan *out)
{
    struct undoing u = {.tables = kv_read_txn_tables(t, budget), .undo = undo, .visit = visit, .context = context};
    int err = 0;

    CHECK(marks_have_history(kv_read_txn_marks(t)));
    if (is_in_future(kv_read_txn_marks(t), undo))
        return ERR_INVALID;
    if (is_below_floor(kv_read_txn_marks(t), undo))
        return ERR_NOT_FOUND;
    err = run_pass(&u);
    if (err == 0)
        *out = u.plan;
    return err;
}

/* kv_undo.c -- an undo is a small entry, from which each member works out the changes by its own
 * history. As a transaction does, it takes two passes over its keys: the first makes the plan, and
 * only if that can be carried out whole, the second changes them. The leader's check before the
 * proposal, and a dry run, are the first pass alone. */
#include "store/kv/kv_undo.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/err.h"
#include "base/mutants.h"
#include "base/options.h"
#include "store/kv/kv_history.h"
#include "store/kv/limits.h"

/* The space that a record may take. Pages that are filled in the middle stay half empty, and a long
 * value takes whole pages. Entries name bounds in these bytes, so they belong to the format. */
#define RECORD_BYTES     32u
#define LONG_VALUE_BYTES 2000u
#define PAGE_BYTES       4096u

/* The keys of those rows after a revision that meet a condition. They may be too many for memory.
 * So the set has answers only for the keys of a window of the undo's rows, and one walk fills it
 * for each window. Most undos never ask it. */
struct key_set {
    raft_index after;
    bool (*belongs)(const struct undo *, const struct history_row *);
    struct history_place window_end;
    struct bytes hashes;    /* uint64_t, sorted: of the keys in the window */
    struct bytes is_in_set; /* bool, for each of them */
};

struct undoing {
    const struct kv_tables *tables;
    const struct undo *undo;
    raft_index store_revision;    /* before the undo */
    struct kv_applying *applying; /* NULL: this is the first pass */
    undo_visitor *visit;
    void *context;
    struct undo_plan plan;
    uint64_t value_bytes; /* of the records that the plan restores */

    struct key_set deleted_later, existed_then;
    struct history_place place; /* of the row in hand */
    struct bytes key, buffer;   /* its key, and its old record */
};

/* ---- rows ---- */

/* No key may have changed after this revision; 0: any may. */
static raft_index unchanged_since(const struct undo *undo)
{
    return undo->scope == UNDO_REVISION ? undo->revision : undo->seen;
}

static bool is_later_deletion(const struct undo *undo, const struct history_row *row)
{
    return row->kind != KEY_SET && row->place.revision > unchanged_since(undo);
}

/* For a row after undo->revision: whether it has replaced the record that its key had then. */
static bool has_record_of_then(const struct undo *undo, const struct history_row *row)
{
    return row->old.revision != 0 && row->old.revision <= undo->revision;
}

/* The next row of the prefix, up to the revision `last`. */
static int take_row(const struct undoing *u, struct history_place *next, raft_index last, struct history_row *row)
{
    for (;;) {
        int err = kv_rows_take(&u->tables->rows, next, row);

        if (err != 0)
            return err;
        if (row->place.revision > last)
            return ERR_NOT_FOUND;
        if (view_starts_with(row->key, u->undo->prefix))
            return 0;
    }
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

/* The last revision whose rows are undone. */
static raft_index last_revision(const struct undoing *u)
{
    return u->undo->scope == UNDO_REVISION ? u->undo->revision : u->store_revision;
}

/* ---- sets of keys ---- */

/* NULL: the key is not in the window. */
static uint8_t *answer_for(const struct key_set *set, struct view key)
{
    const uint64_t hash = hash_of(key);
    const uint8_t *found = NULL;

    if (set->is_in_set.size == 0)
        return NULL;
    found = bsearch(&hash, set->hashes.data, set->is_in_set.size, sizeof hash, compare_hashes);
    return found != NULL ? set->is_in_set.data + (size_t)(found - set->hashes.data) / sizeof hash : NULL;
}

/* The window begins with the row in hand. */
static int open_window(const struct undoing *u, struct key_set *set)
{
    int err = 0;

    bytes_reset(&set->hashes);
    bytes_reset(&set->is_in_set);
    set->window_end = u->place;
    while (err == 0 && set->is_in_set.size < KV_UNDO_WINDOW_ROWS) {
        struct history_row row;

        err = take_row(u, &set->window_end, last_revision(u), &row);
        if (err == 0) {
            const uint64_t hash = hash_of(row.key);

            bytes_append(&set->hashes, &hash, sizeof hash);
            bytes_append_char(&set->is_in_set, false);
        }
    }
    if (set->is_in_set.size > 0)
        qsort(set->hashes.data, set->is_in_set.size, sizeof(uint64_t), compare_hashes);
    return err == ERR_NOT_FOUND ? 0 : err;
}

static int take_row_of_set(const struct undoing *u, const struct key_set *set, struct history_place *next,
                           struct history_row *row)
{
    for (;;) {
        const int err = take_row(u, next, u->store_revision, row);

        if (err != 0 || set->belongs(u->undo, row))
            return err;
    }
}

static int fill_set(const struct undoing *u, struct key_set *set)
{
    struct history_place next = {set->after + 1, 0};
    struct history_row row;
    int err = take_row_of_set(u, set, &next, &row);

    if (err == ERR_NOT_FOUND) { /* the set is empty, and needs no windows */
        set->window_end = (struct history_place){u->store_revision + 1, 0};
        return 0;
    }
    if (err != 0)
        return err;
    next = row.place;
    err = open_window(u, set);
    while (err == 0) {
        uint8_t *answer = NULL;

        err = take_row_of_set(u, set, &next, &row);
        if (err == 0)
            answer = answer_for(set, row.key);
        if (answer != NULL)
            *answer = true;
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* For the key of the row in hand. */
static int set_has(const struct undoing *u, struct key_set *set, struct view key, bool *out)
{
    const int err = history_place_compare(u->place, set->window_end) < 0 ? 0 : fill_set(u, set);
    const uint8_t *answer = answer_for(set, key);

    *out = answer != NULL && *answer;
    return err;
}

/* A key that is absent has no revision, so only the rows tell whether it has changed. */
static int has_changed(struct undoing *u, struct view key, const struct record *now, bool *out)
{
    *out = false;
    if (unchanged_since(u->undo) == 0 || BROKEN(UNDO_OVER_CHANGES))
        return 0;
    if (record_exists(now)) {
        *out = now->revision > unchanged_since(u->undo);
        return 0;
    }
    return set_has(u, &u->deleted_later, key, out);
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
        u->value_bytes += then->value.size;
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

/* The row's key is copied, since other rows are found and appended meanwhile. */
static struct view hold_key(struct undoing *u, const struct history_row *row)
{
    u->place = row->place;
    bytes_reset(&u->key);
    bytes_append(&u->key, row->key.data, row->key.size);
    return bytes_view(&u->key);
}

/* Makes the key as it was before this row. */
static int undo_row(struct undoing *u, const struct history_row *row)
{
    const struct view key = hold_key(u, row);
    struct record then;
    int err = kv_rows_old(&u->tables->rows, key, row->old, &u->buffer, &then);

    return err == 0 ? undo_key(u, key, &then) : err;
}

/* Deletes a key that did not exist then. It may have been created and deleted many times since, so
 * only the row that has created its live record counts. */
static int undo_creation(struct undoing *u, const struct history_row *row)
{
    const struct view key = hold_key(u, row);
    struct record now;
    bool existed = false;
    int err = u->tables->find(u->tables->context, key, KV_FIND_VERIFIED, &now);

    if (err != 0 || now.created != row->place.revision)
        return err == ERR_NOT_FOUND ? 0 : err;
    err = set_has(u, &u->existed_then, key, &existed);
    if (err != 0 || (existed && !BROKEN(UNDO_DELETES_RECREATED)))
        return err;
    return undo_key(u, key, &(struct record){.revision = 0});
}

/* It follows the rows, not the order of keys. So its work grows with the changes, however many keys
 * the prefix has, and nothing has to be sorted but hashes. */
static int undo_rows(struct undoing *u)
{
    const struct undo *undo = u->undo;
    const bool of_revision = undo->scope == UNDO_REVISION;
    struct history_place next = {of_revision ? undo->revision : undo->revision + 1, 0};
    int err = 0;

    while (err == 0) {
        struct history_row row;

        err = take_row(u, &next, last_revision(u), &row);
        if (err != 0)
            break;
        if (of_revision || has_record_of_then(undo, &row))
            err = undo_row(u, &row);
        else if (row.old.revision == 0)
            err = undo_creation(u, &row);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

static int run_pass(struct undoing *u)
{
    struct bytes *const buffers[] = {&u->deleted_later.hashes,
                                     &u->deleted_later.is_in_set,
                                     &u->existed_then.hashes,
                                     &u->existed_then.is_in_set,
                                     &u->key,
                                     &u->buffer};
    const size_t count = sizeof buffers / sizeof *buffers;
    int err = 0;

    u->deleted_later = (struct key_set){.after = unchanged_since(u->undo), .belongs = is_later_deletion};
    u->existed_then = (struct key_set){.after = u->undo->revision, .belongs = has_record_of_then};
    for (size_t i = 0; i < count; i++)
        bytes_init(buffers[i], BYTES_NO_LIMIT);
    err = undo_rows(u);
    for (size_t i = 0; i < count; i++)
        bytes_clear(buffers[i]);
    return err;
}

static bool is_in_future(const struct metadata *m, const struct undo *undo)
{
    return undo->revision > m->store_revision || undo->seen > m->store_revision;
}

static bool is_below_floor(const struct metadata *m, const struct undo *undo)
{
    if (BROKEN(UNDO_BELOW_FLOOR))
        return false;
    if (undo->scope == UNDO_REVISION)
        return undo->revision < m->first;
    return !metadata_can_read(m, undo->revision) || (undo->seen != 0 && !metadata_can_follow(m, undo->seen));
}

int kv_undo_apply(struct kv_applying *a, const struct undo *undo)
{
    struct undoing first = {.tables = a->tables, .undo = undo, .store_revision = a->metadata->store_revision};
    int err = 0;

    CHECK(a->result->outcome == COMMAND_DONE);
    if (is_in_future(a->metadata, undo))
        return kv_applying_lacks(a, COMMAND_FUTURE_REVISION);
    if (is_below_floor(a->metadata, undo))
        return kv_applying_lacks(a, COMMAND_PAST_REVISION);
    err = kv_rows_settle(&a->tables->rows);
    if (err == 0)
        err = run_pass(&first);
    if (err != 0)
        return err;
    if (first.plan.changed > 0) {
        a->result->outcome = COMMAND_FAILED_CONDITION;
        return 0;
    }
    if (first.plan.bytes > undo->bytes_max && !BROKEN(UNDO_UNBOUNDED))
        return kv_applying_lacks(a, COMMAND_NO_ROOM);
    /* The list of changes would be filled in vain. Its last value may pass the limit. */
    if (first.value_bytes > (uint64_t)CHANGES_BYTES_MAX + OPTIONS_VALUE_SIZE_MAX)
        a->changes->unlisted = a->index;
    a->result->restored = first.plan.restored;
    a->result->skipped = first.plan.skipped;
    return run_pass(
        &(struct undoing){.tables = a->tables, .undo = undo, .store_revision = first.store_revision, .applying = a});
}

int kv_history_plan_undo(struct kv_read_txn *t, struct budget *budget, const struct undo *undo, undo_visitor *visit,
                         void *context, struct undo_plan *out)
{
    struct undoing u = {.tables = kv_read_txn_tables(t, budget),
                        .undo = undo,
                        .store_revision = kv_read_txn_metadata(t)->store_revision,
                        .visit = visit,
                        .context = context};
    int err = 0;

    CHECK(metadata_has_history(kv_read_txn_metadata(t)));
    if (is_in_future(kv_read_txn_metadata(t), undo))
        return ERR_INVALID;
    if (is_below_floor(kv_read_txn_metadata(t), undo))
        return ERR_NOT_FOUND;
    err = run_pass(&u);
    if (err == 0)
        *out = u.plan;
    return err;
}

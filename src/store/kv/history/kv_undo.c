/* kv_undo.c -- an undo gives each key the old record of one of its rows.
 *
 * Finding these rows takes a walk over all later ones. The leader does that in a read transaction,
 * and the entry lists them. Rows never change, so the applier has to walk only over those that came
 * after the plan. A key that is not listed was then as it is to become, so it goes back to that
 * revision:
 *
 *     undo.revision              undo.planned          the entry
 *          |---x------xxx-----x-------|--------------------|
 *              the listed rows         all of these rows
 *
 * An entry of release 0.3.0 has no plan, and the applier walks all the way.
 *
 * As a transaction does, the applier takes two passes over the keys: only if the first finds that
 * all can be changed, the second changes them. */
#include "store/kv/history/kv_undo.h"

#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "base/mutants.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/history/kv_walk.h"
#include "wire/compression.h"

/* For the space that a record takes. Entries name bounds in these bytes, so they belong to the
 * format. */
#define RECORD_BYTES     32u   /* besides key and value, at most */
#define PACKED_BYTES     26u   /* the same at least */
#define LONG_VALUE_BYTES 2000u /* a longer one takes whole pages */
#define LONG_HEAD_BYTES  72u   /* in the first of them, at most */
#define PAGE_BYTES       4096u

/* Of keys and values in the store. */
struct sizes {
    uint64_t values;    /* that are restored, alone */
    uint64_t min, max;  /* of their records: in full pages, and in half empty ones */
    uint64_t freed;     /* at least, by the records that they replace, or that are deleted */
    uint64_t old_bound; /* `max`, as an entry without a plan counts it */
};

struct undoing {
    const struct kv_tables *tables;
    const struct undo *undo;
    struct metadata metadata;     /* before the undo */
    struct kv_applying *applying; /* NULL: this is a plan, or the first pass */
    enum undo_ttls ttls;
    undo_visitor *visit;
    void *context;
    struct row_runs_writer runs; /* of a plan; without `out` none are listed */

    struct history_filter filter;
    struct undo_plan plan;
    struct sizes sizes;

    /* The walk in hand. */
    struct kv_walk walk;
    raft_index to;                 /* it takes keys back to this revision */
    struct kv_lookup deleted;      /* marks keys that were deleted when they must not change */
    struct kv_lookup existed;      /* marks keys that were there at `to` */
    struct kv_lookup listed;       /* marks keys that the entry lists */
    struct kv_lookup last_turn;    /* note_turn */
    struct kv_lookup taken_over;   /* marks keys that another user has changed after the plan */
    struct kv_walk before_row;     /* the row in hand is its next one */
    struct history_position place; /* of that row */
    struct bytes key, then_buffer; /* its key, and its old record */
};

static bool is_of_one_user(const struct undo *undo)
{
    return undo->user.size > 0;
}

/* No key may have changed after this revision; 0: any may. */
static raft_index unchanged_since(const struct undo *undo)
{
    return undo->scope == UNDO_REVISION ? undo->revision : undo->seen;
}

/* ---- what other rows tell of a key ---- */

/* For a row after u->to: whether it has replaced the record that its key had then. */
static bool has_record_of_then(const struct undoing *u, const struct history_row *row)
{
    return row->old.revision != 0 && row->old.revision <= u->to;
}

/* An expiry is nobody's change: it follows from the set before it. */
static bool is_of_another_user(const struct kv_walk *w, const struct history_row *row)
{
    return !w->is_of_user && row->kind != KEY_EXPIRED;
}

static void note_deletion(const void *, const struct kv_walk *, const struct history_row *row, struct key_note *note)
{
    if (row->kind != KEY_SET)
        note->is_marked = true;
}

static void note_existence(const void *u, const struct kv_walk *, const struct history_row *row, struct key_note *note)
{
    if (has_record_of_then(u, row))
        note->is_marked = true;
}

static void note_any(const void *, const struct kv_walk *, const struct history_row *, struct key_note *note)
{
    note->is_marked = true;
}

static void note_other(const void *, const struct kv_walk *w, const struct history_row *row, struct key_note *note)
{
    if (is_of_another_user(w, row))
        note->is_marked = true;
}

/* A turn is a series of the user's changes of a key, with none of others between them. The note
 * gets the revision with which the last turn began, and a mark if another user came after it. */
static void note_turn(const void *, const struct kv_walk *w, const struct history_row *row, struct key_note *note)
{
    const bool is_in_turn = note->revision != 0 && !note->is_marked;

    if (is_in_turn && is_of_another_user(w, row)) {
        note->is_marked = true;
    } else if (!is_in_turn && w->is_of_user) {
        note->revision = row->position.revision & INT64_MAX;
        note->is_marked = false;
    }
}

/* These two are for the key of the row in hand. */
static enum err ask(struct undoing *u, struct kv_lookup *q, struct key_note *out)
{
    return kv_lookup_get(q, &u->before_row, u->place, bytes_view(&u->key), out);
}

static enum err is_marked(struct undoing *u, struct kv_lookup *q, bool *out)
{
    struct key_note note;
    const enum err err = ask(u, q, &note);

    if (err == 0)
        *out = note.is_marked;
    return err;
}

/* A key that is absent has no revision, so only the rows tell whether it has changed. */
static enum err has_changed(struct undoing *u, const struct record *now, bool *out)
{
    const raft_index since = unchanged_since(u->undo);
    enum err err = 0;

    *out = false;
    if (BROKEN(UNDO_OVER_CHANGES))
        return 0;
    if (u->walk.kind == WALK_OF_RUNS && is_of_one_user(u->undo))
        err = is_marked(u, &u->taken_over, out);
    if (err != 0 || *out || since == 0)
        return err;
    if (!record_exists(now))
        return is_marked(u, &u->deleted, out);
    *out = now->revision > since;
    return 0;
}

/* ---- space ---- */

static uint64_t least_bytes_of(const struct record *r)
{
    const uint64_t name = PACKED_BYTES + r->key.size;

    if (!record_exists(r))
        return 0;
    if (r->value.size > LONG_VALUE_BYTES)
        return name + roundup(r->value.size, PAGE_BYTES);
    if (name + r->value.size > PAGE_BYTES)
        return name + r->value.size;
    return PAGE_BYTES / (PAGE_BYTES / (name + r->value.size)); /* no record spans two pages */
}

/* Pages that are filled in the middle of the table stay half empty. */
static void count_restored(struct sizes *sizes, const struct record *r)
{
    const uint64_t name = 2 * (RECORD_BYTES + r->key.size), value = r->value.size;
    const bool is_long = value > LONG_VALUE_BYTES;

    sizes->values += value;
    sizes->min += least_bytes_of(r);
    sizes->max += name + (is_long ? roundup(LONG_HEAD_BYTES + value, PAGE_BYTES) : 2 * value);
    sizes->old_bound += name + (is_long ? value + PAGE_BYTES : 2 * value);
}

static void finish_plan(struct undoing *u)
{
    const struct sizes *sizes = &u->sizes;
    const bool has_plan = u->undo->planned != 0 || u->runs.out != NULL;

    u->plan.bytes = has_plan ? sizes->max - MIN(sizes->max, sizes->freed) : sizes->old_bound;
    u->plan.min_bytes = has_plan ? sizes->min - MIN(sizes->min, sizes->freed) : sizes->old_bound;
    u->plan.written_bytes = has_plan ? sizes->max : sizes->old_bound;
}

/* ---- one key ---- */

static bool expires(const struct record *r)
{
    return (r->lease != 0 || r->ttl_ms != 0) && !BROKEN(UNDO_REVIVES_LOCKS);
}

/* A former lease may have ended, and belongs to the client that has granted it. */
static bool is_skipped(const struct undoing *u, const struct undone_key *k)
{
    if (u->ttls == UNDO_INCLUDES_TTLS)
        return k->then.lease != 0;
    return expires(&k->then) || expires(&k->now);
}

static bool is_as_then(const struct undone_key *k)
{
    if (k->then.ttl_ms != k->now.ttl_ms || k->then.lease != k->now.lease)
        return false;
    return record_exists(&k->then) == record_exists(&k->now) && compression_values_equal(&k->then, &k->now);
}

static void list_row(struct undoing *u)
{
    if (u->runs.out != NULL)
        row_runs_add(&u->runs, u->place, u->walk.ordinal);
}

static void tell(struct undoing *u, enum undo_action action, const struct undone_key *k)
{
    u->plan.keys[action]++;
    if (u->visit != NULL)
        u->visit(u->context, action, k);
}

/* A skipped key is listed, too: it was not as it is to become. So is each key of a revision, since
 * none of them may change. */
static enum err plan_key(struct undoing *u, const struct undone_key *k)
{
    bool changed = false;
    const enum err err = has_changed(u, &k->now, &changed);

    if (err != 0)
        return err;
    if (!is_as_then(k) || u->undo->scope == UNDO_REVISION)
        list_row(u);
    if (changed) {
        tell(u, UNDO_CHANGED, k);
        return 0;
    }
    if (is_as_then(k))
        return 0;
    u->sizes.freed += least_bytes_of(&k->now);
    if (record_exists(&k->then))
        count_restored(&u->sizes, &k->then);
    tell(u, record_exists(&k->then) ? UNDO_RESTORE : UNDO_DELETE, k);
    return 0;
}

static enum err change_key(struct undoing *u, const struct undone_key *k)
{
    if (is_as_then(k))
        return 0;
    if (!record_exists(&k->then))
        return kv_applying_erase(u->applying, k->key, &k->now);
    return kv_applying_set(u->applying, &k->now,
                           (struct record){.key = k->key, .value = k->then.value, .plain_size = k->then.plain_size});
}

static enum err find_now(struct undoing *u, struct record *out)
{
    const enum err err = u->tables->find(u->tables->context, bytes_view(&u->key), KV_FIND_VERIFIED, out);

    if (err == ERR_NOT_FOUND)
        *out = (struct record){};
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* Makes the key as it was before the row in hand, whose old record that is. */
static enum err undo_row(struct undoing *u, struct history_old old)
{
    struct undone_key k = {.key = bytes_view(&u->key)};
    enum err err = kv_rows_old(&u->tables->rows, k.key, old, &u->then_buffer, &k.then);

    if (err == 0)
        err = find_now(u, &k.now);
    if (err != 0)
        return err;
    if (u->undo->scope == UNDO_PREFIX && !record_exists(&k.then) && !record_exists(&k.now))
        return 0; /* it has come and gone */
    if (is_skipped(u, &k)) {
        list_row(u);
        tell(u, UNDO_SKIP, &k);
        return 0;
    }
    return u->applying == NULL ? plan_key(u, &k) : change_key(u, &k);
}

/* ---- the one row of each key ---- */

/* A key that did not exist then may have been created and deleted many times since, so only the row
 * that has created its live record counts. */
static enum err undo_creation(struct undoing *u, struct history_old old)
{
    struct record now;
    bool existed = false;
    enum err err = find_now(u, &now);

    if (err != 0 || now.created != u->place.revision)
        return err;
    err = is_marked(u, &u->existed, &existed);
    if (err != 0 || (existed && !BROKEN(UNDO_DELETES_RECREATED)))
        return err;
    return undo_row(u, old);
}

/* Only the user's last turn is undone, and only if it is the key's last. So no change of another
 * user is lost. */
static enum err undo_turn(struct undoing *u, struct history_old old)
{
    struct key_note turn;
    const enum err err = ask(u, &u->last_turn, &turn);

    if (err != 0 || turn.revision != u->place.revision)
        return err;
    if (!turn.is_marked)
        return undo_row(u, old);
    tell(u, UNDO_LEAVE, &(struct undone_key){.key = bytes_view(&u->key)});
    return 0;
}

/* The row's key is copied, since other rows are found and appended meanwhile. */
static enum err inspect_row(struct undoing *u, const struct history_row *row)
{
    bool is_listed = false;
    enum err err = 0;

    u->place = row->position;
    bytes_reset(&u->key);
    bytes_append(&u->key, row->key.data, row->key.size);
    if (u->walk.kind == WALK_OF_RUNS || u->undo->scope == UNDO_REVISION)
        return undo_row(u, row->old);
    if (u->undo->planned != 0)
        err = is_marked(u, &u->listed, &is_listed);
    if (err != 0 || is_listed)
        return err;
    if (is_of_one_user(u->undo))
        return undo_turn(u, row->old);
    if (has_record_of_then(u, row))
        return undo_row(u, row->old);
    return row->old.revision == 0 ? undo_creation(u, row->old) : 0;
}

/* ---- all keys ---- */

static struct kv_walk walk_after(const struct undoing *u, raft_index revision)
{
    return (struct kv_walk){.rows = &u->tables->rows,
                            .filter = &u->filter,
                            .kind = WALK_OF_KEYS,
                            .next = {revision + 1, 0},
                            .last = u->metadata.store_revision};
}

/* All rows that the undo concerns. */
static struct kv_walk whole_walk(const struct undoing *u)
{
    struct kv_walk w = walk_after(u, u->undo->revision);

    if (u->undo->scope == UNDO_REVISION) {
        w.next.revision = u->undo->revision;
        w.last = u->undo->revision;
    }
    return w;
}

static struct kv_walk listed_walk(const struct undoing *u)
{
    struct kv_walk w = whole_walk(u);

    w.kind = WALK_OF_RUNS;
    w.runs = u->undo->runs;
    w.last = MIN(w.last, u->undo->planned);
    return w;
}

static void begin_lookups(struct undoing *u)
{
    const raft_index checked = MAX(unchanged_since(u->undo), u->undo->planned);
    const struct key_notes notes = {.seed = u->metadata.hash_key.low};

    u->deleted = (struct kv_lookup){walk_after(u, checked), note_deletion, u, .notes = notes};
    u->existed = (struct kv_lookup){walk_after(u, u->to), note_existence, u, .notes = notes};
    u->listed = (struct kv_lookup){listed_walk(u), note_any, u, .notes = notes};
    u->last_turn = (struct kv_lookup){walk_after(u, u->to), note_turn, u, .notes = notes};
    u->taken_over = (struct kv_lookup){walk_after(u, u->undo->planned), note_other, u, .notes = notes};
}

static void end_lookups(struct undoing *u)
{
    kv_lookup_clear(&u->deleted);
    kv_lookup_clear(&u->existed);
    kv_lookup_clear(&u->listed);
    kv_lookup_clear(&u->last_turn);
    kv_lookup_clear(&u->taken_over);
}

/* It follows the rows, not the order of keys. So its work grows with the changes, however many keys
 * a prefix has, and nothing has to be sorted. */
static enum err undo_rows(struct undoing *u, struct kv_walk walk, raft_index to)
{
    enum err err = 0;

    u->walk = walk;
    if (walk.kind == WALK_OF_KEYS && is_of_one_user(u->undo))
        u->walk.kind = WALK_OF_USER;
    u->to = to;
    begin_lookups(u);
    while (err == 0) {
        struct history_row row;

        u->before_row = u->walk;
        err = kv_walk_take(&u->walk, &row);
        if (err == 0)
            err = inspect_row(u, &row);
    }
    end_lookups(u);
    return err == ERR_NOT_FOUND ? 0 : err;
}

static enum err undo_keys(struct undoing *u)
{
    const struct undo *undo = u->undo;
    enum err err = 0;

    if (undo->planned == 0)
        return undo_rows(u, whole_walk(u), undo->revision);
    err = undo_rows(u, listed_walk(u), undo->revision);
    if (err != 0 || undo->scope == UNDO_REVISION || BROKEN(UNDO_ONLY_AS_PLANNED))
        return err;
    return undo_rows(u, walk_after(u, undo->planned), undo->planned);
}

static enum err run_pass(struct undoing *u)
{
    const struct undo *undo = u->undo;
    enum err err = 0;

    history_filter_init(
        &u->filter,
        &(struct history_choice){.prefix = undo->prefix, .more_prefixes = undo->more_prefixes, .user = undo->user});
    bytes_init(&u->key, BYTES_NO_LIMIT);
    bytes_init(&u->then_buffer, BYTES_NO_LIMIT);
    err = undo_keys(u);
    finish_plan(u);
    bytes_clear(&u->key);
    bytes_clear(&u->then_buffer);
    history_filter_clear(&u->filter);
    return err;
}

static bool is_in_future(const struct metadata *m, const struct undo *undo)
{
    return MAX(MAX(undo->revision, undo->seen), undo->planned) > m->store_revision;
}

static bool is_compacted(const struct metadata *m, const struct undo *undo)
{
    if (BROKEN(UNDO_BELOW_COMPACT_REVISION))
        return false;
    if (undo->scope == UNDO_REVISION)
        return undo->revision < m->first;
    return !metadata_can_read(m, undo->revision) || (undo->seen != 0 && !metadata_can_follow(m, undo->seen));
}

enum err kv_undo_apply(struct kv_applying *a, const struct undo *undo)
{
    struct undoing first = {.tables = a->tables, .undo = undo, .metadata = *a->metadata};
    enum err err = 0;

    CHECK(a->result->outcome == COMMAND_DONE);
    if (is_in_future(a->metadata, undo))
        return kv_applying_lacks(a, COMMAND_FUTURE_REVISION);
    if (is_compacted(a->metadata, undo))
        return kv_applying_lacks(a, COMMAND_PAST_REVISION);
    err = kv_rows_settle(&a->tables->rows);
    if (err == 0)
        err = run_pass(&first);
    if (err != 0)
        return err;
    if (first.plan.keys[UNDO_CHANGED] > 0) {
        a->result->outcome = COMMAND_FAILED_CONDITION;
        return 0;
    }
    if (first.plan.bytes > undo->bytes_max && !BROKEN(UNDO_UNBOUNDED))
        return kv_applying_lacks(a, COMMAND_NO_SPACE);
    /* The list of changes would be filled in vain. Its last value may pass the limit. */
    if (first.sizes.values > (uint64_t)CHANGES_BYTES_MAX + OPTIONS_VALUE_SIZE_MAX)
        a->changes->unlisted = a->index;
    a->result->restored = first.plan.keys[UNDO_RESTORE];
    a->result->skipped = first.plan.keys[UNDO_SKIP];
    return run_pass(&(struct undoing){.tables = a->tables, .undo = undo, .metadata = first.metadata, .applying = a});
}

enum err kv_history_plan_undo(struct kv_read_txn *t, struct budget *budget, const struct undo *undo,
                              enum undo_ttls ttls, undo_visitor *visit, void *context, struct bytes *runs,
                              struct undo_plan *out)
{
    struct undoing u = {.tables = kv_read_txn_tables(t, budget),
                        .undo = undo,
                        .metadata = *kv_read_txn_metadata(t),
                        .ttls = ttls,
                        .visit = visit,
                        .context = context,
                        .runs.out = runs};
    enum err err = 0;

    CHECK(metadata_has_history(&u.metadata));
    CHECK(undo->planned == 0);
    if (is_in_future(&u.metadata, undo))
        return ERR_INVALID;
    if (is_compacted(&u.metadata, undo))
        return ERR_NOT_FOUND;
    err = run_pass(&u);
    if (err != 0)
        return err;
    row_runs_finish(&u.runs);
    *out = u.plan;
    return 0;
}

/* kv_cost.c -- counts the places at which a command changes each table. A place costs a path from
 * the root to a leaf, twice: a put may split its pages, and a delete may change their neighbours.
 * Keys in one leaf are one place. So is a run of deleted keys, since LMDB reuses the pages that it
 * has emptied in the same transaction. Keys that are not looked up count with their worst case.
 *
 * The leaves inside a run of replaced records have a second bound: no leaf is empty, so n records
 * never occupy more than n leaves. This holds for any sizes, wherever LMDB splits, and on a
 * follower whose leaves are filled differently. Half-empty pages are no such bound, since a split
 * can leave a page with one tiny row. The leaves at both ends of a run may hold other records, and
 * remain ordinary places. */
#include "store/kv/kv_cost.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "store/kv/kv_private.h"
#include "wire/old/old_lease.h"
#include "wire/txn.h"

#define EVERYWHERE        (UINT64_C(1) << 40) /* places: more than a table has pages */
#define AFTER_LAST_LEAF   UINTPTR_MAX
#define PAGE_NUMBER_BYTES 8u
#define HEAD_BYTES        (RECORD_PREFIX + RECORD_HEAD + RECORD_EXTENSION_SIZE)
#define RETIRED_BYTES     96u /* for listing a large value as retired, in half-empty pages */

/* The records that a run of puts to adjacent keys has replaced in its current leaf. */
struct replaced_rows {
    bool begin_leaf; /* the run includes the leaf's first record */
    uint64_t excess; /* bytes beyond cost.written, if each record gets its own leaf */
};

struct kv_copies {
    struct kv_read_txn *txn;
    struct kv_cursors cursors;
    struct queue_cursor keys;
    uint64_t work_left;

    /* The last key. */
    bool is_at_deleted;  /* the cursor is at it, and the command deletes it */
    bool is_at_replaced; /* likewise, and the command replaces it within its leaf */
    struct replaced_rows run;
    uintptr_t leaf; /* the last one that was counted */
    uint64_t link;  /* of the last long key in this run of deletes; 0: none */
    bool has_index_place;
    uint64_t lease; /* of that place */

    struct {
        uint64_t records, index, tails, leases, values;
    } places;
    struct {
        uint64_t count; /* they are among places.records */
        uint64_t bytes; /* beyond cost.written */
    } replaced_leaves;
    bool has_puts;
    uint64_t rewritten; /* bytes of values that the command keeps */
    uint64_t cancelled; /* bytes of the records that cancel queued creations */
    uint64_t freed;     /* bytes, whose pages go into LMDB's list of free pages */
};

static uint64_t page_size(const struct kv_copies *c)
{
    return c->txn->store->env->page_size;
}

static bool may_work(struct kv_copies *c, uint64_t work)
{
    c->work_left -= MIN(c->work_left, work);
    return c->work_left > 0;
}

/* ---- one key ---- */

static void add_tails(struct kv_copies *c, struct view key)
{
    if (key.size > OLD_KEY_MAX)
        c->places.tails += 1 + 2 * key.size / page_size(c);
}

/* For the key at the cursor. Long keys that were written one after another have adjacent tails. */
static void add_deleted_key(struct kv_copies *c)
{
    const struct key_state *at = &c->keys.at;
    const uint64_t link = at->has_row ? key_cursor_link(&c->cursors.records) : 0;
    const uint64_t distance = MAX(link, c->link) - MIN(link, c->link);

    if (key_has_creation(at))
        c->cancelled += QUEUE_RECORD_HEAD + at->key.size;
    if (!at->has_row) /* it may have tails in the index of leases, and on other members */
        add_tails(c, at->key);
    if (link == 0)
        return;
    if (c->link == 0 || distance > at->key.size / OLD_KEY_MAX)
        add_tails(c, at->key);
    c->link = link;
}

static void add_index_place(struct kv_copies *c, uint64_t lease)
{
    if (!c->has_index_place || lease != c->lease)
        c->places.index++;
    c->has_index_place = true;
    c->lease = lease;
}

/* Reads the record at the cursor. Returns false if it is corrupt. */
static bool read_old_record(struct kv_copies *c, struct record *old)
{
    MDB_val value;
    uint64_t hash = 0;

    if (queue_value(&c->txn->queue, &c->keys.at, &value) != 0)
        return false;
    return kv_record_head(c->keys.at.key, &value, old, &hash) == 0;
}

/* For the record at the cursor, which is replaced or deleted. Returns the size of its value. */
static size_t add_old_record(struct kv_copies *c)
{
    struct record old = {};

    if (read_old_record(c, &old) && record_expires(&old))
        add_index_place(c, old.lease);
    if (old.value.size > LARGE_VALUE_BYTES)
        c->places.values++;
    c->freed += c->keys.at.key.size + HEAD_BYTES + old.value.size;
    return HEAD_BYTES + old.value.size;
}

/* A short key at the cursor is a view of its leaf. */
static uintptr_t leaf_of(const struct kv_copies *c, struct view key)
{
    return (uintptr_t)key.data / page_size(c);
}

/* Counts the leaf that a seek has reached, unless it was the last one counted. `err` is the result
 * of the seek. The leaf of a long key or a queued creation is not known, so it always counts. */
static void add_leaf(struct kv_copies *c, enum err err)
{
    const struct view key = c->cursors.records.key;
    const uintptr_t leaf = err == 0 ? leaf_of(c, key) : AFTER_LAST_LEAF;
    const bool is_short_row = c->keys.at.has_row && key.size <= OLD_KEY_MAX;
    const bool is_leaf_known = err != 0 || is_short_row;

    if (is_leaf_known && leaf == c->leaf)
        return;
    c->leaf = leaf;
    c->places.records++;
    c->has_index_place = false;
}

/* 0 or ERR_NOT_FOUND as of key_cursor_seek. After any other error the worst case is counted. */
static enum err seek(struct kv_copies *c, struct view key)
{
    const enum err err = may_work(c, KV_FIND_WORK) ? queue_cursor_seek(&c->keys, key, QUEUE_EXISTING) : ERR_TIMEOUT;

    c->is_at_deleted = false;
    c->is_at_replaced = false;
    c->run = (struct replaced_rows){};
    c->link = 0;
    if (err == 0 || err == ERR_NOT_FOUND)
        return err;
    c->places.records++;
    c->places.index++;
    add_tails(c, key);
    c->has_index_place = false;
    return err;
}

static enum err move_on(struct kv_copies *c)
{
    return may_work(c, KV_KEY_WORK) ? queue_cursor_step(&c->keys) : ERR_TIMEOUT;
}

/* The run has moved on to the next leaf. */
static void end_replaced_leaf(struct kv_copies *c)
{
    if (c->run.begin_leaf) {
        c->replaced_leaves.count++;
        c->replaced_leaves.bytes += c->run.excess;
    }
    c->run = (struct replaced_rows){.begin_leaf = true};
}

/* Moves the cursor to the next key. False: there is no run, or the put is for another key. */
static bool continue_replacing(struct kv_copies *c, struct view key)
{
    const struct key_state *at = &c->keys.at;

    if (!c->is_at_replaced || key.size > OLD_KEY_MAX)
        return false;
    if (move_on(c) != 0)
        return false;
    if (!at->has_row || !view_equal(at->key, key))
        return false;
    if (leaf_of(c, at->key) != c->leaf)
        end_replaced_leaf(c);
    return true;
}

/* For the record at the cursor. A long key or a value in its own pages ends the run. */
static void add_replaced_row(struct kv_copies *c, const struct txn_step *put)
{
    const uint64_t of_new = cost_in_leaf(&(struct record){.key = put->key, .value = put->value}, page_size(c));
    struct record old = {};
    const uint64_t of_old = read_old_record(c, &old) ? cost_in_leaf(&old, page_size(c)) : 0;

    c->is_at_replaced = c->keys.at.has_row && of_new != 0 && of_old != 0;
    c->run.excess += cost_of_leaf(put->key.size, page_size(c)) - of_new;
}

static void add_put(struct kv_copies *c, const struct txn_step *put)
{
    const struct key_state *at = &c->keys.at;
    const enum err err = continue_replacing(c, put->key) ? 0 : seek(c, put->key);

    c->has_puts = true;
    add_tails(c, put->key);
    if (err == 0 || err == ERR_NOT_FOUND)
        add_leaf(c, err);
    else if (put->keeps_value)
        c->rewritten += OPTIONS_VALUE_SIZE_MAX;
    if (err == 0 && view_equal(at->key, put->key)) {
        const size_t old_size = add_old_record(c);

        add_replaced_row(c, put);
        if (put->keeps_value && old_size > page_size(c) / 4) /* maybe in its own pages */
            c->rewritten += old_size + page_size(c);
    }
    if (put->lease != 0 || put->ttl_ms != 0)
        add_index_place(c, put->lease);
}

void kv_copies_add_put(struct kv_copies *c, struct view key)
{
    add_put(c, &(struct txn_step){.key = key});
    c->is_at_replaced = false; /* the size of the new record is not known */
}

/* Moves the cursor to the next key. Returns whether `key` continues a run of adjacent deletes. */
static bool continue_deleting(struct kv_copies *c, struct view key)
{
    if (!c->is_at_deleted)
        return false;
    if (move_on(c) != 0)
        return false;
    return view_equal(c->keys.at.key, key);
}

void kv_copies_add_delete(struct kv_copies *c, struct view key)
{
    if (!continue_deleting(c, key)) {
        if (seek(c, key) != 0)
            return;
        if (!view_equal(c->keys.at.key, key))
            return;
        add_leaf(c, 0);
    }
    add_deleted_key(c);
    add_old_record(c);
    c->is_at_deleted = true;
}

/* ---- steps that delete many keys ---- */

/* The keys are adjacent, but their tails and their rows in the index of leases may not be. */
static void add_range(struct kv_copies *c, const struct txn_step *range)
{
    const struct key_state *at = &c->keys.at;
    enum err err = seek(c, range->key);

    c->places.records += 2;
    c->has_index_place = false;
    while (err == 0 && txn_range_has(range, at->key)) {
        add_deleted_key(c);
        add_old_record(c);
        err = move_on(c);
    }
    if (err == 0 || err == ERR_NOT_FOUND)
        return;
    c->places.index = EVERYWHERE;
    c->places.tails = EVERYWHERE;
    c->cancelled = c->txn->state.queue.end - c->txn->state.queue.begin;
    c->freed = kv_store_used(c->txn->store);
    c->places.values = EVERYWHERE;
}

/* The rows in the index are adjacent, but the keys are not. */
static void add_keys_of_lease(struct kv_copies *c, uint64_t lease)
{
    const uint64_t index_places = c->places.index + 2;
    struct leased_key found = {.lease = lease};
    enum err err = may_work(c, KV_FIND_WORK) ? kv_read_txn_seek_leased(c->txn, found, &found) : ERR_TIMEOUT;

    while (err == 0 && found.lease == lease) {
        kv_copies_add_delete(c, found.key);
        err = may_work(c, KV_KEY_WORK) ? kv_read_txn_next_leased(c->txn, &found) : ERR_TIMEOUT;
    }
    c->places.index = index_places;
    if (err == 0 || err == ERR_NOT_FOUND)
        return;
    c->places.records = EVERYWHERE;
    c->places.tails = EVERYWHERE;
    c->cancelled = c->txn->state.queue.end - c->txn->state.queue.begin;
    c->freed = kv_store_used(c->txn->store);
    c->places.values = EVERYWHERE;
}

static void add_step(struct kv_copies *c, const struct txn_step *step)
{
    switch ((enum txn_kind)step->kind) {
    case TXN_PUT:
        if (!step->is_lease)
            add_put(c, step);
        break;
    case TXN_DELETE:
        if (step->is_lease && step->end.size == 0)
            add_keys_of_lease(c, record_lease_id(step->key));
        else if (!step->is_lease && step->end.size > 0)
            add_range(c, step);
        else if (!step->is_lease)
            kv_copies_add_delete(c, step->key);
        break;
    case TXN_COMPARE:
    case TXN_SKIP:
        c->is_at_deleted = false; /* the steps before it or after it may not run */
        return;
    case TXN_READ:
        return;
    }
    if (step->is_lease)
        c->places.leases++;
}

/* ---- the sum ---- */

struct kv_copies *kv_copies_new(struct kv_read_txn *t)
{
    struct kv_copies *c = xmalloc(sizeof *c);

    *c = (struct kv_copies){.txn = t, .work_left = UINT64_MAX};
    kv_cursors_open(&c->cursors, t->store->env, t->reader->txn, t->table);
    c->keys = (struct queue_cursor){.queue = &t->queue, .rows = &c->cursors.records};
    return c;
}

/* No page is copied more than once, or split more than once by small records. The leaves in
 * replaced_leaves have their own count, but their branch pages do not. */
static uint64_t pages_of_places(const struct kv_copies *c, unsigned table, uint64_t places)
{
    const uint64_t of_each = c->has_puts ? 2 : 1;
    const uint64_t leaves = table == c->txn->table ? places - c->replaced_leaves.count : places;
    MDB_stat st;

    if (places == 0)
        return 0;
    if (mdb_stat(c->txn->reader->txn, env_table(c->txn->store->env, table), &st) != 0)
        return 0; /* the format lacks the table */
    /* Other members may already have merged the creations that are still queued here. */
    if (table == c->txn->table || table == TAILS + c->txn->table)
        st.ms_leaf_pages += 2 * c->txn->queue.extent->created.bytes / page_size(c);
    const uint64_t leaf_pages = MIN(2 * leaves, of_each * st.ms_leaf_pages);
    const uint64_t branch_pages = MIN(places * st.ms_depth, of_each * st.ms_branch_pages);
    return leaf_pages + branch_pages;
}

/* The two bounds are not mixed, except at the ends of one run. Other places are counted in this
 * member's leaves, and rely on the margin of the rest if a follower has more leaves. */
static void choose_smaller_estimate(struct kv_copies *c)
{
    const bool is_one_run = c->places.records <= c->replaced_leaves.count + 2;

    if (is_one_run && c->replaced_leaves.bytes < 2 * c->replaced_leaves.count * page_size(c))
        return;
    c->replaced_leaves.count = 0;
    c->replaced_leaves.bytes = 0;
}

static uint64_t retired_values(const struct kv_copies *c)
{
    uint64_t all = 0;

    if (c->places.values == 0 || c->txn->state.values.last_id == 0)
        return 0;
    (void)env_count(c->txn->store->env, c->txn->reader->txn, VALUES, &all);
    return MIN(c->places.values, all);
}

uint64_t kv_copies_finish(struct kv_copies *c)
{
    choose_smaller_estimate(c);

    const unsigned live = c->txn->table;
    const uint64_t used = kv_store_used(c->txn->store);
    const uint64_t pages =
        pages_of_places(c, live, c->places.records) + pages_of_places(c, TAILS + live, c->places.tails) +
        pages_of_places(c, LEASES + live, c->places.index) +
        pages_of_places(c, TAILS + LEASES + live, c->places.tails) +
        pages_of_places(c, LEASE_RECORDS + live, c->places.leases) + pages_of_places(c, VALUES, c->places.values);
    const uint64_t free_list = MIN(c->freed, used) / page_size(c) * PAGE_NUMBER_BYTES;
    const uint64_t bytes = pages * page_size(c) + c->replaced_leaves.bytes + MIN(c->rewritten, used) + c->cancelled +
                           free_list + retired_values(c) * RETIRED_BYTES;

    kv_cursors_close(&c->cursors);
    queue_cursor_close(&c->keys);
    free(c);
    return bytes;
}

/* ---- commands ---- */

static bool changes_few_keys(struct view steps)
{
    struct txn_step step;
    unsigned changes = 0;

    while (changes <= KV_COST_FEW_KEYS && txn_take(&steps, &step)) {
        if (step.keeps_value || (step.kind == TXN_DELETE && (step.is_lease || step.end.size > 0)))
            return false;
        if (step.kind == TXN_PUT || step.kind == TXN_DELETE)
            changes++;
    }
    return changes <= KV_COST_FEW_KEYS;
}

typedef void command_counter(struct kv_copies *c, struct view value);

static void count_steps(struct kv_copies *c, struct view steps)
{
    struct txn_step step;

    while (txn_take(&steps, &step))
        add_step(c, &step);
}

static void count_records(struct kv_copies *c, struct view records)
{
    struct record r;

    while (command_part_take(&records, &r) == 0)
        add_put(c, &(struct txn_step){.key = r.key, .value = r.value, .lease = r.lease, .ttl_ms = r.ttl_ms});
}

/* The removal of a role rewrites all its users. */
static void count_users(struct kv_copies *c, struct view)
{
    c->rewritten = env_table_used(c->txn->store->env, c->txn->reader->txn, AUTH_RECORDS);
}

static void count_replaced_store(struct kv_copies *c, struct view)
{
    c->freed = kv_store_used(c->txn->store);
}

static bool removes_role(struct view encoded)
{
    struct auth_change change;

    return auth_change_decode(encoded, &change) == 0 && change.kind == AUTH_ROLE_REMOVE;
}

/* NULL: the reserve of the disk covers the copies. */
static command_counter *counter_of(const struct command *c)
{
    switch (c->op) {
    case COMMAND_TXN:
    case COMMAND_EXPIRE:
        return changes_few_keys(c->value) ? NULL : count_steps;
    case COMMAND_SET_MANY:
        return count_records;
    case COMMAND_AUTH:
        return removes_role(c->value) ? count_users : NULL;
    case COMMAND_RESTORE_END:
        return count_replaced_store;
    case COMMAND_UNDO: /* its plan counts them */
    case COMMAND_SET:
    case COMMAND_SET_TTL:
    case COMMAND_INCREMENT:
    case COMMAND_DELETE:
    case COMMAND_RENEW:
    case COMMAND_RENEW_LEASE:
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_RESTORE_ABANDON:
    case COMMAND_FORMAT:
    case COMMAND_AUTO_COMPACT:
    case COMMAND_COMPACT:
    case COMMAND_ERASE:
    case COMMAND_ELAPSED:
    case COMMAND_BUMP:
        break;
    }
    return NULL;
}

static uint64_t copies_of(struct kv_store *s, command_counter *count, struct view value, uint64_t work)
{
    /* A read transaction lacks these pages. They are read first, so that no commit is missed. */
    uint64_t bytes = atomic_load(&s->pending);
    struct kv_read_txn *t = NULL;
    struct kv_copies *c = NULL;

    if (kv_read_txn_open(s, &t) != 0)
        return 2 * kv_store_used(s);
    env_work_begin(s->env);
    c = kv_copies_new(t);
    c->work_left = work;
    count(c, value);
    bytes += kv_copies_finish(c);
    env_work_end(s->env);
    kv_read_txn_close(t);
    return bytes;
}

void kv_cost_complete(struct kv_store *s, struct entry *e, uint64_t negligible)
{
    command_counter *count = NULL;
    struct command c;

    if (command_op_of(e) == COMMAND_SET && s->env->page_size == COST_PAGE_BYTES)
        return; /* the most frequent command has nothing to add, and need not be decoded */
    CHECK(command_decode(entry_payload(e), &c) == 0);
    if (s->env->page_size != COST_PAGE_BYTES)
        cost_count_records(&e->cost, &c, s->env->page_size);
    count = counter_of(&c);
    if (count == NULL)
        return;
    e->cost.copied = copies_of(s, count, c.value, 0);
    if (e->cost.copied > negligible)
        e->cost.copied = copies_of(s, count, c.value, KV_COST_WORK_MAX);
}

/* env_split.c -- gets a change past a page that LMDB cannot split.
 *
 * LMDB splits a full page of 32 rows or more in the middle by count, not by size, unless the new
 * row is larger than a sixteenth of a page or comes last. If half of the rows are tiny and the new
 * one belongs among the others, it may not fit: MDB_PAGE_FULL, and the transaction is lost. With
 * pages of 4 KiB that takes keys of up to 4 bytes in a branch page. With larger pages, LMDB 0.9.24
 * also fails in leaves, and in its list of free pages at the commit. A deletion can fail, too: it
 * may replace a key in a branch page by a longer one.
 *
 * The same page splits well for a row among its tiny ones, or for a large one. So raftd puts large
 * rows there, the filler, and deletes them again: the table has the same rows in other pages.
 * LMDB does not show its pages, so place and number of these rows are found by trials, each in a
 * nested transaction that is aborted.
 *
 * A trial costs more than the change. So only changes near one that has failed get trials, when
 * the writer repeats its transaction. */
#include <endian.h>
#include <string.h>
#include <sys/param.h>

#include "base/checksum.h"
#include "store/lmdb/env.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/limits.h"

#define VALUE_PART        4u /* a row of filler takes a quarter of a page, in the leaf */
#define DISTANCE_BITS_MAX 32u
#define FREE_RECORD_PART  64u /* a record of page_size / 64 page numbers is an eighth of a page */

/* ---- which changes get trials ---- */

static bool gets_trials(const struct env *e)
{
    const uint64_t number = e->committed_changes + e->writing.changes;

    return number >= e->splits.trials_begin && number < e->splits.trials_end;
}

/* The span doubles at least, so a long entry is repeated only a few times. */
static void note_failed_change(struct env *e)
{
    const uint64_t number = e->committed_changes + e->writing.changes;
    struct env_splits *s = &e->splits;

    if (s->trials_end <= e->committed_changes || number < s->trials_begin)
        s->trials_begin = number;
    s->trials_end = MAX(s->trials_end, number + 1 + (number - s->trials_begin));
}

void env_split_never_repeat(struct env *e)
{
    e->splits = (struct env_splits){.trials_end = UINT64_MAX};
}

/* ---- filler. The functions from here on return LMDB's code ---- */

/* A change, with a copy of its key. */
struct trial {
    MDB_dbi table;
    uint8_t key[ENV_KEY_MAX];
    size_t key_size;
    bool deletes;
    size_t value_size;
};

static MDB_val key_of(const struct trial *t)
{
    return env_val(view_of(t->key, t->key_size));
}

struct filler {
    uint64_t tag; /* its keys end with this number and those that follow */
    uint64_t rows;
    uint64_t distance;  /* in rows, from the key of the change */
    MDB_cursor_op step; /* MDB_NEXT or MDB_PREV */
};

/* Each power of two up to 2^bits is as likely as the others. */
static uint64_t of_any_size(uint64_t random, unsigned bits)
{
    const uint64_t min = UINT64_C(1) << (random >> DISTANCE_BITS_MAX) % (bits + 1);

    return min + random % min;
}

/* The first trial has none, and early ones have a few rows nearby. */
static struct filler filler_of_trial(const struct env *e, uint64_t trial, uint64_t table_rows)
{
    const unsigned scale = (unsigned)MIN(trial / SPLIT_TRIALS_A_SCALE, DISTANCE_BITS_MAX);
    const unsigned table_bits = 64 - (unsigned)__builtin_clzll(table_rows | 1);
    const unsigned most_bits = (unsigned)__builtin_ctzll(SPLIT_FILLER_BYTES_MAX / e->page_size) - 1;

    if (trial == 0)
        return (struct filler){};
    return (struct filler){
        .tag = checksum(&trial, sizeof trial, 0),
        .rows = of_any_size(checksum(&trial, sizeof trial, 1), MIN(scale / 2, most_bits)),
        .distance = of_any_size(checksum(&trial, sizeof trial, 2), MIN(scale, table_bits)) - 1,
        .step = trial % 2 == 0 ? MDB_NEXT : MDB_PREV,
    };
}

/* Fills `key` with that of the row at the filler's distance, or at that end of the table. */
static int find_place(MDB_txn *txn, const struct trial *t, const struct filler *b, uint8_t key[ENV_KEY_MAX])
{
    MDB_val row = key_of(t);
    MDB_cursor *c = NULL;
    int rc = mdb_cursor_open(txn, t->table, &c);

    if (rc == 0)
        rc = mdb_cursor_get(c, &row, NULL, MDB_SET_RANGE);
    if (rc == MDB_NOTFOUND)
        rc = mdb_cursor_get(c, &row, NULL, MDB_LAST);
    for (uint64_t i = 0; rc == 0 && i < b->distance; i++)
        rc = mdb_cursor_get(c, &row, NULL, b->step);
    if (rc == MDB_NOTFOUND)
        rc = 0;
    memset(key, 0, ENV_KEY_MAX);
    if (rc == 0)
        memcpy(key, row.mv_data, MIN(row.mv_size, ENV_KEY_MAX));
    mdb_cursor_close(c);
    return rc;
}

static MDB_val filler_key(uint8_t place[ENV_KEY_MAX], uint64_t tag)
{
    const uint64_t big_endian = htobe64(tag);

    memcpy(place + ENV_KEY_MAX - sizeof tag, &big_endian, sizeof tag);
    return (MDB_val){ENV_KEY_MAX, place};
}

/* MDB_KEYEXIST: a client has chosen one of its keys. */
static int add_and_remove(const struct env *e, MDB_txn *txn, const struct trial *t, const struct filler *b)
{
    uint8_t place[ENV_KEY_MAX];
    int rc = b->rows > 0 ? find_place(txn, t, b, place) : 0;

    for (uint64_t i = 0; rc == 0 && i < b->rows; i++) {
        MDB_val key = filler_key(place, b->tag + i), value = {.mv_size = e->page_size / VALUE_PART};

        rc = mdb_put(txn, t->table, &key, &value, MDB_NOOVERWRITE | MDB_RESERVE);
        if (rc == 0)
            memset(value.mv_data, 0, value.mv_size);
    }
    for (uint64_t i = 0; rc == 0 && i < b->rows; i++) {
        MDB_val key = filler_key(place, b->tag + i);

        rc = mdb_del(txn, t->table, &key, NULL);
    }
    return rc;
}

static int try_with(const struct env *e, MDB_txn *txn, const struct trial *t, const struct filler *b)
{
    MDB_val key = key_of(t), value = {.mv_size = t->value_size};
    MDB_txn *nested = NULL;
    int rc = mdb_txn_begin(e->file->mdb, txn, 0, &nested);

    if (rc != 0)
        return rc;
    rc = add_and_remove(e, nested, t, b);
    if (rc == 0 && t->deletes)
        rc = mdb_del(nested, t->table, &key, NULL);
    else if (rc == 0)
        rc = mdb_put(nested, t->table, &key, &value, MDB_RESERVE);
    mdb_txn_abort(nested);
    return rc;
}

/* Afterwards the change succeeds. */
static int make_way(const struct env *e, MDB_txn *txn, const struct trial *t)
{
    MDB_stat table;
    int rc = mdb_stat(txn, t->table, &table);

    if (rc != 0)
        return rc;
    for (uint64_t trial = 0; trial < SPLIT_TRIALS_MAX; trial++) {
        const struct filler b = filler_of_trial(e, trial, table.ms_entries);

        rc = try_with(e, txn, t, &b);
        if (rc == 0)
            return add_and_remove(e, txn, t, &b);
        if (rc != MDB_PAGE_FULL && rc != MDB_KEYEXIST)
            return rc;
    }
    return MDB_PAGE_FULL;
}

/* ---- changes ---- */

static int copy_key(struct trial *t, const MDB_val *key)
{
    if (key->mv_size > sizeof t->key)
        return MDB_CORRUPTED;
    memcpy(t->key, key->mv_data, key->mv_size);
    t->key_size = key->mv_size;
    return 0;
}

/* For a change without trials. */
static int note_result(struct env *e, int rc)
{
    if (rc != MDB_PAGE_FULL)
        return rc;
    note_failed_change(e);
    return ENV_REPEAT;
}

static int put_with_trials(struct env *e, MDB_cursor *c, const MDB_val *key, MDB_val *value, unsigned flags)
{
    struct trial t = {.table = mdb_cursor_dbi(c), .value_size = value->mv_size};
    MDB_val copy;
    int rc = copy_key(&t, key);

    if (rc == 0)
        rc = make_way(e, mdb_cursor_txn(c), &t);
    copy = key_of(&t);
    return rc == 0 ? mdb_cursor_put(c, &copy, value, flags) : rc;
}

int env_split_put(struct env *e, MDB_cursor *c, MDB_val *key, MDB_val *value, unsigned flags)
{
    if ((flags & MDB_APPEND) != 0) /* such a split leaves all rows where they are */
        return mdb_cursor_put(c, key, value, flags);
    if (gets_trials(e))
        return put_with_trials(e, c, key, value, flags);
    return note_result(e, mdb_cursor_put(c, key, value, flags));
}

static int delete_with_trials(struct env *e, MDB_cursor *c)
{
    struct trial t = {.table = mdb_cursor_dbi(c), .deletes = true};
    MDB_val key;
    int rc = mdb_cursor_get(c, &key, NULL, MDB_GET_CURRENT);

    if (rc == 0)
        rc = copy_key(&t, &key);
    if (rc == 0)
        rc = make_way(e, mdb_cursor_txn(c), &t);
    key = key_of(&t);
    if (rc == 0)
        rc = mdb_cursor_get(c, &key, NULL, MDB_SET);
    return rc == 0 ? mdb_cursor_del(c, 0) : rc;
}

int env_split_delete(struct env *e, MDB_cursor *c)
{
    if (gets_trials(e))
        return delete_with_trials(e, c);
    return note_result(e, mdb_cursor_del(c, 0));
}

/* ---- the commit ---- */

/* A commit notes the free pages that the transaction has taken and not used, in a record at the
 * beginning of their list. A value that is put and deleted makes that record a large one. */
static int enlarge_free_record(struct env *e, MDB_txn *txn)
{
    const uint64_t pages = e->page_size / FREE_RECORD_PART * e->splits.failed_commits;
    MDB_val key = env_val(view_of_text("filler")), value = {.mv_size = pages * e->page_size};
    const int rc = mdb_put(txn, META_DBI, &key, &value, MDB_RESERVE);

    if (rc != 0)
        return rc;
    memset(value.mv_data, 0, value.mv_size);
    return mdb_del(txn, META_DBI, &key, NULL);
}

int env_split_commit(struct env *e, MDB_txn *txn)
{
    int rc = e->splits.failed_commits > 0 ? enlarge_free_record(e, txn) : 0;

    if (rc == 0)
        rc = mdb_txn_commit(txn);
    else
        mdb_txn_abort(txn);
    if (rc == 0)
        e->splits.failed_commits = 0;
    if (rc != MDB_PAGE_FULL || e->splits.failed_commits == SPLIT_COMMIT_TRIES_MAX)
        return rc;
    e->splits.failed_commits++;
    return ENV_REPEAT;
}

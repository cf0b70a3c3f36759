/* env_reuse.c -- makes LMDB write to adjacent pages in a file that is being rewritten.
 *
 * LMDB reuses the pages of one transaction at a time, as soon as it may. Scattered pages thus stay
 * scattered, and each costs a disk request. So a read transaction holds back the pages that many
 * commits free, until neighbours have joined into long runs. They are then released together and
 * sorted, and the following commits fill them in order, while the next batch is held back.
 *
 * LMDB has no call that sorts its free list. But to find space for a long value, it merges the
 * records of that list until they contain a sufficient run, and saves the result in order. So the
 * longest runs are reserved for values, which are deleted before anything is written.
 *
 * Without this file, scattered writes among a million keys need three times as many requests. */
#include <stdcountof.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "store/lmdb/env.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/library.h"
#include "store/lmdb/limits.h"

/* Returns 0 after an error. */
static uint64_t freed_by_last_commit(struct env *e)
{
    struct env_reader *r = NULL;
    size_t count = 0;

    if (env_read_begin(e, &r) != 0)
        return 0;
    size_t id = mdb_txn_id(r->txn);
    MDB_val key = {sizeof id, &id}, pages;

    env_work_begin(e);
    if (env_step(e, r, ENV_FREE_PAGES, MDB_SET_KEY, &key, &pages) == 0 && pages.mv_size >= sizeof count)
        memcpy(&count, pages.mv_data, sizeof count);
    env_work_end(e);
    env_read_end(e, r);
    return count * e->page_size;
}

/* The page header of a long value begins with the number of its first page. */
static bool extends_file(const MDB_val *value, uint64_t file_pages)
{
    size_t first_page = 0;

    memcpy(&first_page, (const uint8_t *)value->mv_data - library_page_header(), sizeof first_page);
    return first_page >= file_pages;
}

/* The sizes descend, so each value finds a run that the earlier ones have not touched. But a reader
 * in another process may still need the run. LMDB would then extend the file, and write the
 * uninitialized value, so the transaction is given up. Returns LMDB's code. */
static int reserve_and_delete(struct env *e, MDB_txn *txn, const uint64_t *runs)
{
    const uint64_t file_pages = env_file_size(e) / e->page_size;
    const uint64_t margin = ENV_SORT_MARGIN_PAGES * e->page_size;
    uint8_t count = 0; /* also the name of the next value, which no other record has */
    int rc = 0;

    for (; rc == 0 && count < ENV_SORT_RUNS && runs[count] > 2 * margin; count++) {
        MDB_val value = {.mv_size = MIN(runs[count], ENV_SORT_RUN_MAX) - margin};

        rc = mdb_put(txn, META_DBI, &(MDB_val){sizeof count, &count}, &value, MDB_RESERVE);
        if (rc == 0 && extends_file(&value, file_pages))
            rc = ENV_REPEAT;
    }
    for (uint8_t name = 0; rc == 0 && name < count; name++)
        rc = mdb_del(txn, META_DBI, &(MDB_val){sizeof name, &name}, NULL);
    return rc;
}

/* Sorting takes time in proportion to both the records and the pages, so it is limited to the
 * oldest part of a long list. That part is reused first. */
static enum err sort_free_pages(struct env *e, uint64_t batch_bytes)
{
    const struct free_list_part oldest = {.records = 2 * (uint64_t)ENV_HELD_COMMITS_MAX, .bytes = 2 * batch_bytes};
    uint64_t runs[ENV_SORT_RUNS];
    MDB_txn *txn = NULL;

    env_free_runs(e, env_file_size(e), oldest, runs, countof(runs));
    enum err err = env_write_begin(e, &txn);
    if (err != 0)
        return err;
    env_work_begin(e);
    err = env_error(e, reserve_and_delete(e, txn, runs));
    env_work_end(e);
    return env_write_end(e, txn, err);
}

void env_release_pages(struct env *e)
{
    mdb_txn_abort(e->held.txn); /* NULL is fine */
    e->held = (struct env_held_pages){};
}

/* Errors only cost speed. If one is permanent, the next write transaction reports it. */
void env_hold_pages(struct env *e, uint64_t bytes)
{
    CHECK((e->options.flags & MDB_NOMETASYNC) != 0); /* otherwise env_free_runs counts too much */
    if (bytes < ENV_HELD_MIN_BYTES) {
        env_release_pages(e);
        return;
    }
    if (e->held.txn != NULL) {
        e->held.bytes += freed_by_last_commit(e);
        e->held.commits++;
        if (e->held.bytes < bytes && e->held.commits < ENV_HELD_COMMITS_MAX)
            return;
        env_release_pages(e);
        (void)sort_free_pages(e, bytes);
    }
    (void)mdb_txn_begin(e->file->mdb, NULL, MDB_RDONLY, &e->held.txn);
}

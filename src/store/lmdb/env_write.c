/* env_write.c -- the write transaction of an environment. Each change passes env_spill.c, which
 * bounds its memory, and env_split.c, which keeps it from failing. */
#include <stdatomic.h>
#include <string.h>

#include "base/err.h"
#include "store/disk/ballast.h"
#include "store/disk/whole_write.h"
#include "store/lmdb/env.h"
#include "store/lmdb/env_private.h"

enum err env_write_begin(struct env *e, MDB_txn **out)
{
    enum err err = env_failure(e);

    if (err == 0)
        err = env_stay_ahead(e);
    if (err == 0)
        err = env_error(e, mdb_txn_begin(e->file->mdb, NULL, 0, out));
    if (err == 0)
        whole_write_ballast = e->ballast;
    return env_write_failed(e, err);
}

/* After a commit that failed for lack of space the environment is usable, unless writing the meta
 * page failed: then LMDB refuses every further transaction. */
static bool is_unusable(struct env *e)
{
    MDB_txn *txn;
    int rc = mdb_txn_begin(e->file->mdb, NULL, MDB_RDONLY, &txn);

    if (rc == 0)
        mdb_txn_abort(txn);
    return rc == MDB_PANIC;
}

static enum err commit(struct env *e, MDB_txn *txn)
{
    enum err err = 0;

    env_work_begin(e); /* a commit reads the list of free pages and may change others */
    err = env_error(e, env_split_commit(e, txn));
    env_work_end(e);
    if (err == ERR_NO_SPACE && is_unusable(e))
        return ERR_IO;
    return err;
}

enum err env_write_end(struct env *e, MDB_txn *txn, enum err err)
{
    env_spill_end(txn);
    if (err == 0)
        err = commit(e, txn);
    else
        mdb_txn_abort(txn);
    if (err == 0)
        e->committed_changes += e->writing.changes;
    memset(&e->writing, 0, sizeof e->writing);
    whole_write_ballast = NULL;
    ballast_fill(e->ballast); /* with what the writes have left of its blocks */
    if (env_format_is_changing(e))
        atomic_fetch_add(&e->format_changes, 1);
    return env_write_failed(e, err);
}

enum err env_write(struct env *e, env_writer *write, void *context)
{
    enum err err = ERR_AGAIN;

    while (err == ERR_AGAIN) {
        MDB_txn *txn = NULL;

        err = env_write_begin(e, &txn);
        if (err == 0)
            err = env_write_end(e, txn, write(context, txn));
    }
    return err;
}

/* LMDB would read a spilled value back, and write the shorter one into its pages. Returns
 * LMDB's code. */
static int delete_longer(struct env *e, MDB_cursor *c, MDB_val key, size_t value_size)
{
    MDB_val old = {};
    const int rc = e->writing.spilled_long ? mdb_cursor_get(c, &key, &old, MDB_SET) : MDB_NOTFOUND;

    if (rc != 0)
        return rc == MDB_NOTFOUND ? 0 : rc;
    return old.mv_size / e->page_size > value_size / e->page_size ? env_delete(e, c) : 0;
}

int env_put(struct env *e, MDB_cursor *c, MDB_val *key, MDB_val *value, unsigned flags)
{
    int rc = (flags & MDB_APPEND) == 0 ? delete_longer(e, c, *key, value->mv_size) : 0;

    if (rc == 0)
        rc = env_spill(e, mdb_cursor_txn(c), value->mv_size);
    if (rc == 0)
        rc = env_split_put(e, c, key, value, flags);
    e->writing.changes++;
    return rc;
}

int env_delete(struct env *e, MDB_cursor *c)
{
    int rc = env_spill(e, mdb_cursor_txn(c), 0);

    if (rc == 0)
        rc = env_split_delete(e, c);
    e->writing.changes++;
    return rc;
}

/* env_spill.c -- keeps the memory of a write transaction small, however much it changes.
 *
 * LMDB allocates each page that a transaction changes. If these become too many it spills them: it
 * writes them to their places in the file, which no reader and no start looks at before the commit.
 * So the transaction stays atomic. But LMDB waits with that until it has 131 071 pages or long
 * values, which is 512 MB at the least, and it has no option for this limit.
 *
 * It spills before a put, if the size of the value would take it beyond the limit. So raftd asks
 * for a put of a very large value that LMDB refuses right afterwards, without harm to the
 * transaction: the key is the name of a table. library.c checks at startup that this works. */
#include <stdlib.h>

#include "store/lmdb/env.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/limits.h"

#define LMDB_DIRTY_MAX 131071u /* its MDB_IDL_UM_MAX */
#define LMDB_ESTIMATE  2u      /* it expects a put to change twice the pages of the value */

/* The key of a table in the unnamed database: LMDB 1.0 stores the name with its NUL, 0.9 without.
 * Returns LMDB's code. */
static int find_key_of_table(MDB_txn *txn, const char *table, MDB_val *key)
{
    MDB_val record;
    int rc = 0;

    *key = env_val(view_of_text(table));
    rc = mdb_get(txn, META_DBI, key, &record);
    if (rc != MDB_NOTFOUND)
        return rc;
    key->mv_size++;
    rc = mdb_get(txn, META_DBI, key, &record);
    return rc == MDB_NOTFOUND ? MDB_CORRUPTED : rc;
}

int env_spill_beyond(MDB_txn *txn, const char *table, uint64_t allowed)
{
    MDB_val key, too_large;
    MDB_stat st;
    int rc = find_key_of_table(txn, table, &key);

    if (rc == 0)
        rc = mdb_stat(txn, META_DBI, &st);
    if (rc != 0)
        return rc;
    too_large = (MDB_val){.mv_size = (LMDB_DIRTY_MAX - allowed) / LMDB_ESTIMATE * st.ms_psize};
    rc = mdb_put(txn, META_DBI, &key, &too_large, MDB_RESERVE);
    if (rc == 0)
        return MDB_BAD_TXN; /* a commit would lose the table */
    return rc == MDB_INCOMPATIBLE ? 0 : rc;
}

int env_spill(struct env *e, MDB_txn *txn, size_t next_value_size)
{
    const char *table = e->options.tables[0].name;
    int rc = 0;

    if (e->writing.long_bytes >= ENV_LONG_BYTES_MAX) {
        rc = env_spill_beyond(txn, table, 0);
        e->writing.long_bytes = 0;
        e->writing.spilled_long = true;
    } else if (e->writing.changes % ENV_SPILL_CHECK_CHANGES == ENV_SPILL_CHECK_CHANGES - 1) {
        rc = env_spill_beyond(txn, table, ENV_DIRTY_BYTES_MAX / e->page_size);
    }
    if (next_value_size > e->page_size)
        e->writing.long_bytes += next_value_size;
    return rc;
}

/* ---- a leak of LMDB before 0.9.25 (its issue 9155), which Debian 12 has ---- */

/* The beginning of MDB_txn in those versions. */
struct old_txn {
    const void *parent, *child;
    size_t next_page, id;
    const MDB_env *env;
    const void *free_pages, *loose_pages;
    int loose_count;
    size_t *spilled; /* their numbers; the allocation begins one number earlier */
};

static bool forgets_to_free(void)
{
    int major = 0, minor = 0, patch = 0;

    mdb_version(&major, &minor, &patch);
    return MDB_VERINT(major, minor, patch) < MDB_VERINT(0, 9, 25);
}

/* Without the list LMDB takes a spilled page for a committed one, and copies it before a change. */
void env_spill_end(MDB_txn *txn)
{
    struct old_txn *old = (struct old_txn *)txn;

    if (!forgets_to_free())
        return;
    if (old->id != mdb_txn_id(txn) || old->env != mdb_txn_env(txn))
        return; /* a patched LMDB has other fields */
    if (old->spilled != NULL)
        free(old->spilled - 1);
    old->spilled = NULL;
}

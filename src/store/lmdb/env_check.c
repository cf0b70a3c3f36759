/* env_check.c -- finds corruption of LMDB's own structures that hides intact data, which the
 * checksums of the values cannot reveal. */
#include <string.h>
#include <sys/param.h>

#include "base/err.h"
#include "store/disk/file.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/library.h"

static bool has_key(MDB_txn *txn, const char *name, size_t size)
{
    MDB_val key = env_val(view_of(name, size)), value;

    return mdb_get(txn, META_DBI, &key, &value) == 0;
}

static bool has_record(MDB_txn *txn, const char *name)
{
    return has_key(txn, name, strlen(name));
}

/* LMDB 1.0 stores the name with its NUL. */
static bool has_table(MDB_txn *txn, const char *name)
{
    return has_record(txn, name) || has_key(txn, name, strlen(name) + 1);
}

/* A record with a corrupt name looks like one that was never written. A log would then forget its
 * vote, or replace its journal. The caller has found the format record. */
static bool has_unknown_records(const struct env *e, MDB_txn *txn)
{
    const struct env_options *o = &e->options;
    size_t known = 1u + has_record(txn, ENV_PAGE_HEADER);
    MDB_stat st;

    for (unsigned i = 0; i < o->table_count; i++)
        known += has_table(txn, o->tables[i].name);
    for (const char *const *name = o->records; *name != NULL; name++)
        known += has_record(txn, *name);
    return mdb_stat(txn, META_DBI, &st) != 0 || st.ms_entries != known;
}

/* LMDB uses the meta page with the higher transaction ID, so a corrupt ID can undo the last commit.
 * If every commit is synced, the two IDs are consecutive. */
static bool has_corrupt_txn_id(const struct env_file *f)
{
    const uint64_t offset = library_page_header() + LMDB_META_TXN_ID;
    uint64_t ids[2];
    MDB_envinfo info;
    MDB_stat st;

    mdb_env_info(f->mdb, &info);
    mdb_env_stat(f->mdb, &st);
    for (uint64_t page = 0; page < 2; page++)
        if (file_read(f->sync_fd, page * st.ms_psize + offset, &ids[page], sizeof ids[page]) != 0)
            return true;
    if (MAX(ids[0], ids[1]) != info.me_last_txnid)
        return false; /* this library has another layout */
    return MIN(ids[0], ids[1]) + 1 != info.me_last_txnid;
}

enum err env_check(const struct env *e, const struct env_file *f, MDB_txn *txn, struct why *why)
{
    const bool is_synced = (e->options.flags & (MDB_NOSYNC | MDB_NOMETASYNC)) == 0;

    if (is_synced && has_corrupt_txn_id(f))
        return why_set(why, ERR_CORRUPT, "%s is corrupt: a meta page has an invalid transaction ID", e->path);
    if (e->options.records != NULL && has_unknown_records(e, txn))
        return why_set(why, ERR_CORRUPT, "%s is corrupt: a record is missing or has an unknown name", e->path);
    return 0;
}

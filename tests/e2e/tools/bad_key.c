/* bad_key.c -- a failpoint in LMDB, to be preloaded: a write transaction's search for the key
 * BAD_KEY, which precedes any change of it, fails in a way that raftd has no remedy for.
 * BAD_KEY_SIGNAL=N: the process gets that signal instead. */
#include <dlfcn.h>
#include <lmdb.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

static bool is_writing(MDB_txn *txn)
{
    MDB_envinfo info;

    return mdb_env_info(mdb_txn_env(txn), &info) == 0 && mdb_txn_id(txn) > info.me_last_txnid;
}

int mdb_cursor_get(MDB_cursor *cursor, MDB_val *key, MDB_val *data, MDB_cursor_op op)
{
    const char *bad = getenv("BAD_KEY"), *signal_number = getenv("BAD_KEY_SIGNAL");
    const bool is_search = op == MDB_SET || op == MDB_SET_KEY || op == MDB_SET_RANGE;
    int (*real)(MDB_cursor *, MDB_val *, MDB_val *, MDB_cursor_op) = NULL;

    if (bad == NULL || !is_search || key->mv_size != strlen(bad) || memcmp(key->mv_data, bad, key->mv_size) != 0 ||
        !is_writing(mdb_cursor_txn(cursor))) {
        *(void **)&real = dlsym(RTLD_NEXT, "mdb_cursor_get");
        return real(cursor, key, data, op);
    }
    if (signal_number != NULL)
        raise((int)strtol(signal_number, NULL, 10));
    return MDB_CURSOR_FULL;
}

/* bad_key.c -- a failpoint in LMDB, to be preloaded: a put of the key BAD_KEY fails in a way that
 * raftd has no remedy for. BAD_KEY_SIGNAL=N: the process gets that signal instead. */
#include <dlfcn.h>
#include <lmdb.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

int mdb_cursor_put(MDB_cursor *cursor, MDB_val *key, MDB_val *data, unsigned flags)
{
    const char *bad = getenv("BAD_KEY"), *signal_number = getenv("BAD_KEY_SIGNAL");
    int (*real)(MDB_cursor *, MDB_val *, MDB_val *, unsigned) = NULL;

    if (bad == NULL || key->mv_size != strlen(bad) || memcmp(key->mv_data, bad, key->mv_size) != 0) {
        *(void **)&real = dlsym(RTLD_NEXT, "mdb_cursor_put");
        return real(cursor, key, data, flags);
    }
    if (signal_number != NULL)
        raise((int)strtol(signal_number, NULL, 10));
    return MDB_CURSOR_FULL;
}

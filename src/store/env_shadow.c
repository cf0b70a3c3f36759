/* env_shadow.c -- a shadow environment, which is filled and then swapped in.
 *
 * One large transaction in the existing environment would not do: LMDB keeps up to 512 MB of its
 * pages in memory, writes them all at once at the end, and leaves a file with space for old and new
 * content for good. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/text.h"
#include "store/env_private.h"
#include "store/file.h"

#define SHADOW ".next"

int env_remove_shadow(const char *path)
{
    char shadow[PATH_MAX];
    int err = path_add(shadow, path, SHADOW);

    return err == 0 ? env_remove(shadow) : err;
}

int env_open_shadow(struct env *e, struct env **out)
{
    struct env_options o = e->options;
    struct why why = {""};
    char path[PATH_MAX];
    int err = path_add(path, e->path, SHADOW);

    if (err == 0)
        err = env_remove(path);
    if (err != 0)
        return err;
    o.flags |= MDB_NOSYNC; /* what a crash leaves of it is removed */
    o.map_least += o.headroom;
    err = env_open(path, &o, out, &why);
    if (err == 0)
        (*out)->loading = true;
    return err;
}

int env_write_out(struct env *e)
{
    return file_write_out(e->file->fd, 0, 0);
}

void env_discard_shadow(struct env *e, struct env *shadow)
{
    if (shadow == NULL)
        return;
    env_close(shadow);
    (void)env_remove_shadow(e->path); /* on failure the next call or the next start does it */
}

/* The rename of the data file is the moment of the swap. LMDB's lock file follows; if a crash comes
 * between the two, the next start, which is alone, makes a new one. */
static int move_files(const struct env *e, const struct env *shadow)
{
    static const char *const files[] = {"data.mdb", "lock.mdb"};
    char from[PATH_MAX], to[PATH_MAX];

    for (unsigned i = 0; i < sizeof files / sizeof files[0]; i++) {
        int err = path_join(from, sizeof from, shadow->path, files[i]);

        if (err == 0)
            err = path_join(to, sizeof to, e->path, files[i]);
        if (err == 0 && rename(from, to) != 0)
            err = err_from_errno(errno);
        if (err != 0)
            return err;
        FAILPOINT("store-moving");
    }
    return dir_sync(e->path);
}

int env_swap(struct env *e, struct env *shadow)
{
    struct env_file *old = e->file;
    int err = env_sync(shadow);

    CHECK(shadow->open == 0);
    if (err == 0)
        err = env_error(shadow, mdb_env_set_flags(shadow->file->mdb, MDB_NOSYNC, 0));
    if (err != 0)
        return err;
    FAILPOINT("store-loaded");
    atomic_fetch_add(&e->moves, 1);
    err = move_files(e, shadow);
    FAILPOINT("store-moved");
    if (err != 0)
        return env_write_failed(e, ERR_IO); /* it is unknown which file the next start will find */
    env_watch(e, shadow->file);
    pthread_mutex_lock(&e->lock);
    e->file = shadow->file;
    old->replaced = true;
    for (struct env_reader *r = e->idle; r != NULL; r = r->next)
        env_reader_clear(r);
    pthread_mutex_unlock(&e->lock);
    atomic_fetch_add(&e->moves, 1);
    shadow->file = NULL;
    e->trim_next = 0;
    atomic_store(&e->failed, 0); /* it concerned the old file */
    env_note_sizes(e);
    env_file_release(e, old);
    return 0;
}

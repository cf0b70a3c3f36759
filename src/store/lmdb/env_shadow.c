/* env_shadow.c -- a shadow environment, which is filled and then swapped in.
 *
 * One large transaction in the existing environment would not do: it would be flushed all at once
 * at its end, and leave a file with space for old and new content for good. */
#include <errno.h>
#include <stdatomic.h>
#include <stdcountof.h>
#include <stdio.h>

#include "base/check.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "store/disk/file.h"
#include "store/lmdb/env.h"
#include "store/lmdb/env_private.h"

#define SMALL_PAGE 4096u

enum err env_open_shadow(struct env *e, struct env **out)
{
    const struct path path = path_add(e->path, ENV_SHADOW);
    struct env_options o = e->options;
    MDB_envinfo info;
    enum err err = env_remove(path.text);

    if (err != 0)
        return err;
    o.flags |= MDB_NOSYNC; /* what a crash leaves of it is removed */
    /* Measuring the free address space now could make another thread's allocation fail. */
    CHECK(mdb_env_info(e->file->mdb, &info) == 0);
    o.map_size = info.me_mapsize;
    o.address_part = 0;
    o.quota += o.headroom;
    err = env_open(path.text, &o, out, NULL);
    /* A snapshot is read once, so no transaction can be repeated. Its keys are appended, and in
     * small pages the rows of its other tables are too large for a split to fail. */
    if (err == 0 && (*out)->page_size > SMALL_PAGE)
        env_split_never_repeat(*out);
    return err;
}

void env_discard_shadow(struct env *e, struct env *shadow, atomic_ullong *steps)
{
    if (shadow == NULL)
        return;
    if (shadow->file->users == 1) /* otherwise the last reader frees it */
        file_free_deleted(shadow->file->fd, steps);
    env_close(shadow);
    (void)env_remove(path_add(e->path, ENV_SHADOW).text); /* or the next call or start does it */
}

/* The rename of the data file is the moment of the swap. LMDB's lock file follows; if a crash comes
 * between the two, the next start, which is alone, makes a new one. */
static enum err move_files(const struct env *e, const struct env *shadow)
{
    static const char *const files[] = {ENV_DATA, ENV_LOCK};

    for (unsigned i = 0; i < countof(files); i++) {
        if (rename(path_add(shadow->path, files[i]).text, path_add(e->path, files[i]).text) != 0)
            return err_from_errno(errno);
        FAILPOINT("store-moving");
    }
    return dir_sync(e->path);
}

enum err env_swap(struct env *e, struct env *shadow)
{
    struct env_file *old = e->file;
    enum err err = env_sync(shadow);

    CHECK(shadow->open == 0);
    env_release_pages(shadow);
    for (struct env_reader *r = shadow->idle; r != NULL; r = r->next)
        env_reader_clear(r);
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
    env_release_pages(e);
    env_adopt(e, shadow->file);
    pthread_mutex_lock(&e->lock);
    e->file = shadow->file;
    e->page_size = shadow->page_size;
    for (struct env_reader *r = e->idle; r != NULL; r = r->next)
        env_reader_clear(r);
    pthread_mutex_unlock(&e->lock);
    atomic_fetch_add(&e->moves, 1);
    shadow->file = old;
    e->trim_next = 0;
    atomic_store(&e->failed, 0); /* it concerned the old file */
    return 0;
}

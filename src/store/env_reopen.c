/* env_reopen.c -- gives back the memory of a large transaction.
 *
 * LMDB allocates each page that a transaction changes, and keeps these pages for later transactions
 * until the environment is closed: up to 512 MB after one large deletion. So the file is opened a
 * second time, and the first is closed. The second has a new lock file, and with it a table of
 * readers of its own, so it takes over only at a moment without any reader. */
#include <malloc.h>
#include <time.h>
#include <unistd.h>

#include "store/env.h"
#include "store/env_private.h"
#include "store/file.h"

#define TAKE_OVER_TRIES    20u
#define TAKE_OVER_PAUSE_NS 200000
#define LOCK_FILE_BYTES    (1u << 20) /* LMDB maps it: on a full disk that would end in SIGBUS */

static size_t map_size_of(const struct env_file *f)
{
    MDB_envinfo info = {.me_mapsize = 0};

    mdb_env_info(f->mdb, &info);
    return info.me_mapsize;
}

/* Makes `fresh` the file of e, unless a reader is open. */
static bool take_over(struct env *e, struct env_file *fresh)
{
    bool is_unread = false;

    pthread_mutex_lock(&e->lock);
    is_unread = e->open == 0;
    if (is_unread) {
        for (struct env_reader *r = e->idle; r != NULL; r = r->next)
            env_reader_clear(r);
        e->file = fresh;
    }
    pthread_mutex_unlock(&e->lock);
    return is_unread;
}

static bool await_take_over(struct env *e, struct env_file *fresh)
{
    for (unsigned tries = 0; tries < TAKE_OVER_TRIES; tries++) {
        if (take_over(e, fresh))
            return true;
        nanosleep(&(struct timespec){.tv_nsec = TAKE_OVER_PAUSE_NS}, NULL);
    }
    return false;
}

/* NULL: it cannot be opened, or under a limit on the address space only with a smaller map. */
static struct env_file *open_again(struct env *e)
{
    struct env_file *fresh = NULL;
    int err = 0;

    if (env_disk_free(e) < LOCK_FILE_BYTES || env_is_replaced(e))
        return NULL;
    if (access(path_add(e->path, ENV_DATA).text, F_OK) != 0) /* LMDB would make an empty one */
        return NULL;
    if (file_remove(path_add(e->path, ENV_LOCK).text) != 0)
        return NULL;
    fresh = env_file_new();
    env_work_begin(e);
    err = env_file_open(e, fresh, NULL);
    env_work_end(e);
    if (err == 0 && map_size_of(fresh) >= map_size_of(e->file))
        return fresh;
    env_file_release(fresh);
    return NULL;
}

bool env_free_page_memory(struct env *e)
{
    struct env_file *old = e->file, *fresh = NULL;

    if (e->open > 0)
        return false;
    fresh = open_again(e);
    if (fresh == NULL)
        return true; /* the old one works as well, and another try would fail, too */
    if (!await_take_over(e, fresh)) {
        env_file_release(fresh);
        return false;
    }
    env_file_release(old);
    malloc_trim(0);
    return true;
}

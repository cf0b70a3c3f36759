/* env_private.h -- the fields of an environment, shared by env*.c. */
#ifndef STORE_ENV_PRIVATE_H
#define STORE_ENV_PRIVATE_H

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/stat.h>

#include "store/env.h"
#include "store/guard.h"

#define META_DBI  1u /* the unnamed database: what mdb_dbi_open gives for no name */
#define FIRST_DBI 2u /* LMDB numbers the tables in the order in which they are opened */
#define FREE_DBI  0u /* LMDB's list of free pages, readable through mdb_stat */

/* One open file of an environment. env_swap replaces it; readers that began in it keep it open. */
struct env_file {
    MDB_env *mdb;
    int fd;             /* LMDB's own */
    int sync_fd;        /* for env_sync only: each descriptor gets a write error once; -1: none */
    struct guard guard; /* finds it by its addresses */
    atomic_ullong end;  /* the file has at least so many bytes */
    unsigned users;     /* the environment, readers and syncs; the last one closes it */
    bool replaced;
};

struct env {
    /* changed by the writer, under the lock; so the writer reads it without */
    struct env_file *file;
    char *path;
    char data_path[PATH_MAX]; /* of data.mdb in it */
    struct env_options options;
    struct guard guard; /* finds it by the threads that work on it */
    uint64_t format;    /* of the file that was opened first */
    uint64_t page_size, map_pages;
    /* bytes of the file that are allocated and written, maybe with zeros; writer only */
    uint64_t ready;
    bool loading; /* a shadow: nothing is synced, and the file is not extended ahead */
    /* where env_trim continues: a record of free pages, and the position in it; 0: at the start;
     * writer only */
    size_t trim_next, trim_at;
    bool no_holes; /* the file system cannot punch holes; writer only */
    /* the file could not grow at the last attempt: a quota, or a full disk */
    atomic_bool cannot_grow;
    atomic_uint moves; /* odd during env_swap */
    /* the permanent error of a failed write: ERR_IO or ERR_CORRUPT; 0: none */
    atomic_int failed;

    pthread_mutex_t lock; /* a leaf: guards the pool below */
    struct env_reader *idle;
    unsigned open;
    struct env_reader *readers;
};

void env_reader_clear(struct env_reader *r);       /* ends its transaction for good */
void env_watch(struct env *e, struct env_file *f); /* registers f with the guard as the file of e */
struct env_file *env_file_use(struct env *e);      /* until env_file_release */
void env_file_release(struct env *e, struct env_file *f);
/* Whether a short write to the environment at `path` was caused by lack of space. */
bool env_disk_is_full(const char *path);
/* Extends the file before LMDB needs it. 0 or ERR_IO; for the writer, between transactions. */
int env_stay_ahead(struct env *e);
void env_note_sizes(struct env *e);           /* reads the sizes of a newly opened file */
int env_write_failed(struct env *e, int err); /* returns err, and remembers it if it is permanent */

int env_error_at(const char *path, int rc); /* env_error for the environment at `path` */
/* env_meta_put before there is an environment; returns LMDB's code. */
int env_txn_put_meta(MDB_txn *txn, const char *name, struct view value);

#endif

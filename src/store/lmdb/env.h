/* env.h -- creates, opens, reads and writes one LMDB environment (a directory with a data file that
 * holds several tables), and translates its errors. Private to store/. env_open.c creates and opens
 * the environment, env.c runs transactions, env_space.c manages disk space, env_spill.c and
 * env_split.c prevent the errors listed below, and env_shadow.c replaces the whole environment.
 *
 * Properties of LMDB 0.9.24 (measured) that this module deals with:
 * - The size of the memory map is fixed at open: mdb_env_set_mapsize crashes if a reader is open or
 *   after a failure. Without MDB_WRITEMAP the map costs only address space.
 * - LMDB never syncs a directory, and a crash while it creates its file may leave one that it
 *   cannot open. So an environment is created under another name, synced, and renamed.
 * - LMDB lets two processes open one directory; datadir.h's lock prevents that. No one may open
 *   and close lock.mdb while the environment is open: that would drop LMDB's fcntl locks.
 * - A multi-page value needs adjacent pages. LMDB never moves pages or shrinks its file, so the
 *   file grows beyond its content. Pages freed since the oldest reader began are not reused either.
 * - LMDB turns a short write into EIO. whole_write.c ensures that it never sees one.
 * - After a failed write of the meta page the environment is unusable (MDB_PANIC) until the
 *   process ends.
 * - Readers see a commit shortly before they get the handles of the tables that it has created. A
 *   reader that began in between could never open those tables, so env_read_begin restarts it.
 *
 * The errors that LMDB can return for valid data, and why a write never fails with them:
 *   MDB_PAGE_FULL    env_split.c handles it. The error occurs only in a page of 32 rows or more,
 *                    and only for an insertion before the last row. The unnamed database never has
 *                    such a page, and the log only appends.
 *   MDB_TXN_FULL     env_spill.c limits the number of dirty pages in memory.
 *   MDB_MAP_FULL     The map is many times the store's size limit (kv_store.c, env_open.c).
 *   MDB_BAD_VALSIZE  key_table.c splits long keys, no key is empty, and values are far below 4 GB.
 *   MDB_CURSOR_FULL  It needs a tree of 32 levels, which has at least two thousand million leaves.
 *   MDB_READERS_FULL, MDB_DBS_FULL  Both limits are set to what raftd needs at open.
 *
 * raftd's own records are in the unnamed database, next to LMDB's records of the named databases,
 * because every commit rewrites that page anyway. All integers in raftd's records are
 * little-endian. Only the keys of MDB_INTEGERKEY tables are in the machine's byte order, like
 * LMDB's own pages.
 *
 * One thread writes, and any thread may read. The list of readers has its own lock, and nothing
 * else is locked or waited for while that is held. store/README lists the other locks. */
#ifndef STORE_LMDB_ENV_H
#define STORE_LMDB_ENV_H

#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/bytes.h"
#include "base/err.h"
#include "store/disk/ballast.h"
#include "store/disk/file.h"
#include "store/lmdb/guard.h"
#include "store/lmdb/limits.h"

#define ENV_FREE_PAGES ENV_TABLES_MAX /* the table number of LMDB's free list */
#define ENV_DATA       "/data.mdb"
/* The suffix of the directory in which env_open_shadow builds a replacement for an environment. A
 * crash may leave that directory behind. */
#define ENV_SHADOW ".next"

struct env_table {
    const char *name;
    unsigned flags; /* flags for mdb_dbi_open */
    uint64_t since; /* the first format that has this table; newer tables must be listed last */
};

struct env_options {
    const char *kind;        /* 8 characters: the kind of content, written into the environment */
    uint64_t format;         /* the format of a new environment */
    uint64_t oldest, newest; /* the formats that this version reads */
    uint64_t map_size;       /* bytes of address space, where that is plentiful (env_open.c) */
    /* The map takes at most the free address space divided by this; 0: no such limit. */
    unsigned address_part;
    /* Regardless of the above, the map covers this many bytes, unless the disk is smaller. */
    uint64_t quota;
    /* The map extends at least this many bytes beyond the quota and the file's current size. */
    uint64_t headroom;
    /* Flags for mdb_env_open, in addition to MDB_NOTLS; with MDB_RDONLY no file is created. */
    unsigned flags;
    unsigned readers; /* the maximum number of open read transactions */
    /* How to report a crash on a corrupt page (guard.h). The caller sets `marker_path`, `text` and
     * `advice`. */
    struct guarded_file guard;
    /* A NULL-terminated list of the names of raftd's own records (env_meta_put). env_open treats
     * any other name as corruption, so a new record needs a new format. If the list is NULL, names
     * are not checked. */
    const char *const *records;
    unsigned table_count;
    struct env_table tables[ENV_TABLES_MAX];
};

/* A read transaction. The LMDB transaction is kept after use and renewed for the next read, so that
 * a read allocates only a cursor. */
struct env_reader {
    MDB_txn *txn;
    MDB_cursor *cursor;    /* the cursor that env_reader_cursor provides */
    unsigned id;           /* its index in env.readers */
    struct env_file *file; /* NULL: the reader is not open */
    /* A lower bound for the id of the LMDB transaction whose committed state this reader sees.
     * Guarded by env.lock. */
    uint64_t since;
    /* A number that identifies the committed state that this reader sees. If the reader is opened
     * again and the number is unchanged, it sees the same data. The number is never 0. */
    uint64_t state_number;
    struct env_reader *next;
};

/* One open file of an environment. After env_swap has replaced the file, it stays open until its
 * last reader ends. */
struct env_file {
    MDB_env *mdb;
    int fd; /* LMDB's own descriptor */
    /* A separate descriptor for env_sync, or -1. The kernel reports a write error once for each
     * descriptor. */
    int sync_fd;
    struct guarded_file guard; /* lets guard.c identify the file by a faulting address */
    /* The size of LMDB's page header, in bytes, that raftd assumes when it fits values to this
     * file's pages. */
    uint64_t page_header;
    atomic_ullong end; /* a lower bound for the file's size */
    /* A reference count. The environment, each reader and each env_sync in progress hold one
     * reference. Releasing the last reference closes the file. */
    atomic_uint users;
};

/* The state that the writer keeps after LMDB has failed to split a page (env_split.c). */
struct env_splits {
    /* The writer numbers its puts and deletes consecutively. Those with numbers in this range are
     * first tried in a nested transaction, where a failed split does no harm. */
    uint64_t trials_begin, trials_end;
    unsigned failed_commits; /* consecutive commits in which a page split has failed */
};

/* Free pages that LMDB must not reuse yet (env_reuse.c). */
struct env_held_pages {
    MDB_txn *txn;   /* a read transaction that never reads; NULL: no pages are held */
    uint64_t bytes; /* that were freed since it began */
    unsigned commits;
};

/* An open environment. Only the files env*.c modify it. */
struct env {
    /* The current file. Only the writer changes this field, under `lock`, so the writer alone may
     * read it without the lock. */
    struct env_file *file;
    char *path;
    /* The options given to env_open. options.guard describes the file in the message about a crash
     * on a corrupt page (env_work_begin). */
    struct env_options options;
    uint64_t format; /* the file's format when it was opened */
    /* The file's page size in bytes. It can change when env_swap replaces a file that came from a
     * host with a different page size. */
    _Atomic uint64_t page_size;
    /* Bytes of the file that are allocated and written, possibly with zeros. Writer only. */
    uint64_t ready;
    uint64_t used_before; /* env_file_size when the last write transaction began; writer only */
    /* The position in LMDB's list of free pages at which env_trim next continues to release disk
     * space: a record of that list, and a position within the record. 0 means the start. Writer
     * only. */
    size_t trim_next, trim_at;
    atomic_bool no_holes;    /* true if the file system cannot punch holes */
    struct ballast *ballast; /* reserved space for a full disk (ballast.h); may be NULL */
    /* True if the last attempt to extend the file failed, because of a quota or a full disk. */
    atomic_bool cannot_grow;
    atomic_uint moves; /* a counter that is odd while env_swap replaces the file */
    /* `format_changes` is a counter that is odd while a write transaction that changes the format
     * (env_put_format) is open. `format_txn` is the id of that transaction. */
    atomic_uint format_changes;
    atomic_size_t format_txn;
    /* The permanent error of a failed write, ERR_IO or ERR_CORRUPT, or 0 if there is none. */
    _Atomic enum err failed;

    /* The number of changes (calls of env_put or env_delete) in all committed transactions. The
     * changes of the open transaction are numbered from here on, so they get the same numbers again
     * if the transaction is repeated. Writer only. */
    uint64_t committed_changes;
    struct {
        uint64_t changes;
        uint64_t long_bytes; /* bytes of multi-page values in memory */
        bool spilled_long;   /* true if such values were written out early (env_spill.c) */
    } writing;               /* the open write transaction */
    struct env_splits splits;
    struct env_held_pages held; /* writer only */

    pthread_mutex_t lock; /* guards the readers below */
    struct env_reader *idle;
    atomic_uint open; /* the number of open readers; may be read without the lock */
    struct env_reader readers[];
};

/* Opens the environment. A missing one is created, except that with MDB_RDONLY the result is
 * ERR_NOT_FOUND. Returns ERR_FORMAT for another kind of content, a newer format, or a file from
 * LMDB 0.9 if the library is 1.0 (or vice versa), and ERR_NO_RESOURCES for a lack of address space.
 * The other errors are ERR_CORRUPT, ERR_NO_SPACE, ERR_PERMISSION and ERR_IO. Every error sets
 * *why. */
enum err env_open(const char *path, const struct env_options *options, struct env **out, struct why *why);
/* Checks that LMDB can safely modify every page. It reads most of the file, and the file must not
 * change meanwhile. Returns 0, ERR_CORRUPT or a read error. With LMDB 1.0 it always returns 0. */
enum err env_check_pages(struct env *e, struct why *why);
/* env_check_page_range checks pages like env_check_pages, but in a short read transaction, on any
 * thread, and while the file changes. It checks all branch pages and the free list, but only the
 * leaf pages that begin in the range begin..end. ERR_AGAIN means that a concurrent commit or
 * `cancel` has interrupted the check. Retry later after ERR_AGAIN or ERR_NO_RESOURCES. */
struct env_page_check {
    uint64_t begin, end;       /* offsets in the file */
    const atomic_bool *cancel; /* may be NULL */
};
enum err env_check_page_range(struct env *e, const struct env_page_check *check, uint64_t *failed_page);
void env_close(struct env *e); /* `e` may be NULL; no reader may be open */
/* These two calls enclose code in which this thread reads pages of `e`, so that a crash (SIGSEGV,
 * SIGFPE) in that code is reported as corruption of the file (guard.h). They do not nest: the first
 * env_work_end ends the section. */
void env_work_begin(struct env *e);
void env_work_end(struct env *e);
/* Returns whether the `size` bytes at `data` lie within the file that `r` reads. If a page is
 * corrupt, LMDB may return a key or value that extends beyond the file. */
bool env_holds(struct env_reader *r, const void *data, size_t size);
/* Removes a closed environment, and returns 0 if there is none. An interrupted removal can be
 * repeated. */
enum err env_remove(const char *path);

/* Raises the format and creates the new format's tables. This takes effect if `txn` commits. */
enum err env_put_format(struct env *e, MDB_txn *txn, uint64_t format);
/* Reads the format as of the transaction `txn`. It may return ERR_CORRUPT. */
enum err env_get_format(struct env *e, MDB_txn *txn, unsigned *out);

MDB_dbi env_table(const struct env *e, unsigned which);
/* Converts a view to an MDB_val. LMDB does not write through the result, although its type is not
 * const. */
MDB_val env_val(struct view v);

/* Converts an LMDB or errno code to an enum err. For a write, ERR_IO and ERR_CORRUPT are permanent:
 * all later writes fail with the same error. */
enum err env_error(struct env *e, int rc);
/* Returns LMDB's or the system's own message for `err`, if `err` is the last result of env_error in
 * this thread. Otherwise it returns err_text(err). */
const char *env_error_text(enum err err);

/* Returns the permanent error of an earlier write, ERR_IO or ERR_CORRUPT, or 0 if there is none. */
enum err env_failure(struct env *e);
/* Begins a write transaction. After a write that ended in ERR_IO or ERR_CORRUPT every call returns
 * that error, because the state on the disk is unknown. */
enum err env_write_begin(struct env *e, MDB_txn **out);
/* Commits `txn` if `err` is 0, and otherwise aborts it. The result ERR_AGAIN means that LMDB has
 * failed to split a page, and that the caller must repeat the whole transaction. */
enum err env_write_end(struct env *e, MDB_txn *txn, enum err err);
/* env_write calls `write` between env_write_begin and env_write_end. It repeats the transaction
 * instead of returning ERR_AGAIN, so `write` may be called more than once. */
typedef enum err env_writer(void *context, MDB_txn *txn);
enum err env_write(struct env *e, env_writer *write, void *context);

/* These functions replace mdb_cursor_put and mdb_cursor_del, and use little memory regardless of
 * the transaction's size. Pass their result to env_error, which may return ERR_AGAIN (see
 * env_write_end). Afterwards the cursor must be repositioned. The call invalidates views into all
 * tables, so `key` and `value` must not be such views. */
int env_put(struct env *e, MDB_cursor *c, MDB_val *key, MDB_val *value, unsigned flags);
int env_delete(struct env *e, MDB_cursor *c);

/* Opens a read transaction. Returns ERR_NO_RESOURCES if all readers are in use. */
enum err env_read_begin(struct env *e, struct env_reader **out);
void env_read_end(struct env *e, struct env_reader *r);
/* Provides the reader's cursor for `table`. The cursor keeps its position until another table is
 * requested or the reader ends. */
enum err env_reader_cursor(struct env *e, struct env_reader *r, unsigned table, MDB_cursor **out);
/* Moves the reader's cursor for `table`, like mdb_cursor_get. */
enum err env_step(struct env *e, struct env_reader *r, unsigned table, MDB_cursor_op op, MDB_val *key, MDB_val *data);
/* Sets *count to the number of records in a table, or to 0 on an error. */
enum err env_count(struct env *e, MDB_txn *txn, unsigned table, uint64_t *count);

/* These functions read and write raftd's own named records, each of which has a checksum. *out is
 * valid until the next write or the end of the transaction. A read may return ERR_NOT_FOUND or
 * ERR_CORRUPT. */
enum err env_meta_get(struct env *e, MDB_txn *txn, const char *name, struct view *out);
enum err env_meta_put(struct env *e, MDB_txn *txn, const char *name, struct view value);
/* These functions read and write a named record of `count` u64 values. A missing record reads as
 * zeros. */
enum err env_numbers_get(struct env *e, MDB_txn *txn, const char *name, uint64_t *out, size_t count);
enum err env_numbers_put(struct env *e, MDB_txn *txn, const char *name, const uint64_t *numbers, size_t count);

/* Returns the bytes of the pages in use as of `txn`, including a write transaction's own changes.
 * Free pages are not counted. */
uint64_t env_used(struct env *e, MDB_txn *txn);
/* Returns one table's share of env_used. */
uint64_t env_table_used(struct env *e, MDB_txn *txn, unsigned table);
/* Returns the bytes that the file occupies on the disk. */
uint64_t env_disk_size(struct env *e);
/* Returns the free bytes on the disk, 0 if a quota is exhausted, or UINT64_MAX if unknown. */
uint64_t env_disk_free(struct env *e);
/* Returns the length of the part of the file that LMDB uses, in bytes, including its free pages. */
uint64_t env_file_size(struct env *e);
/* Returns the size in bytes of the longest run of free pages that the next transaction can use,
 * within the first `size` bytes of the file. It reads the whole free list. Any thread may call
 * it. */
uint64_t env_free_run(struct env *e, uint64_t size);
/* Sets the ballast, a file of reserved space that writes use when the disk is full. `b` must
 * outlive `e`. Call this function before other threads use `e`. */
void env_use_ballast(struct env *e, struct ballast *b);
/* Flushes the data that MDB_NOMETASYNC has left unsynced. Returns 0 or ERR_IO. Any thread may call
 * it. */
enum err env_sync(struct env *e);
/* The result of env_trim: no space had to be released, some was released, or the attempt failed. */
enum env_trimmed {
    ENV_TRIM_NEEDLESS,
    ENV_TRIM_GAINED,
    ENV_TRIM_IN_VAIN /* the space is needed, but almost none could be released */
};
/* Releases the disk space of free pages (env_space.c) by punching holes. It does so if the total
 * size of the free pages is large compared with the disk's free space, or if the file occupies much
 * more than `max` bytes. `used` is the size of the pages in use. With MDB_NOMETASYNC, it keeps the
 * pages that the last transaction freed, because a power failure may undo that transaction. Only
 * the writer may call it, between transactions. */
enum env_trimmed env_trim(struct env *e, uint64_t used, uint64_t max);
/* Calls env_trim repeatedly, because a single call may find only pages that are already holes. It
 * stops when no more space is needed, when all free pages have been tried, or after ENV_TRIM_MS.
 * The next call continues where this one stopped. */
void env_trim_all(struct env *e, uint64_t used, uint64_t max);
/* A value for the `max` of env_trim that means no limit. */
#define ENV_ANY_SIZE (UINT64_MAX - ENV_TRIM_SLACK_BYTES)
/* Releases the space that a failed transaction has written beyond the last committed page of the
 * file. No write transaction may be open. */
void env_trim_end(struct env *e);

/* Delays the reuse of up to `bytes` of free pages, so that later commits can write adjacent pages
 * (env_reuse.c). The file grows by that much. Only the writer may call it, after each commit. */
void env_hold_pages(struct env *e, uint64_t bytes);
/* Lets LMDB reuse those pages at once. Only the writer may call it, between transactions. */
void env_release_pages(struct env *e);

/* Returns whether the file's path now refers to a different file, for a reason other than env_swap.
 * Any thread may call it. */
bool env_is_replaced(struct env *e);

/* ---- a shadow: a second environment that is filled, and then replaces the first ---- */

/* Creates an empty shadow environment with the same tables as `e`. Its commits are not synced until
 * env_swap, and its writes never return ERR_AGAIN. An environment has at most one shadow, which any
 * one thread may open, fill and discard. The errors are as for env_open. */
enum err env_open_shadow(struct env *e, struct env **out);
/* Syncs the shadow and replaces the file of `e` with it, by a single rename. Only the writer of `e`
 * may call it. Open readers continue to see the old file, new readers see the new file, and a crash
 * leaves one file or the other. Afterwards `shadow` has the old file, and may only be discarded. An
 * error normally leaves `e` unchanged. But if it is unknown whether the rename has reached the
 * disk, all later writes fail with ERR_IO (see env_write_begin). */
enum err env_swap(struct env *e, struct env *shadow);
/* Closes the shadow, which may be NULL, and removes its remaining files. *steps counts the progress
 * of freeing a file that env_swap has replaced; `steps` may be NULL. */
void env_discard_shadow(struct env *e, struct env *shadow, atomic_ullong *steps);

#endif

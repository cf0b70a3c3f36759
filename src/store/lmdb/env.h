/* env.h -- one LMDB environment: making, opening, reading and writing it, and what its errors mean.
 * Private to store/. env_open.c makes and opens it, env.c has its transactions, env_space.c its
 * disk space, env_spill.c and env_split.c make each valid change succeed, and env_shadow.c replaces
 * it as a whole.
 *
 * Properties of LMDB 0.9.24 (measured) that this module deals with:
 *  - The size of the memory map is fixed at open: mdb_env_set_mapsize under a reader or after a
 *    failure ends in a crash. Without MDB_WRITEMAP the map costs address space only.
 *  - LMDB never syncs a directory, and a crash while it makes its file may leave one that it cannot
 *    open. So an environment is made under another name, synced, and renamed.
 *  - LMDB lets two processes open one directory; datadir.h's lock prevents that. No one may open
 *    and close lock.mdb while the environment is open: that would drop LMDB's fcntl locks.
 *  - A value of several pages needs adjacent pages. LMDB moves none and the file never shrinks, so
 *    it grows beyond its content. Pages freed since the oldest reader began are not reused either.
 *  - LMDB turns a short write into EIO. It sees none, because of whole_write.c.
 *  - After a failed write of the meta page the environment is unusable (MDB_PANIC) until the
 *    process ends.
 *  - Readers see a commit a moment before they get the handles of the tables that it has made. A
 *    reader that began in between could never open these, so env_read_begin begins it again.
 *
 * The errors that LMDB has for valid data, and why a write does not end in them:
 *    MDB_PAGE_FULL     env_split.c. It needs 32 rows in a page, which the unnamed database never
 *                      has, and a row that is not the last, which the log never writes.
 *    MDB_TXN_FULL      too many changed pages in memory: env_spill.c
 *    MDB_MAP_FULL      the map is many times the limit of the store (kv_store.c)
 *    MDB_BAD_VALSIZE   key_table.c cuts long keys, no key is empty, and values are far below 4 GB
 *    MDB_CURSOR_FULL   a tree of 32 levels, which has two thousand million leaves at the least
 *    MDB_READERS_FULL, MDB_DBS_FULL   readers and tables are counted when the environment opens
 *
 * raftd's own records are in the unnamed database, beside LMDB's records of the named ones: every
 * commit rewrites that page anyway. All integers in them are little-endian; only keys of
 * MDB_INTEGERKEY tables are in the machine's byte order, like LMDB's own pages.
 *
 * Threads: one thread writes; any may read. The list of readers has a leaf lock: nothing is locked
 * or waited for while it is held (log_store.c has the other locks of store/). */
#ifndef STORE_LMDB_ENV_H
#define STORE_LMDB_ENV_H

#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/bytes.h"
#include "store/disk/ballast.h"
#include "store/disk/file.h"
#include "store/lmdb/guard.h"
#include "store/lmdb/limits.h"

#define ENV_FREE_PAGES ENV_TABLES_MAX /* as a table: LMDB's list of free pages */
#define ENV_DATA       "/data.mdb"
#define ENV_SHADOW     ".next" /* the suffix of a shadow's directory, which a crash may leave */

struct env_table {
    const char *name;
    unsigned flags; /* of mdb_dbi_open */
    uint64_t since; /* the first format that has it; later ones come last */
};

struct env_options {
    const char *kind;          /* 8 characters: the kind of content, written into the environment */
    uint64_t format;           /* of a new environment */
    uint64_t oldest, newest;   /* the formats that this version reads */
    uint64_t map_size;         /* bytes of address space, rounded up to pages */
    uint64_t map_least;        /* if so much cannot be reserved; 0: map_size or nothing */
    uint64_t headroom;         /* at least this much beyond the present size of the file */
    unsigned flags;            /* of mdb_env_open, besides MDB_NOTLS; MDB_RDONLY makes no file */
    unsigned readers;          /* how many env_readers there may be at once */
    struct guarded_file guard; /* its note, text and advice */
    /* All names for env_meta_put, and then NULL. env_open treats any other name as corruption, so
     * a new record needs a new format. NULL: names are not checked. */
    const char *const *records;
    unsigned table_count;
    struct env_table tables[ENV_TABLES_MAX];
};

/* A read transaction. LMDB's part of it is kept and renewed, so that a read allocates nothing but a
 * cursor. */
struct env_reader {
    MDB_txn *txn;
    MDB_cursor *cursor;    /* env_reader_cursor */
    unsigned id;           /* 0 .. readers - 1: its place in env.readers */
    struct env_file *file; /* NULL: it is not open */
    /* It reads the state of this transaction or of a later one. The lock of `idle` guards it. */
    uint64_t since;
    /* It changes unless the reader shows the very same as the last time that it was open. Never
     * 0. */
    uint64_t state_number;
    struct env_reader *next;
};

/* One open file of an environment. env_swap replaces it; readers that began in it keep it open. */
struct env_file {
    MDB_env *mdb;
    int fd;                    /* LMDB's own */
    int sync_fd;               /* env_sync's: each descriptor gets a write error once; -1: none */
    struct guarded_file guard; /* finds it by its addresses */
    uint64_t page_header;      /* bytes of a page that the layout of its values leaves to LMDB */
    atomic_ullong end;         /* the file has at least so many bytes */
    atomic_uint users;         /* the environment, readers and syncs; the last one closes it */
};

/* The precautions of the writer after failed splits (env_split.c). */
struct env_splits {
    uint64_t trials_begin, trials_end; /* the changes with these numbers are tried first */
    unsigned failed_commits;           /* in a row */
};

/* Only the files env*.c change it. */
struct env {
    /* changed by the writer, under the lock; so the writer reads it without */
    struct env_file *file;
    char *path;
    struct env_options options; /* their guard finds it by the threads that work on it */
    uint64_t format;            /* of the file when it was opened */
    /* env_swap changes it if the previous file came from a host with another page size */
    _Atomic uint64_t page_size;
    /* bytes of the file that are allocated and written, maybe with zeros; writer only */
    uint64_t ready;
    /* where env_trim continues: a record of free pages, and the position in it; 0: at the start;
     * writer only */
    size_t trim_next, trim_at;
    atomic_bool no_holes;    /* the file system cannot punch holes */
    struct ballast *ballast; /* for its write transactions; NULL: none */
    /* the file could not grow at the last attempt: a quota, or a full disk */
    atomic_bool cannot_grow;
    atomic_uint moves; /* odd during env_swap */
    /* odd from env_put_format to the end of its transaction, whose id is `format_txn` */
    atomic_uint format_changes;
    atomic_size_t format_txn;
    /* the permanent error of a failed write: ERR_IO or ERR_CORRUPT; 0: none */
    atomic_int failed;

    /* Writer only. A change is a call of env_put or env_delete. They are numbered through all
     * transactions, so a change that is repeated has the same number again. */
    uint64_t committed_changes;
    struct {
        uint64_t changes;
        uint64_t long_bytes; /* of the values of several pages that it has in memory */
        bool spilled_long;   /* it has written such values out */
    } writing;               /* the open write transaction */
    struct env_splits splits;

    pthread_mutex_t lock; /* a leaf: guards the readers below */
    struct env_reader *idle;
    atomic_uint open; /* readers; may be read without the lock */
    struct env_reader readers[];
};

/* Opens or makes the environment (MDB_RDONLY: ERR_NOT_FOUND). ERR_FORMAT: another kind, a newer
 * format, or the other line of LMDB. ERR_NO_RESOURCES: address space. ERR_CORRUPT, ERR_NO_SPACE,
 * ERR_PERMISSION, ERR_IO. *why is filled. */
int env_open(const char *path, const struct env_options *options, struct env **out, struct why *why);
/* Checks that LMDB can safely modify every page. It reads most of the file, which must not change
 * meanwhile. 0, ERR_CORRUPT or the error of a read; always 0 with LMDB 1.0. */
int env_check_pages(struct env *e, struct why *why);
/* The same in a short read transaction, on any thread, while the file changes. It checks all branch
 * pages and the free list, but only those leaves of the tables that begin in the range.
 * ERR_AGAIN (a concurrent commit, or cancelled) and ERR_NO_RESOURCES: retry later. */
struct env_page_check {
    uint64_t begin, end;       /* offsets in the file */
    const atomic_bool *cancel; /* may be NULL */
};
int env_check_page_range(struct env *e, const struct env_page_check *check, uint64_t *failed_page);
void env_close(struct env *e); /* NULL is fine; no reader may be open */
/* This thread reads pages of e between the two calls, so a signal there is caused by the file
 * (guard.h). They do not nest: the first env_work_end ends the work. */
void env_work_begin(struct env *e);
void env_work_end(struct env *e);
/* Whether `size` bytes from `data` on are within the file that r reads. In a corrupt page LMDB may
 * find lengths that lead beyond it. */
bool env_holds(struct env_reader *r, const void *data, size_t size);
/* Removes a closed environment; 0 if there is none. An interrupted removal can be repeated. */
int env_remove(const char *path);

/* Raises the format and makes its tables, if the transaction commits. */
int env_put_format(struct env *e, MDB_txn *txn, uint64_t format);
/* The format as of that transaction. ERR_CORRUPT. */
int env_get_format(struct env *e, MDB_txn *txn, unsigned *out);

MDB_dbi env_table(const struct env *e, unsigned which);
MDB_val env_val(struct view v); /* LMDB does not write through it, though its type is not const */

/* Translates an LMDB or errno code. ERR_IO and ERR_CORRUPT of a write are permanent
 * (env_write_begin). */
int env_error(struct env *e, int rc);
/* LMDB's or the system's own words for `err`, if that is what env_error has returned last in this
 * thread; else err_text. */
const char *env_error_text(int err);

/* Begins a write transaction. After a write that ended in ERR_IO or ERR_CORRUPT every call returns
 * that, because the state on the disk is unknown. */
int env_write_begin(struct env *e, MDB_txn **out);
/* Commits if err is 0, else aborts. After ERR_AGAIN the writer repeats the transaction. */
int env_write_end(struct env *e, MDB_txn *txn, int err);
/* Both, around `write`, which may thus be called more than once. Never ERR_AGAIN. */
typedef int env_writer(void *context, MDB_txn *txn);
int env_write(struct env *e, env_writer *write, void *context);

/* As mdb_cursor_put and mdb_cursor_del, in little memory however large the transaction gets. They
 * return a code for env_error, which may mean ERR_AGAIN. Afterwards the cursor must seek.
 * Views of all tables end with the call, so `key` and `value` must not be such views. */
int env_put(struct env *e, MDB_cursor *c, MDB_val *key, MDB_val *value, unsigned flags);
int env_delete(struct env *e, MDB_cursor *c);

/* ERR_NO_RESOURCES: all readers are in use */
int env_read_begin(struct env *e, struct env_reader **out);
void env_read_end(struct env *e, struct env_reader *r);
/* The reader's cursor. It keeps its place until another table is asked for or the reader ends. */
int env_reader_cursor(struct env *e, struct env_reader *r, unsigned table, MDB_cursor **out);
/* Moves that cursor, as mdb_cursor_get. */
int env_step(struct env *e, struct env_reader *r, unsigned table, MDB_cursor_op op, MDB_val *key, MDB_val *data);
/* The number of records in a table; 0 on an error. */
int env_count(struct env *e, MDB_txn *txn, unsigned table, uint64_t *count);

/* Records of raftd itself, each with a checksum. *out is valid until the next write or the end of
 * the transaction. ERR_NOT_FOUND, ERR_CORRUPT. */
int env_meta_get(struct env *e, MDB_txn *txn, const char *name, struct view *out);
int env_meta_put(struct env *e, MDB_txn *txn, const char *name, struct view value);
/* The same for a record of `count` u64; a missing one reads as zeros. */
int env_numbers_get(struct env *e, MDB_txn *txn, const char *name, uint64_t *out, size_t count);
int env_numbers_put(struct env *e, MDB_txn *txn, const char *name, const uint64_t *numbers, size_t count);

/* Bytes of pages in use as of `txn`, including a write transaction's own changes, without free
 * pages. */
uint64_t env_used(struct env *e, MDB_txn *txn);
uint64_t env_table_used(struct env *e, MDB_txn *txn, unsigned table); /* its part of that */
/* Bytes that the file takes on the disk. */
uint64_t env_disk_size(struct env *e);
/* Free bytes on the disk; 0 also if a quota is used up; UINT64_MAX: unknown. */
uint64_t env_disk_free(struct env *e);
uint64_t env_file_size(struct env *e); /* how much of the file LMDB uses */
/* The longest run of free pages that the next transaction can use, within the first `size` bytes of
 * the file; in bytes. Reads the whole list of free pages. Any thread. */
uint64_t env_free_run(struct env *e, uint64_t size);
/* Before other threads use e. The ballast must live as long as e. */
void env_use_ballast(struct env *e, struct ballast *b);
/* Flushes what MDB_NOMETASYNC left unsynced; 0 or ERR_IO; any thread. */
int env_sync(struct env *e);
enum env_trimmed {
    ENV_TRIM_NEEDLESS,
    ENV_TRIM_GAINED,
    ENV_TRIM_IN_VAIN /* the space is needed, but next to none could be returned */
};
/* Returns the disk space of free pages (env_space.c) if it is much compared with the free space, or
 * if the file takes much more than `most` bytes. `used`: size of the pages in use. With
 * MDB_NOMETASYNC pages freed by the last transaction are kept. Only for the writer, between
 * transactions. */
enum env_trimmed env_trim(struct env *e, uint64_t used, uint64_t most);
/* One call of env_trim may find only pages that are holes already. This repeats it until no more
 * are needed or all free pages have been tried. It is brief too; the next call goes on where it
 * stopped. */
void env_trim_all(struct env *e, uint64_t used, uint64_t most);
#define ENV_ANY_SIZE (UINT64_MAX - ENV_TRIM_SLACK_BYTES) /* as `most` */
/* Gives back what a transaction that has failed wrote beyond the last page. No other may be open
 * for writing. */
void env_trim_end(struct env *e);

/* Whether the name of its file has another file, for another reason than env_swap. Any thread. */
bool env_is_replaced(struct env *e);

/* ---- shadow environment: filled separately, then swapped in ---- */

/* Makes an empty shadow environment with the tables of e. Commits to it are not synced; env_swap
 * does that. It gives no ERR_AGAIN. This function and the following are for the writer of e. Errors
 * as for env_open. */
int env_open_shadow(struct env *e, struct env **out);
/* Syncs the shadow and puts it in the place of e, on the disk by one rename. Open readers keep
 * what they see, new ones read the new environment, and a crash leaves one or the other. `shadow`
 * is then empty, for env_discard_shadow. On an error e is unchanged, except for a permanent ERR_IO
 * (env_write_begin) if it is unknown which one the disk has. */
int env_swap(struct env *e, struct env *shadow);
/* Closes it and removes what is left; NULL is fine. */
void env_discard_shadow(struct env *e, struct env *shadow);

#endif

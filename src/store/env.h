/* env.h -- one LMDB environment: making, opening, reading and writing it, and what its errors mean.
 * Private to store/.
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
 *  - A full disk shows as EIO more often than as ENOSPC, because LMDB turns a short write into EIO.
 *  - After a failed write of the meta page the environment is unusable (MDB_PANIC) until the
 *    process ends.
 *
 * raftd's own records are in the unnamed database, beside LMDB's records of the named ones: every
 * commit rewrites that page anyway. All integers in them are little-endian; only keys of
 * MDB_INTEGERKEY tables are in the machine's byte order, like LMDB's own pages.
 *
 * Threads: one thread writes; any may read. The pool of readers has a leaf lock: nothing is locked
 * or waited for while it is held (log_store.c has the other locks of store/). */
#ifndef STORE_ENV_H
#define STORE_ENV_H

#include <lmdb.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

#define ENV_TABLES_MAX 4

struct env_table {
    const char *name;
    unsigned flags; /* of mdb_dbi_open */
    uint64_t since; /* the first format that has it; later ones come last */
};

struct env_options {
    const char *kind;        /* 8 characters: the kind of content, written into the environment */
    uint64_t format;         /* of a new environment */
    uint64_t oldest, newest; /* the formats that this version reads */
    uint64_t map_size;       /* bytes of address space, rounded up to pages */
    uint64_t map_least;      /* if so much cannot be reserved, this much; 0: map_size or nothing */
    uint64_t headroom;       /* at least this much beyond the present size of the file */
    unsigned flags;          /* of mdb_env_open, besides MDB_NOTLS */
    unsigned readers;        /* how many env_readers there may be at once */
    /* makes and writes nothing, takes no lock: the caller makes sure that nothing writes */
    bool read_only;
    const char *note, *note_text; /* guard.h: written when a page is invalid; NULL: no note */
    const char *advice;           /* what to do then */
    unsigned table_count;
    struct env_table tables[ENV_TABLES_MAX];
};

/* A read transaction from the pool. LMDB's part of it is kept and renewed, so that a read allocates
 * nothing. */
struct env_reader {
    MDB_txn *txn;
    MDB_cursor *cursor;    /* env_reader_cursor */
    unsigned id;           /* 0 .. readers - 1: its slot in the pool */
    struct env_file *file; /* NULL: it is not open */
    /* the snapshot it reads is this transaction or a later one; under the pool's lock */
    uint64_t since;
    struct env_reader *next;
};

struct env;

/* Opens or makes the environment (read_only: ERR_NOT_FOUND). ERR_FORMAT: another kind or a newer
 * format. ERR_NO_RESOURCES: address space. ERR_CORRUPT, ERR_NO_SPACE, ERR_PERMISSION, ERR_IO. *why
 * is filled. */
int env_open(const char *path, const struct env_options *options, struct env **out, struct why *why);
void env_close(struct env *e); /* NULL is fine; no reader may be open */
/* This thread begins (true) or ends to read pages: signals in between are caused by the file
 * (guard.h). */
void env_work(struct env *e, bool begins);
/* Whether `size` bytes from `data` on are within the file that r reads. In a damaged page LMDB may
 * find lengths that lead beyond it. */
bool env_holds(struct env_reader *r, const void *data, size_t size);
/* Removes a closed environment; 0 if there is none. An interrupted removal can be repeated. */
int env_remove(const char *path);

/* env_format: the format at the time of opening. env_put_format raises it and makes its tables, if
 * the transaction commits. */
uint64_t env_format(const struct env *e);
int env_put_format(struct env *e, MDB_txn *txn, uint64_t format);

MDB_dbi env_table(const struct env *e, unsigned which);
MDB_val env_val(struct view v); /* LMDB does not write through it, though its type is not const */

/* Translates an LMDB or errno code. ERR_IO and ERR_CORRUPT of a write are permanent
 * (env_write_begin). */
int env_error(struct env *e, int rc);

/* Begins a write transaction. After a write that ended in ERR_IO or ERR_CORRUPT every call returns
 * that, because the state on the disk is unknown. */
int env_write_begin(struct env *e, MDB_txn **out);
int env_write_commit(struct env *e, MDB_txn *txn);         /* ends it in any case */
int env_write_abort(struct env *e, MDB_txn *txn, int err); /* ends it, returns err */
int env_write_end(struct env *e, MDB_txn *txn, int err);   /* commits if err is 0, else aborts */

/* ERR_NO_RESOURCES: all readers are in use */
int env_read_begin(struct env *e, struct env_reader **out);
void env_read_end(struct env *e, struct env_reader *r); /* NULL is fine */
/* One cursor at a time, on that table; it ends with the reader. */
int env_reader_cursor(struct env *e, struct env_reader *r, unsigned table, MDB_cursor **out);
unsigned env_readers_open(struct env *e);

/* Records of raftd itself, each with a checksum. *out is valid until the next write or the end of
 * the transaction. ERR_NOT_FOUND, ERR_CORRUPT. */
int env_meta_get(struct env *e, MDB_txn *txn, const char *name, struct view *out);
int env_meta_put(struct env *e, MDB_txn *txn, const char *name, struct view value);
/* The same for a record of `count` u64, at most 4; a missing one reads as zeros. */
int env_numbers_get(struct env *e, MDB_txn *txn, const char *name, uint64_t *out, size_t count);
int env_numbers_put(struct env *e, MDB_txn *txn, const char *name, const uint64_t *numbers, size_t count);

/* Bytes of pages in use as of `txn`, including a write transaction's own changes, without free
 * pages. */
uint64_t env_used(struct env *e, MDB_txn *txn);
uint64_t env_page_size(const struct env *e);
uint64_t env_disk_size(struct env *e); /* bytes that the file takes on the disk */
/* Free bytes on the disk; 0 also if a quota is used up; UINT64_MAX: unknown. */
uint64_t env_disk_free(struct env *e);
uint64_t env_file_limit(void); /* largest size of a file (ulimit -f); UINT64_MAX: no limit */
/* How much of the file LMDB uses, and how many bytes that may grow under that limit; UINT64_MAX: no
 * limit. */
void env_file_size(struct env *e, uint64_t *size, uint64_t *growth);
/* The longest run of free pages that the next transaction can use, within the first `size` bytes of
 * the file; in bytes. Reads the whole list of free pages. Any thread. */
uint64_t env_free_run(struct env *e, uint64_t size);
/* Flushes what MDB_NOMETASYNC left unsynced; 0 or ERR_IO; any thread. */
int env_sync(struct env *e);
/* Returns the disk space of free pages (env_space.c) if it is much compared with the free space, or
 * if the file takes much more than `most` bytes. `used`: size of the pages in use. With
 * MDB_NOMETASYNC pages freed by the last transaction are kept. Only for the writer, between
 * transactions. */
void env_trim(struct env *e, uint64_t used, uint64_t most);

/* Whether the name of its file has another file, for another reason than env_swap. Any thread. */
bool env_is_replaced(struct env *e);

/* ---- shadow environment: filled separately, then swapped in ---- */

/* Makes an empty shadow environment with the tables of e. Commits to it are not synced; env_swap
 * does that. This function and the following are for the writer of e. Errors as for env_open. */
int env_open_shadow(struct env *e, struct env **out);
/* Starts and awaits writing of what was committed, so that the sync at the end is short
 * (file_write_out). */
int env_write_out(struct env *e);
/* Syncs the shadow and puts it in the place of e, on the disk by one rename. Open readers keep
 * their snapshot, new ones read the new environment, and a crash leaves one or the other. `shadow`
 * is then empty, for env_discard_shadow. On an error e is unchanged, except for a permanent ERR_IO
 * (env_write_begin) if it is unknown which one the disk has. */
int env_swap(struct env *e, struct env *shadow);
/* Closes it and removes what is left; NULL is fine. */
void env_discard_shadow(struct env *e, struct env *shadow);
/* Removes what a crash left; before e is opened. */
int env_remove_shadow(const char *path);

#endif

/* env_private.h -- declarations shared by the files env*.c. */
#ifndef STORE_LMDB_ENV_PRIVATE_H
#define STORE_LMDB_ENV_PRIVATE_H

#include "base/err.h"
#include "store/lmdb/env.h"

#define FREE_DBI  0u /* LMDB's list of free pages, readable through mdb_stat */
#define META_DBI  1u /* the unnamed database: what mdb_dbi_open gives for no name */
#define FIRST_DBI 2u /* LMDB numbers the tables in the order in which they are opened */
#define ENV_LOCK  "/lock.mdb"
/* raftd's own return code, outside the range of LMDB's codes. It means that the transaction must be
 * repeated (ERR_AGAIN). */
#define ENV_REPEAT (MDB_KEYEXIST - 1)

/* The name of the record that holds the size of LMDB's page header. If the record is missing,
 * LMDB_0_9_PAGE_HEADER is assumed. */
#define ENV_PAGE_HEADER "page.header"

/* env.c */
enum err env_error_of(int rc); /* converts an LMDB or errno code to an enum err */
/* Returns `err`, the result of a write. If that is ERR_IO or ERR_CORRUPT, it is also stored in
 * e->failed, so that all later writes fail. */
enum err env_write_failed(struct env *e, enum err err);
/* Returns whether the writer's open transaction changes the format. */
bool env_format_is_changing(struct env *e);
/* Returns the environment's current file, which stays open until env_file_release. */
struct env_file *env_file_use(struct env *e);
void env_file_release(struct env_file *f);
/* Ends the reader's LMDB transaction permanently, instead of keeping it for renewal. */
void env_reader_clear(struct env_reader *r);
/* Renews an open reader, so that it sees the latest commit of its file. The reader must have no
 * cursor. After an error, the caller may only end the reader with env_read_end. */
enum err env_reader_renew(struct env *e, struct env_reader *r);
/* Writes a record like env_meta_put, but needs no open environment, and returns LMDB's code. */
int env_put_meta(MDB_txn *txn, const char *name, struct view value);

/* env_check.c */
/* Checks the record names in the unnamed database, and LMDB's meta pages. Call it once the format
 * is known and the tables are open in `txn`. Returns 0 or ERR_CORRUPT. */
enum err env_check(const struct env *e, const struct env_file *f, MDB_txn *txn, struct why *why);

/* env_open.c */
/* Registers `f` as the file of `e` with guard.h, which reports crashes on corrupt files. Also reads
 * the file's size. */
void env_adopt(struct env *e, struct env_file *f);

/* env_space.c */
/* Tests whether the file system can punch holes, and sets e->no_holes if it cannot. The file must
 * be open. */
void env_probe_holes(struct env *e);
/* Extends the file before LMDB needs the space. Returns 0 or ERR_IO. Only the writer may call it,
 * between transactions. */
enum err env_stay_ahead(struct env *e);
/* Works like env_free_run, but finds the `count` longest runs, and sorts their sizes in descending
 * order. It reads only the oldest records of the free list, up to the limits in `part`. */
struct free_list_part {
    uint64_t records, bytes;
};
void env_free_runs(struct env *e, uint64_t size, struct free_list_part part, uint64_t *runs, unsigned count);

/* env_spill.c */
/* Spills dirty pages if they take too much memory: writes them to the file before the commit, and
 * frees their memory. Returns LMDB's code. Call it before each change. It invalidates views into
 * the transaction's pages. */
int env_spill(struct env *e, MDB_txn *txn, size_t next_value_size);
/* Spills the dirty pages if there are more than `allowed`. Pages on which a cursor is positioned
 * stay in memory. `table` is the name of any existing table. Returns LMDB's code. */
int env_spill_beyond(MDB_txn *txn, const char *table, uint64_t allowed);
/* Frees LMDB's list of spilled pages, which old versions of LMDB leak. Call it before the
 * transaction commits or aborts. */
void env_spill_end(MDB_txn *txn);

/* env_split.c: these functions work like mdb_cursor_put, mdb_cursor_del and mdb_txn_commit. They
 * also work around an LMDB defect that makes a page split fail (MDB_PAGE_FULL). They return
 * ENV_REPEAT if the caller must repeat the transaction for that purpose. */
int env_split_put(struct env *e, MDB_cursor *c, MDB_val *key, MDB_val *value, unsigned flags);
int env_split_delete(struct env *e, MDB_cursor *c);
int env_split_commit(struct env *e, MDB_txn *txn);
/* Prevents ENV_REPEAT from puts and deletes: from now on, each is first tried in a nested
 * transaction, which can be discarded if a page split fails. */
void env_split_never_repeat(struct env *e);

#endif

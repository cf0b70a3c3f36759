/* env_private.h -- what the files env*.c share. */
#ifndef STORE_LMDB_ENV_PRIVATE_H
#define STORE_LMDB_ENV_PRIVATE_H

#include "store/lmdb/env.h"

#define FREE_DBI   0u /* LMDB's list of free pages, readable through mdb_stat */
#define META_DBI   1u /* the unnamed database: what mdb_dbi_open gives for no name */
#define FIRST_DBI  2u /* LMDB numbers the tables in the order in which they are opened */
#define ENV_LOCK   "/lock.mdb"
#define ENV_REPEAT (MDB_KEYEXIST - 1) /* beside the codes of LMDB: it means ERR_AGAIN */

#define ENV_PAGE_HEADER "page.header" /* a record; without it, that of LMDB 0.9 is assumed */

/* env.c */
int env_error_of(int rc);                     /* env_error without an environment */
int env_write_failed(struct env *e, int err); /* returns err, and keeps it if it is permanent */
bool env_format_is_changing(struct env *e);   /* in the writer's open transaction */
struct env_file *env_file_use(struct env *e); /* keeps the file open until env_file_release */
void env_file_release(struct env_file *f);
void env_reader_clear(struct env_reader *r); /* ends its transaction for good */
/* Moves an open reader without a cursor to the last visible commit of its file. After an error,
 * only env_read_end may follow. */
int env_reader_renew(struct env *e, struct env_reader *r);
/* As env_meta_put, but it needs no open environment, and returns LMDB's code. */
int env_put_meta(MDB_txn *txn, const char *name, struct view value);

/* env_check.c */
/* Once the format is known and the tables are open in txn. 0 or ERR_CORRUPT. */
int env_check(const struct env *e, const struct env_file *f, MDB_txn *txn, struct why *why);

/* env_open.c */
struct env_file *env_file_new(void); /* with one user, and nothing open */
/* Opens the existing file of e as f, with its tables. After an error, too, f is to be released. */
int env_file_open(struct env *e, struct env_file *f, struct why *why);
/* Makes f known to the guard as the file of e, and reads its size. */
void env_adopt(struct env *e, struct env_file *f);

/* env_space.c */
/* Finds out whether the file system can punch holes, once the file is open. */
void env_probe_holes(struct env *e);
/* Extends the file before LMDB needs it. 0 or ERR_IO; for the writer, between transactions. */
int env_stay_ahead(struct env *e);

/* env_spill.c */
/* Before each change; returns LMDB's code. Views of the transaction's pages end with it. */
int env_spill(struct env *e, MDB_txn *txn, size_t next_value_size);
/* Spills all pages that no cursor is at, if more than `allowed` are dirty. `table` is the name of
 * any table. Returns LMDB's code. */
int env_spill_beyond(MDB_txn *txn, const char *table, uint64_t allowed);
void env_spill_end(MDB_txn *txn); /* before the commit or abort */

/* env_split.c: as the functions of LMDB, but with ENV_REPEAT where a repetition gets past
 * MDB_PAGE_FULL */
int env_split_put(struct env *e, MDB_cursor *c, MDB_val *key, MDB_val *value, unsigned flags);
int env_split_delete(struct env *e, MDB_cursor *c);
int env_split_commit(struct env *e, MDB_txn *txn);
void env_split_never_repeat(struct env *e); /* all changes get trials */

#endif

/* log_table.h -- the log's tables in LMDB. For log_store.c and verify.c.
 *
 * Most writes go to the journal first (log_journal.h) and reach the tables later, many at a time,
 * in a "checkpoint". The journal is written in numbered generations, and the tables record which
 * generation was checkpointed last. One thread at a time writes the tables, and any thread may read
 * them. */
#ifndef STORE_LOG_LOG_TABLE_H
#define STORE_LOG_LOG_TABLE_H

#include "base/err.h"
#include "store/lmdb/env.h"
#include "store/log/log_journal.h"

#define LOG_ADVICE                                                                                                     \
    "remove the member from its cluster, and join again with another DATADIR; "                                        \
    "for the only voter, see raftd-recovery(7), DATA CORRUPTION"

/* The tables hold the entries (in rows: log_row.h), the first index of each term (RUNS), and the
 * indexes of the configuration entries. */
enum { ENTRIES, RUNS, CONFIGS, LOG_TABLES };
/* The options for opening the log with env_open, except for the sizes. */
extern const struct env_options log_env_options;
/* Decodes a key as a log index. Returns 0 if the key is invalid. */
raft_index log_index_of(const MDB_val *key);
/* Decodes the term in a record of RUNS. Returns 0 if the record is invalid. */
raft_term log_term_of(const MDB_val *data);

/* The tables' state as of the last LMDB commit, for the writing thread. Only log_table.c modifies
 * it. */
struct log_table {
    struct env *env;
    /* The journal's salt and last checkpointed generation, as read when the log was opened. The
     * salt is 0 if there was no journal. */
    struct log_journal_id journal;
    /* The index before the first entry in the tables, the number of entries, and the bytes in
     * use. */
    struct log_use {
        uint64_t base, entries, bytes;
    } use;
    unsigned format;
    /* The target size of the file on disk, in bytes. Free pages are released once the file exceeds
     * this size by ENV_TRIM_SLACK_BYTES. */
    uint64_t disk_max;
};

/* Reads the hard state and the base (the position before the first entry) into *s, and reads
 * t->journal and t->use. On failure, *why names the invalid record. */
enum err log_table_read_records(struct log_table *t, MDB_txn *txn, struct log_state *s, struct why *why);
/* Opens the tables, and fills *t and *s, which must be zeroed. The caller closes t->env and clears
 * *s, even after an error. The errors are as for log_store_open. */
enum err log_table_open(struct log_table *t, const char *path, uint64_t max_size, struct log_state *s, struct why *why);
/* Checks LMDB's pages for corruption, and creates the journal of a new log. Call it before the
 * first write. */
enum err log_table_prepare_writes(struct log_table *t, const char *path, struct why *why);
enum err log_table_raise_format(struct log_table *t, unsigned format);

/* Performs one transaction that applies the write *w, deletes all entries up to `base`, and records
 * that the journal is checkpointed up to the generation `checkpointed`. w->keep_from is ignored. If
 * w->reset is set, `base` must be w->base. The errors are as for log_store_write. */
enum err log_table_write(struct log_table *t, const struct log_write *w, struct raft_pos base, uint64_t checkpointed);
/* Replaces the file by a new one that has only the entries after `base`, atomically and durably.
 * The journal must be checkpointed up to the generation `checkpointed`, and be empty after it. */
enum err log_table_rewrite(struct log_table *t, struct raft_hard_state hard, struct raft_pos base,
                           uint64_t checkpointed);
/* Releases all but a few of LMDB's free pages to the file system, if the disk needs the space. Each
 * log_table_write also does this. */
void log_table_return_pages(struct log_table *t);

/* Reads like log_store_read, but only entries that have been committed to LMDB. */
enum err log_table_read(struct log_table *t, raft_index first, raft_index last, uint64_t max_bytes, unsigned max_count,
                        struct entry **out, unsigned *count);

#endif

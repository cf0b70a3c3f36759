/* log_table.h -- the log's tables in LMDB. For log_store.c and verify.c.
 *
 * Most writes go to the journal first (log_journal.h) and reach the tables by a checkpoint. The
 * tables know which generation of the journal was checkpointed last. One thread at a time writes;
 * any may read. */
#ifndef STORE_LOG_LOG_TABLE_H
#define STORE_LOG_LOG_TABLE_H

#include "store/lmdb/env.h"
#include "store/log/log_journal.h"

#define LOG_ADVICE                                                                                                     \
    "remove the member from its cluster, and join again with another DATADIR; "                                        \
    "for the only voter, see raftd-operations(7), DATA CORRUPTION"

enum { ENTRIES, RUNS, CONFIGS, LOG_TABLES };
extern const struct env_options log_env_options; /* sizes excepted */
raft_index log_index_of(const MDB_val *key);     /* 0: it is none */
raft_term log_term_of(const MDB_val *data);      /* of a record of RUNS; 0: it is none */

/* As of the last commit; for the writing thread. Only log_table.c changes it. */
struct log_table {
    struct env *env;
    struct log_journal_id journal; /* at the time of opening; salt 0: there is none yet */
    struct log_use {
        uint64_t base, entries, bytes;
    } use;
    unsigned format;
    uint64_t disk_max; /* log_store_limit_disk */
};

/* Reads hard state, base and t->journal. Names the record that is wrong in *why. */
int log_table_read_records(struct log_table *t, MDB_txn *txn, struct log_state *s, struct why *why);
/* Fills *t and *s, which are zero. The caller closes t->env and clears *s, also after an error.
 * Errors as log_store_open. */
int log_table_open(struct log_table *t, const char *path, uint64_t max_size, struct log_state *s, struct why *why);
/* Checks the pages, and makes the journal of a new log. Call it before the first write. */
int log_table_prepare_writes(struct log_table *t, const char *path, struct why *why);
int log_table_raise_format(struct log_table *t, unsigned format);

/* One transaction: the write *w (except keep_from), the deletion of everything up to `base`, and
 * the note that the journal is checkpointed up to `checkpointed`. With w->reset, `base` is
 * w->base. Errors as for log_store_write. */
int log_table_write(struct log_table *t, const struct log_write *w, struct raft_pos base, uint64_t checkpointed);
/* As each write does, returns free pages to a disk that needs them; keeps a few. */
void log_table_return_pages(struct log_table *t);

/* As log_store_read, for committed entries. */
int log_table_read(struct log_table *t, raft_index first, raft_index last, uint64_t max_bytes, unsigned max_count,
                   struct entry **out, unsigned *count);

#endif

/* log_table.h -- the log's tables in LMDB; every commit is synced. Private to log_store.c.
 *
 * Most writes go to the journal first (log_journal.h) and reach the tables by a checkpoint. The
 * tables know which generation of the journal was checkpointed last. One thread at a time writes;
 * any may read. */
#ifndef STORE_LOG_TABLE_H
#define STORE_LOG_TABLE_H

#include "store/log_journal.h"
#include "store/log_shape.h"

/* As of the last commit; for the writing thread. Only log_table.c changes it. */
struct log_table {
    struct env *env;
    struct log_shape shape;
    struct log_journal_id journal;
    uint64_t used; /* bytes */
    bool raised;   /* it has the format LOG_STORE_FORMAT */
};

/* Makes the journal of a new log, too. Errors as log_store_open. */
int log_table_open(const char *path, uint64_t max_size, struct log_table **out, struct why *why);
void log_table_close(struct log_table *t); /* NULL is fine */

int log_table_raise_format(struct log_table *t);

/* One transaction: the write *w (except keep_from), the deletion of everything up to `base`, and
 * the note that the journal is checkpointed up to `checkpointed`. With w->reset, `base` is
 * w->base. Errors as for log_store_write. */
int log_table_write(struct log_table *t, const struct log_write *w, struct raft_pos base, uint64_t checkpointed);

/* As log_store_read, for committed entries. */
int log_table_read(struct log_table *t, raft_index first, raft_index last, uint64_t max_bytes, unsigned max_count,
                   struct entry **out, unsigned *count);

#endif

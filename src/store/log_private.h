/* log_private.h -- the tables of the log's environment, shared by log_table.c and verify.c, and
 * what to advise when it is damaged. */
#ifndef STORE_LOG_PRIVATE_H
#define STORE_LOG_PRIVATE_H

#include "raft/raft.h"
#include "store/env.h"

#define LOG_ADVICE "remove the member from its cluster, and join again with another DATADIR"

enum { ENTRIES, RUNS, CONFIGS, LOG_TABLES };
extern const struct env_options log_env_options; /* sizes excepted */
raft_index log_index_of(const MDB_val *key);     /* 0: it is none */
/* A record of two numbers; a new log has none, which reads as zeros. */
int log_read_pair(struct env *e, MDB_txn *txn, const char *name, uint64_t *a, uint64_t *b);

#endif

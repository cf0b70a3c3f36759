/* rpc_reads.h -- reads of the store by an offloaded step (offload.h), after a barrier. */
#ifndef ETCD_RPC_RPC_READS_H
#define ETCD_RPC_RPC_READS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/budget.h"
#include "etcd/rpc/rpc.h"
#include "server/service/service.h"

/* These read the store as of r->read_index or later, and set the revision in r->header. False: the
 * rpc has failed, or the read is too long for this pool, or has to wait for memory. The step then
 * runs again from its start, so it must change nothing before its read. */
bool rpc_read_steps(struct rpc *r);                  /* r->fetched: the output of r->txn_steps */
bool rpc_read_leased(struct rpc *r, uint64_t lease); /* r->fetched: the keys that have the lease */
bool rpc_read_hash(struct rpc *r, uint64_t *hash);
bool rpc_read_keys_hash(struct rpc *r, struct service_keys_hash *keys);
/* For a step that reads by other means: its budget, and the check of r->result after that read,
 * with `false` as above. r->answer is kept for the next pool. */
struct budget *rpc_budget(struct rpc *r);
bool rpc_check_read(struct rpc *r);

#endif

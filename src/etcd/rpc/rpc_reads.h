/* rpc_reads.h -- reads the store in a pool thread. Call these functions from a callback that
 * rpc_offload runs (offload.h). An earlier callback must have called rpc_barrier, which waits until
 * the store is recent enough. */
#ifndef ETCD_RPC_RPC_READS_H
#define ETCD_RPC_RPC_READS_H

#include <stdint.h>

#include "base/budget.h"
#include "etcd/rpc/rpc.h"
#include "server/service/service.h"

/* The next four functions read the store as of the log index r->read_index or later, and set the
 * revision in r->header. They return false if the RPC has failed, or if the read has to be
 * repeated. A read is repeated if it must wait for memory, or if it exceeds the work limit of its
 * thread pool and must move to a pool for longer reads. The current callback is then run again
 * later, from its start, so the callback must change nothing before its read. */
/* Runs the read-only transaction in r->txn_steps, and puts the records it reads in r->fetched. */
bool rpc_read_txn(struct rpc *r);
bool rpc_read_leased(struct rpc *r, uint64_t lease); /* puts the lease's keys in r->fetched */
bool rpc_read_hash(struct rpc *r, uint64_t *hash);
bool rpc_read_keys_hash(struct rpc *r, struct service_keys_hash *keys);
/* These are for a callback that calls the service layer's read functions directly. Pass the result
 * of rpc_budget to the read as its work limit. Afterwards call rpc_check_read, which examines
 * r->result and returns false in the same cases as rpc_read_txn. r->response is preserved if the
 * callback restarts in a pool for longer reads. */
struct budget *rpc_budget(struct rpc *r);
bool rpc_check_read(struct rpc *r);

#endif

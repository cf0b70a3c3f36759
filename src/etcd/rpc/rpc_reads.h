/* rpc_reads.h -- reads the store from an offloaded step (offload.h), after rpc_barrier. */
#ifndef ETCD_RPC_RPC_READS_H
#define ETCD_RPC_RPC_READS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/budget.h"
#include "etcd/rpc/rpc.h"
#include "server/service/service.h"

/* These read the store as of r->read_index or later, and set the revision in r->header. They return
 * false if the RPC has failed, or if the read is too long for this pool or must wait for memory. In
 * the last two cases the step is restarted, so it must change nothing before its read. */
bool rpc_read_steps(struct rpc *r);                  /* stores the txn output in r->fetched */
bool rpc_read_leased(struct rpc *r, uint64_t lease); /* puts the lease's keys in r->fetched */
bool rpc_read_hash(struct rpc *r, uint64_t *hash);
bool rpc_read_keys_hash(struct rpc *r, struct service_keys_hash *keys);
/* A step that reads by other means takes its work limit from rpc_budget, and afterwards checks
 * r->result with rpc_check_read, which returns false in the same cases as rpc_read_steps.
 * r->response is preserved if the step moves to the next pool. */
struct budget *rpc_budget(struct rpc *r);
bool rpc_check_read(struct rpc *r);

#endif

/* rpc_waits.h -- the reads and writes for which an RPC waits (api_common/calls.h).
 *
 * These functions do not block. They start the operation, and the event loop calls `next`, the
 * handler's next function, when the operation has finished. `next` finds the outcome in r->result,
 * r->header, r->read_index and r->fetched. `next` must first check for errors, with
 * rpc_check_result (rpc_errors.h). */
#ifndef ETCD_RPC_RPC_WAITS_H
#define ETCD_RPC_RPC_WAITS_H

#include <stdint.h>

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"
#include "server/service/service.h"

void rpc_get(struct rpc *r, struct view key, enum service_consistency consistency, rpc_callback *next);
void rpc_get_lease(struct rpc *r, uint64_t id, enum service_consistency consistency, rpc_callback *next);
/* Waits like a read, but reads no key. Afterwards the store is as current as `consistency`
 * requires. */
void rpc_barrier(struct rpc *r, enum service_consistency consistency, rpc_callback *next);
/* Waits like a linearizable rpc_barrier, but gives up after `ms` milliseconds. */
void rpc_barrier_within(struct rpc *r, unsigned ms, rpc_callback *next);
void rpc_write(struct rpc *r, const struct service_write *w, rpc_callback *next);
void rpc_write_txn(struct rpc *r, rpc_callback *next); /* writes r->txn_steps */
/* rpc_suspend makes the RPC wait for an event that the handler tracks itself, such as obtaining a
 * lock. The handler must have attached its state with rpc_keep, and may send responses during the
 * wait. After sending the final response or failing the RPC, the handler calls rpc_resume, which
 * ends the RPC and frees that state. */
void rpc_suspend(struct rpc *r);
void rpc_resume(struct rpc *r);
/* Returns whether recent reads of the store have had to wait for the disk. If so, rpc_get would
 * probably wait too. That would delay all clients, because rpc_get reads in the event loop. */
bool rpc_reads_are_cold(const struct rpc *r);

#endif

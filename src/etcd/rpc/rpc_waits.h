/* rpc_waits.h -- the reads and writes for which an rpc waits (api_common/calls.h).
 *
 * The step `next` finds the outcome in r->result, ->header, ->read_index and ->fetched. It begins
 * with rpc_check_result (rpc_errors.h). */
#ifndef ETCD_RPC_RPC_WAITS_H
#define ETCD_RPC_RPC_WAITS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "etcd/rpc/rpc.h"
#include "server/service/service.h"

void rpc_get(struct rpc *r, struct view key, enum service_consistency consistency, rpc_step *next);
void rpc_get_lease(struct rpc *r, uint64_t id, enum service_consistency consistency, rpc_step *next);
/* Waits as a read does, but reads no key: after it the store is as new as `consistency` demands. */
void rpc_barrier(struct rpc *r, enum service_consistency consistency, rpc_step *next);
void rpc_write(struct rpc *r, const struct service_write *w, rpc_step *next);
void rpc_write_steps(struct rpc *r, rpc_step *next); /* the transaction in r->txn_steps */
/* For a handler that waits by its own means (rpc_keep). It may send responses meanwhile. When it
 * has answered or failed the rpc it resumes it, which ends the rpc and frees what it keeps. */
void rpc_suspend(struct rpc *r);
void rpc_resume(struct rpc *r);
/* Whether rpc_get would probably wait for the disk, and hold all clients up (calls.h). */
bool rpc_reads_are_cold(const struct rpc *r);

#endif

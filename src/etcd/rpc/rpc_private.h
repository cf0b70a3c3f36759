/* rpc_private.h -- internal functions that the files of this directory share to run an RPC. */
#ifndef ETCD_RPC_RPC_PRIVATE_H
#define ETCD_RPC_RPC_PRIVATE_H

#include <stdbool.h>

#include "base/stopwatch.h"
#include "etcd/rpc/rpc.h"

bool rpc_takes_many_requests(const struct rpc *r);
/* Returns whether this member has been without a leader for longer than an election takes. */
bool rpc_is_cut_off(const struct rpc *r);

/* Calls the handler for the decoded request in r->request. */
void rpc_handle(struct rpc *r);
/* rpc_handle_again calls the handler again, after the users have changed. This is possible only if
 * the handler has kept no state (rpc_keep) and has written nothing. */
bool rpc_can_handle_again(const struct rpc *r);
void rpc_handle_again(struct rpc *r);
/* These move the RPC from RPC_IDLE to RPC_WAITING, and back. rpc_end_wait does not call
 * rpc_advance. */
void rpc_begin_wait(struct rpc *r, const struct rpc_wait *wait);
void rpc_end_wait(struct rpc *r, const struct rpc_wait *wait);
/* Returns the milliseconds until a forwarded request must end, or UINT64_MAX if the request has not
 * been forwarded. */
uint64_t rpc_forwarded_time_left(const struct rpc *r);

/* Makes the RPC wait until it can reserve `bytes` in the memory budget (front/memory.h). Then runs
 * `next`, which may be NULL. Fails the RPC if the wait times out. */
void rpc_await_memory(struct rpc *r, uint64_t bytes, rpc_step *next);
/* Records that the RPC spends its time on `use` from now on, for the breakdown of its latency
 * (base/stopwatch.h). */
void rpc_switch_time(struct rpc *r, enum time_use use);

#endif

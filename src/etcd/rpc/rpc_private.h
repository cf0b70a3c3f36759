/* rpc_private.h -- internal functions that the files of this directory share to run an RPC. The
 * "handler" is the function that implements the RPC's method. */
#ifndef ETCD_RPC_RPC_PRIVATE_H
#define ETCD_RPC_RPC_PRIVATE_H

#include "base/stopwatch.h"
#include "etcd/rpc/rpc.h"

bool rpc_takes_many_requests(const struct rpc *r);
/* Returns whether this member has been without a leader for longer than an election takes. */
bool rpc_is_cut_off(const struct rpc *r);

/* Returns whether the handler can safely be run again for the same request. It cannot if it has
 * attached state to the RPC (rpc_keep), if it has submitted a write that may be applied, or if the
 * client sends a stream of requests. */
bool rpc_can_handle_again(const struct rpc *r);
/* Discards the response so far, and runs the handler again from its start. This repeats the
 * handler's permission checks after users or their permissions have changed. */
void rpc_handle_again(struct rpc *r);
/* rpc_begin_wait puts an idle RPC in the state RPC_WAITING, in which the callbacks in `wait` apply.
 * rpc_end_wait makes the RPC idle again, but does not continue it. The caller does that, by calling
 * rpc_advance. */
void rpc_begin_wait(struct rpc *r, const struct rpc_wait *wait);
void rpc_end_wait(struct rpc *r, const struct rpc_wait *wait);
/* For a request that this member has forwarded to the leader, returns the milliseconds left until
 * it times out. Returns UINT64_MAX for any other request. */
uint64_t rpc_forwarded_time_left(const struct rpc *r);

/* Makes the RPC wait until it can reserve `bytes` in the memory budget that large requests share
 * (front/memory.h). Then calls `next`, unless it is NULL. Fails the RPC if the wait times out. */
void rpc_await_memory(struct rpc *r, uint64_t bytes, rpc_callback *next);
/* Counts the RPC's time from now on under the category `use`, such as queueing or sending. The
 * categories show where a slow request has spent its time (base/stopwatch.h). */
void rpc_switch_time(struct rpc *r, enum time_use use);

#endif

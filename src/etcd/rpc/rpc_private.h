/* rpc_private.h -- shared by the files of this directory, which run an rpc. */
#ifndef ETCD_RPC_RPC_PRIVATE_H
#define ETCD_RPC_RPC_PRIVATE_H

#include <stdbool.h>

#include "base/stopwatch.h"
#include "etcd/rpc/rpc.h"

bool rpc_takes_many_requests(const struct rpc *r);
/* Whether this member has been without a leader for longer than an election takes. */
bool rpc_is_cut_off(const struct rpc *r);

/* Calls the handler for the request that is decoded in r->request. */
void rpc_handle(struct rpc *r);
/* The same once more, because users have changed. That is possible while the handler keeps nothing,
 * and has written nothing. */
bool rpc_can_handle_again(const struct rpc *r);
void rpc_handle_again(struct rpc *r);
/* From RPC_IDLE to RPC_WAITING, and back. The second does not advance the rpc. */
void rpc_begin_wait(struct rpc *r, const struct rpc_wait *wait);
void rpc_end_wait(struct rpc *r, const struct rpc_wait *wait);
/* Milliseconds until a request that has been forwarded must end. UINT64_MAX: it has not been. */
uint64_t rpc_forwarded_time_left(const struct rpc *r);

/* Waits for a claim of so many bytes, or fails. `next` runs when it is granted; it may be NULL. */
void rpc_await_memory(struct rpc *r, uint64_t bytes, rpc_step *next);
/* The time from now on is for this use. */
void rpc_switch_time(struct rpc *r, enum time_use use);

#endif

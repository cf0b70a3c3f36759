/* rpc_memory.h -- the memory of an rpc: its claim on the budget (front/memory.h), and the sum of
 * all rpcs, which also bounds those that are too small to claim. */
#ifndef ETCD_RPC_RPC_MEMORY_H
#define ETCD_RPC_RPC_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

#include "etcd/rpc/rpc.h"

/* The text of GRPC_INTERNAL for a write without its response. The client must not get "too many
 * requests", which says that nothing was applied. */
#define RPC_RESPONSE_DROPPED "raftd has applied this request, but its response is too large"

size_t rpc_claim_bytes(const struct rpc *r, size_t response_size); /* for request and response */
/* Claims the memory for a response of this size. After false an offloaded step must return, and
 * runs again when the memory is granted. */
bool rpc_claim_response(struct rpc *r, size_t size);
/* The memory that its response holds, in all forms. Not while it is offloaded. */
size_t rpc_response_bytes(const struct rpc *r);
/* Brings its claim and its share of etcd.held_bytes up to date. Not while it is offloaded. */
void rpc_count_bytes(struct rpc *r);
/* Whether all rpcs together hold as much memory as they may. */
bool rpc_memory_is_spent(const struct rpc *r);
/* Whether a write that is applied may keep a response of this size. If not, it has failed. That
 * happens only to a response that exceeds its claim, when the budget is far exceeded. */
bool rpc_may_keep_write_response(struct rpc *r, size_t size);
/* Whether the rpc may keep the input that it has received. If not, it has failed. */
bool rpc_may_keep_input(struct rpc *r);

#endif

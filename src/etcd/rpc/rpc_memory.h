/* rpc_memory.h -- accounts for the memory of RPCs: each RPC's claim on the budget (front/memory.h),
 * and the total of all RPCs, which also bounds those that are too small to need a claim. */
#ifndef ETCD_RPC_RPC_MEMORY_H
#define ETCD_RPC_RPC_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

#include "etcd/rpc/rpc.h"

/* The GRPC_INTERNAL message for an applied write whose response was dropped. The client must not
 * get "too many requests", which would mean that nothing was applied. */
#define RPC_RESPONSE_DROPPED "raftd has applied this request, but its response is too large"

/* Returns the size of the memory claim that covers both the request and the response. */
size_t rpc_claim_bytes(const struct rpc *r, size_t response_size);
/* Claims the memory for a response of this size. If the result is false, an offloaded step must
 * return, and is run again when the memory is granted. */
bool rpc_claim_response(struct rpc *r, size_t size);
/* Returns the memory that the response occupies in all its forms. The RPC must not be offloaded. */
size_t rpc_response_bytes(const struct rpc *r);
/* Updates the RPC's memory claim and its share of etcd.held_bytes. The RPC must not be
 * offloaded. */
void rpc_count_bytes(struct rpc *r);
/* Returns whether all RPCs together have reached their memory limit. */
bool rpc_memory_is_exhausted(const struct rpc *r);
/* Returns whether an applied write may keep a response of this size, and fails the RPC if not. That
 * happens only if the response exceeds its claim while the budget is far exceeded. */
bool rpc_may_keep_write_response(struct rpc *r, size_t size);
/* Returns whether the RPC may keep the input that it has received, and fails the RPC if not. */
bool rpc_may_keep_input(struct rpc *r);

#endif

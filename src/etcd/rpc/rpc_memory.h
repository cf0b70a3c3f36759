/* rpc_memory.h -- accounts for the memory of RPCs.
 *
 * A large RPC has a "claim", which is a reservation in the memory budget (front/memory.h). A small
 * RPC needs no claim. To bound small RPCs as well, the memory of all RPCs is added up (held_bytes
 * in struct etcd). That total may exceed the budget only by fixed amounts (etcd/limits.h).
 *
 * An RPC is "offloaded" while a callback of its handler runs in a pool thread (offload.h). */
#ifndef ETCD_RPC_RPC_MEMORY_H
#define ETCD_RPC_RPC_MEMORY_H

#include <stddef.h>

#include "etcd/rpc/rpc.h"

/* The error message, with the status GRPC_INTERNAL, for a write that was applied but whose response
 * was dropped. The usual error for a lack of memory is "too many requests", but that would tell the
 * client that nothing was applied. */
#define RPC_RESPONSE_DROPPED "raftd has applied this request, but its response is too large"

/* Returns the size of the memory claim that covers both the request and the response. */
size_t rpc_claim_bytes(const struct rpc *r, size_t response_size);
/* Claims the memory for a response of this size. Returns false if the memory is not available now.
 * An offloaded callback must then return, and is run again from its start when the memory is
 * granted. */
bool rpc_claim_response(struct rpc *r, size_t size);
/* Returns the total memory of the response's copies: as read from the store, as encoded, and as
 * queued for sending. The RPC must not be offloaded. */
size_t rpc_response_bytes(const struct rpc *r);
/* Recounts the memory that the RPC holds, and updates its claim and the total of all RPCs. The RPC
 * must not be offloaded. */
void rpc_count_bytes(struct rpc *r);
/* Returns whether all RPCs together exceed the budget by RPC_OVER_BUDGET_MAX_BYTES or more. */
bool rpc_memory_is_exhausted(const struct rpc *r);
/* Returns whether there is memory for a response of `size` bytes to a write that has already been
 * applied. If memory is lacking, it fails the RPC with RPC_RESPONSE_DROPPED. That happens only if
 * the response is larger than the RPC's claim, and all RPCs together far exceed the budget. */
bool rpc_may_keep_write_response(struct rpc *r, size_t size);
/* Returns whether there is memory for the input that the RPC has received. If not, it fails the RPC
 * with "too many requests". */
bool rpc_may_keep_input(struct rpc *r);

#endif

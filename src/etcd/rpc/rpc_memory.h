/* rpc_memory.h -- the memory of an rpc: its claim on the budget (front/memory.h), and the sum of
 * all rpcs, which also bounds those that are too small to claim. */
#ifndef ETCD_RPC_RPC_MEMORY_H
#define ETCD_RPC_RPC_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

#include "etcd/rpc/rpc.h"

/* Claims the memory for a response of this size. After false an offloaded step must return, and
 * runs again when the memory is granted. */
bool rpc_claim_response(struct rpc *r, size_t size);
/* Brings its claim and its share of etcd.held_bytes up to date. Not while it is offloaded. */
void rpc_count_bytes(struct rpc *r);
/* Whether all rpcs together hold as much memory as they may. */
bool rpc_memory_is_spent(const struct rpc *r);
/* Whether the rpc may keep the input that it has received. If not, it has failed. */
bool rpc_may_keep_input(struct rpc *r);

#endif

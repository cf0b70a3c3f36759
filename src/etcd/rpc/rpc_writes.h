/* rpc_writes.h -- runs write requests whose responses contain records, and may need much memory. */
#ifndef ETCD_RPC_RPC_WRITES_H
#define ETCD_RPC_RPC_WRITES_H

#include "etcd/rpc/rpc.h"

/* Submits the transaction in r->txn_steps, and calls `next` with the result. It first reserves
 * memory in the shared budget (front/memory.h) for the records that the transaction will return. If
 * the memory is not granted, the RPC fails and nothing is written. */
void rpc_write_with_output(struct rpc *r, rpc_callback *next);

#endif

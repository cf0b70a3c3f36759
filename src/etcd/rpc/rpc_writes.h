/* rpc_writes.h -- writes whose responses contain records, and so need memory from the budget. */
#ifndef ETCD_RPC_RPC_WRITES_H
#define ETCD_RPC_RPC_WRITES_H

#include "etcd/rpc/rpc.h"

/* Like rpc_write_steps, but first claims the memory for the output of the steps. If the claim is
 * not granted, the RPC fails and nothing is written. */
void rpc_write_with_output(struct rpc *r, rpc_step *next);

#endif

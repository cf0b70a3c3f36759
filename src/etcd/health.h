/* health.h -- gRPC's own service Health, which probes and load balancers call. */
#ifndef ETCD_HEALTH_H
#define ETCD_HEALTH_H

#include "etcd/rpc.h"

void health_handle_check(struct rpc *r);

#endif

/* health.h -- handler for gRPC's standard Health service, which probes and load balancers call. */
#ifndef ETCD_ADMIN_HEALTH_H
#define ETCD_ADMIN_HEALTH_H

#include "etcd/rpc/rpc.h"

void health_handle_check(struct rpc *r);

#endif

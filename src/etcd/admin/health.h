/* health.h -- the health checks that etcd's probes and load balancers use: /health, and gRPC's
 * standard Health service. /livez and /readyz are in api/monitoring. */
#ifndef ETCD_ADMIN_HEALTH_H
#define ETCD_ADMIN_HEALTH_H

#include "api_common/context.h"
#include "base/bytes.h"
#include "base/err.h"
#include "etcd/rpc/rpc.h"

/* Returns whether /health passes with the parameters in `query`. If not, sets *why. */
bool health_passes(const struct api_context *api, struct view query, struct why *why);
void health_handle_check(struct rpc *r);

#endif

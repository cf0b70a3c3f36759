/* metrics.h -- the part of /metrics that has etcd's names, for its alerts and dashboards. */
#ifndef ETCD_METRICS_H
#define ETCD_METRICS_H

#include "base/bytes.h"
#include "server/service/service.h"

/* For a struct metrics_part (api_common/context.h), whose context is the struct etcd. */
void metrics_append(const void *etcd, const struct service_status *status, struct bytes *out);

#endif

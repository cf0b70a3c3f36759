#include "etcd/admin/health.h"

#include "base/err.h"

/* The response is gRPC's and has no header of etcd, so rpc_respond does not make it. */
void health_handle_check(struct rpc *r)
{
    struct etcd_health_response response = {.status = ETCD_HEALTH_NOT_SERVING};
    struct why unused;

    if (service_ready(r->api->node, unused.text, sizeof unused.text))
        response.status = ETCD_HEALTH_SERVING;
    pb_encode(&r->response, etcd_health_response, &response);
}

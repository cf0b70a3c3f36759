#include "etcd/admin/health.h"

#include <stdio.h>

#include "base/text.h"

static bool has_parameter(struct view query, const char *name, const char *wanted)
{
    struct view value;

    while (query.size > 0)
        if (text_query(text_cut(&query, '&'), name, &value) && view_equal(value, view_of_text(wanted)))
            return true;
    return false;
}

static bool fail(struct why *why, const char *reason)
{
    snprintf(why->text, sizeof why->text, "%s", reason);
    return false;
}

/* The order of the checks and their reasons are etcd's. */
static bool passes_as_etcd(struct node *node, struct view query, struct why *why)
{
    struct service_status s;

    service_status(node, &s);
    if (s.store_quarantined && !has_parameter(query, "exclude", "CORRUPT"))
        return fail(why, "ALARM CORRUPT");
    if (s.full && !has_parameter(query, "exclude", "NOSPACE"))
        return fail(why, "ALARM NOSPACE");
    /* This is a liveness probe. A restart does not help a member that waits for the others. */
    if (has_parameter(query, "serializable", "true"))
        return true;
    /* The readiness check could fail because of the alarm that the client has excluded. */
    if ((s.store_quarantined || s.full) && s.leader != 0)
        return true;
    return service_allows(node, USE_READYZ, why);
}

bool health_passes(const struct api_context *api, struct view query, struct why *why)
{
    if (api->options.etcd.has_health_parameters)
        return passes_as_etcd(api->node, query, why);
    return service_allows(api->node, USE_READYZ, why);
}

/* The response is gRPC's and has no header of etcd, so rpc_respond does not make it. */
void health_handle_check(struct rpc *r)
{
    struct etcd_health_response response = {.status = ETCD_HEALTH_NOT_SERVING};
    struct why unused;

    /* etcd's response does not depend on a quorum, so it is used as a liveness probe. */
    if (r->api->options.etcd.has_health_parameters || service_allows(r->api->node, USE_READYZ, &unused))
        response.status = ETCD_HEALTH_SERVING;
    pb_encode(&r->response, etcd_health_response, &response);
}

/* /join, /cluster/identity and /cluster/invitation: how a server becomes a member. Servers call the
 * last two.
 *
 * - POST /join {"name":..,"connectionString":..}: 200 without a body; members other than the leader
 *   answer 307. Without "name" the server at that address is asked for it.
 * - GET /cluster/identity: {"cluster":ID,"id":ID,"name":NAME,"peer":HOST:PORT,"forming":LIST}.
 *   Cluster 0: it is in none yet. LIST: its -cluster.
 * - POST /cluster/invitation {"cluster":ID,"leader":HOST:PORT}: 200 with
 *   {"cluster":ID,"id":ID,"name":NAME}, or 409 if the server has data or is in a cluster with
 *   others. */
#include "http/api/json_body.h"
#include "http/front/routes.h"

void cluster_join_handle(struct exchange *x)
{
    struct service_member_change change = {0};
    struct service_membership membership = {0};
    json_auto_t *object = json_body_object(x);

    if (object == NULL || !json_body_string(x, object, "name", change.name, sizeof change.name) ||
        !json_body_address(x, object, "connectionString", 0, change.client))
        return;
    if (change.client[0] == '\0') {
        json_body_refuse(x, "connectionString", "http://HOST:PORT of the server that joins");
        return;
    }
    service_member_add(x->http->node, &change, SERVICE_DEADLINE_MS, &membership, x->worker->result);
    exchange_finish(x, REQUEST_MEMBER, 200);
}

/* Called by servers that bootstrap a cluster with this one, and by a leader before it adds this
 * server by name. */
void cluster_identity_handle(struct exchange *x)
{
    struct service_status status;
    struct service_stamp stamp;

    service_status(x->http->node, &status);
    service_stamp(x->http->node, &stamp);
    exchange_send_json(x, 200,
                       json_pack("{s:I, s:I, s:s, s:s*, s:s*, s:i}", "cluster", (json_int_t)status.cluster, "id",
                                 (json_int_t)status.id, "name", stamp.node, "peer", status.peer, "forming",
                                 status.forming, "protocol", SERVICE_PROTOCOL),
                       &stamp);
}

void cluster_invitation_handle(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    struct service_membership self = {0};
    struct service_invitation invitation = {0};
    json_auto_t *object = json_body_object(x);

    if (object == NULL || !json_body_id(x, object, "cluster", &invitation.cluster) ||
        !json_body_address(x, object, "leader", 0, invitation.leader) ||
        !json_body_id(x, object, "replaces", &invitation.replaces))
        return;
    invitation.learner = json_is_true(json_object_get(object, "learner"));
    if (invitation.cluster == 0 || invitation.leader[0] == '\0') {
        exchange_error(x, 400, "bad_request", "bad request: an invitation has \"cluster\" and \"leader\"");
        return;
    }
    service_invited(x->http->node, &invitation, &self, result);
    if (exchange_succeeded(x, REQUEST_MEMBER))
        exchange_send_json(x, 200,
                           json_pack("{s:I, s:I, s:s}", "cluster", (json_int_t)self.cluster, "id", (json_int_t)self.id,
                                     "name", self.name),
                           &result->stamp);
}

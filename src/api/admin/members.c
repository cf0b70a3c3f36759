/* /cluster/members and below, /join, and the two paths that servers call to become members.
 *
 * - GET /cluster/members: {"members":[..]}, as in GET /cluster.
 * - POST /cluster/members {"name","client","peer","id","role","replaces"}: without "id" the server
 *   at "client" is invited, and reports its id and name. 201 for a new member, 200 if it was one
 *   already; {"cluster":ID,"id":ID,"name":NAME,"index":N}. With "rejoin":true also 200 with
 *   {"waits":true,"message":..}: the place of that name is not free yet.
 * - PUT /cluster/members/NAME-or-ID {"role","client","peer"}: 204. DELETE: 204. 404 for an unknown
 *   member, 409 if the state of the cluster does not allow the change. A name or id is
 *   percent-decoded; digits alone are an id.
 * - With ?dry-run=1 these three change nothing: 200 with
 *   {"message":..,"changes":bool,"voters","learners","reachable","quorum","can_lose"}, or the error
 *   that the change would get. With ?force=1 a change is allowed even if the reachable voters are
 *   no quorum after it.
 * - Members other than the leader answer changes with 307.
 * - POST /join {"name":..,"connectionString":..}: 200 without a body; members other than the leader
 *   answer 307. Without "name" the server at that address is asked for it.
 * - GET /cluster/identity: {"cluster":ID,"id":ID,"name":NAME,"peer":HOST:PORT,"forming":LIST,
 *   "pristine":bool}. Cluster 0: it is in none yet. LIST: its -cluster. Pristine: it is alone and
 *   has no keys, so it would take an invitation.
 * - POST /cluster/invitation {"cluster":ID,"leader":HOST:PORT}: 200 with
 *   {"cluster":ID,"id":ID,"name":NAME}, or 409 if the server has data or is in a cluster with
 *   others. */
#include <string.h>

#include "api/exchange/body.h"
#include "api/exchange/json_body.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/limits.h"
#include "base/text.h"
#include "server/service/limits.h"
#include "server/service/service_json.h"

/* ?dry-run=1 and ?force=1. */
static bool take_options(struct exchange *x, struct service_reconfig *reconfig)
{
    if (query_flag(x->head->query, "dry-run", &reconfig->dry_run) == 0 &&
        query_flag(x->head->query, "force", &reconfig->force) == 0)
        return true;
    response_send_invalid(x->request, "dry-run and force must be 1 or 0");
    return false;
}

/* Answers with what a function of service_json.h has returned. NULL: an error, or no content. */
static void respond(struct exchange *x, int status, json_t *value)
{
    if (value != NULL)
        response_send_json(x->request, status, value, &x->scratch->result.stamp);
    else
        respond_with_result(x, OPERATION_MEMBERS, 204);
}

/* The path does not name a new member. */
static void note_member(struct exchange *x, const struct service_reconfig *reconfig)
{
    const char *address = reconfig->client[0] != '\0' ? reconfig->client : reconfig->peer;

    request_notes_name(&x->notes, view_of_text(reconfig->name[0] != '\0' ? reconfig->name : address));
}

void api_members_add(struct exchange *x)
{
    struct service_reconfig reconfig = {.kind = RECONFIG_ADD};
    json_auto_t *object =
        json_body_object(x, "id, name, client, peer, role, replaces, profile, waits, rejoin, protocol, takes_id");
    json_t *added;
    struct why why;

    if (object == NULL)
        return;
    if (!service_json_addition(object, &reconfig, &why)) {
        response_send_invalid(x->request, "%s", why.text);
        return;
    }
    note_member(x, &reconfig);
    if (!take_options(x, &reconfig))
        return;
    /* A server that joins sends its profile and its protocol; an operator need not send either. */
    if (json_object_get(object, "profile") == NULL)
        reconfig.protocol = 0;
    added = service_json_reconfig(x->api->node, &reconfig, &x->scratch->result);
    respond(x, x->scratch->result.created && !reconfig.dry_run ? 201 : 200, added);
}

/* Decodes a member's name or id from the path. False, and answered, if it is neither. */
static bool take_member(struct exchange *x, char name[MEMBER_NAME_MAX])
{
    size_t size = 0;
    enum err err = text_percent_decode(x->rest, (uint8_t *)name, MEMBER_NAME_MAX - 1, &size);

    if (err != 0 || size == 0 || memchr(name, '\0', size) != NULL) {
        response_send_invalid(x->request, "a member name must be 1 to %u bytes", MEMBER_NAME_MAX - 1);
        return false;
    }
    name[size] = '\0';
    return true;
}

static bool take_update(struct exchange *x, struct service_reconfig *reconfig)
{
    json_auto_t *object = json_body_object(x, "role, client, peer");
    struct why why;

    if (object == NULL)
        return false;
    if (!service_json_update(object, reconfig, &why)) {
        response_send_invalid(x->request, "%s", why.text);
        return false;
    }
    if (reconfig->client[0] == '\0' && reconfig->peer[0] == '\0' && reconfig->role == SERVICE_ROLE_UNCHANGED) {
        response_send_invalid(x->request, "give one of \"role\", \"client\" and \"peer\"");
        return false;
    }
    return true;
}

void api_members_update(struct exchange *x)
{
    struct service_reconfig reconfig = {.kind = RECONFIG_UPDATE};

    if (!take_member(x, reconfig.name) || !take_update(x, &reconfig) || !take_options(x, &reconfig))
        return;
    respond(x, 200, service_json_reconfig(x->api->node, &reconfig, &x->scratch->result));
}

/* A body is received, so that the connection can be used again, and ignored. */
void api_members_remove(struct exchange *x)
{
    const struct body_limit ignored = {.bytes = JSON_BODY_MAX_BYTES};
    struct service_reconfig reconfig = {.kind = RECONFIG_REMOVE};

    if (!take_member(x, reconfig.name) || !body_receive(x, ignored) || !take_options(x, &reconfig))
        return;
    respond(x, 200, service_json_reconfig(x->api->node, &reconfig, &x->scratch->result));
}

void api_members_join(struct exchange *x)
{
    struct service_reconfig reconfig = {.kind = RECONFIG_ADD};
    json_auto_t *object = json_body_object(x, NULL);
    struct why why;

    if (object == NULL)
        return;
    if (!service_json_join(object, &reconfig, &why)) {
        response_send_invalid(x->request, "%s", why.text);
        return;
    }
    note_member(x, &reconfig);
    service_reconfigure(x->api->node, &reconfig, SERVICE_DEADLINE_MS, &x->scratch->result);
    respond_with_result(x, OPERATION_MEMBERS, 200);
}

/* Called by servers that bootstrap a cluster with this one, and by a leader before it adds this
 * server by name. */
void api_members_get_identity(struct exchange *x)
{
    struct service_stamp stamp;
    json_t *identity = service_json_identity(x->api->node, &stamp);

    response_send_json(x->request, 200, identity, &stamp);
}

void api_members_invite(struct exchange *x)
{
    struct service_invitation invitation = {};
    json_auto_t *object = json_body_object(x, NULL);
    struct why why;

    if (object == NULL)
        return;
    if (!service_json_invitation(object, &invitation, &why)) {
        response_send_invalid(x->request, "%s", why.text);
        return;
    }
    respond(x, 200, service_json_invited(x->api->node, &invitation, &x->scratch->result));
}

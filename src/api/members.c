/* /cluster/members and below, /join, and the two paths that servers call to become members.
 *
 * - GET /cluster/members: {"members":[..]}, as in GET /cluster.
 * - POST /cluster/members {"name","client","peer","id","role","replaces"}: without "id" the server
 *   at "client" is invited, and reports its id and name. 201 for a new member, 200 if it was one
 *   already; {"cluster":ID,"id":ID,"name":NAME,"index":N}.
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
 * - GET /cluster/identity: {"cluster":ID,"id":ID,"name":NAME,"peer":HOST:PORT,"forming":LIST}.
 *   Cluster 0: it is in none yet. LIST: its -cluster.
 * - POST /cluster/invitation {"cluster":ID,"leader":HOST:PORT}: 200 with
 *   {"cluster":ID,"id":ID,"name":NAME}, or 409 if the server has data or is in a cluster with
 *   others. */
#include <string.h>

#include "api/json_body.h"
#include "front/routes.h"

/* ?dry-run=1 and ?force=1. */
static bool take_options(struct exchange *x, struct service_reconfig *change)
{
    if (parse_flag(x->query, "dry-run", &change->dry_run) == 0 && parse_flag(x->query, "force", &change->force) == 0)
        return true;
    return exchange_invalid(x, "dry-run and force are 1 or 0");
}

/* Answers with the result of a function of service_json.h. */
static void answer(struct exchange *x, int status, json_t *value)
{
    if (value != NULL)
        exchange_send_json(x, status, value, &x->worker->result->stamp);
    else
        exchange_finish(x, REQUEST_MEMBER, 204);
}

static void add_member(struct exchange *x)
{
    struct service_reconfig c = {.kind = RECONFIG_ADD};
    json_auto_t *object = json_body_object(x, "id, name, client, peer, role, replaces, profile, waits, protocol");
    json_t *added = NULL;
    struct why why;

    if (object == NULL || !json_body_check(x, service_json_addition(object, &c, &why), &why) || !take_options(x, &c))
        return;
    /* A server that joins sends its id and its profile; an operator need not. */
    c.outdated = c.outdated && json_object_get(object, "profile") != NULL;
    added = service_json_reconfig(x->http->node, &c, x->worker->result);
    answer(x, x->worker->result->created && !c.dry_run ? 201 : 200, added);
}

void cluster_members_handle(struct exchange *x)
{
    if (x->method == METHOD_POST)
        add_member(x);
    else
        cluster_list_members(x);
}

/* Decodes a member's name or id. False, and answered, if it is neither. */
static bool take_member(struct exchange *x, char name[SERVICE_NAME_MAX])
{
    size_t size = 0;
    int err = text_percent_decode(x->rest, (uint8_t *)name, SERVICE_NAME_MAX - 1, &size);

    if (err == 0 && size > 0 && memchr(name, '\0', size) == NULL) {
        name[size] = '\0';
        return true;
    }
    return exchange_invalid(x, "a member's name has 1 to %d bytes", SERVICE_NAME_MAX - 1);
}

static bool take_update(struct exchange *x, struct service_reconfig *c)
{
    json_auto_t *object = json_body_object(x, "role, client, peer");
    struct why why;

    if (object == NULL || !json_body_check(x, service_json_update(object, c, &why), &why))
        return false;
    return c->client[0] != '\0' || c->peer[0] != '\0' || c->role != SERVICE_ROLE_UNCHANGED ||
           exchange_invalid(x, "give one of \"role\", \"client\" and \"peer\"");
}

void cluster_member_handle(struct exchange *x)
{
    struct service_reconfig c = {.kind = x->method == METHOD_PUT ? RECONFIG_UPDATE : RECONFIG_REMOVE};

    if (take_member(x, c.name) &&
        (c.kind == RECONFIG_UPDATE ? take_update(x, &c) : exchange_body(x, JSON_BODY_MAX, NULL)) && take_options(x, &c))
        answer(x, 200, service_json_reconfig(x->http->node, &c, x->worker->result));
}

void cluster_join_handle(struct exchange *x)
{
    struct service_reconfig c = {.kind = RECONFIG_ADD};
    json_auto_t *object = json_body_object(x, NULL);
    struct why why;

    if (object == NULL || !json_body_check(x, service_json_join(object, &c, &why), &why))
        return;
    service_reconfigure(x->http->node, &c, SERVICE_DEADLINE_MS, x->worker->result);
    exchange_finish(x, REQUEST_MEMBER, 200);
}

/* Called by servers that bootstrap a cluster with this one, and by a leader before it adds this
 * server by name. */
void cluster_identity_handle(struct exchange *x)
{
    struct service_stamp stamp;

    exchange_send_json(x, 200, service_json_identity(x->http->node, &stamp), &stamp);
}

void cluster_invitation_handle(struct exchange *x)
{
    struct service_invitation i = {.cluster = 0};
    json_auto_t *object = json_body_object(x, NULL);
    struct why why;

    if (object != NULL && json_body_check(x, service_json_invitation(object, &i, &why), &why))
        answer(x, 200, service_json_invited(x->http->node, &i, x->worker->result));
}

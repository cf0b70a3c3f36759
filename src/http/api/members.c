/* /cluster/members and below: listing and changing the members.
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
 * - Members other than the leader answer changes with 307. */
#include <string.h>

#include "base/text.h"
#include "http/api/json_body.h"
#include "http/front/http_parse.h"
#include "http/front/routes.h"

#define CLIENT_PORT 4001 /* the default of -port */

/* ?dry-run=1 and ?force=1. */
static bool take_options(struct exchange *x, struct service_member_change *change)
{
    if (parse_flag(x->query, "dry-run", &change->dry_run) == 0 && parse_flag(x->query, "force", &change->force) == 0)
        return true;
    return exchange_error(x, 400, "bad_request", "bad request: dry-run and force are 1 or 0");
}

static bool take_role(struct exchange *x, const json_t *object, struct service_member_change *change)
{
    char role[16];

    if (!json_body_string(x, object, "role", role, sizeof role))
        return false;
    if (strcmp(role, "voter") == 0)
        change->role = SERVICE_ROLE_VOTER;
    else if (strcmp(role, "learner") == 0)
        change->role = SERVICE_ROLE_LEARNER;
    else if (role[0] != '\0')
        return json_body_refuse(x, "role", "\"voter\" or \"learner\"");
    return true;
}

static bool take_profile(struct exchange *x, const json_t *object, struct service_member_change *change)
{
    char profile[16];

    if (!json_body_string(x, object, "profile", profile, sizeof profile))
        return false;
    change->profile = profile[0] != '\0' ? profile_of_name(profile) : PROFILE_RAFTD;
    if (change->profile != PROFILES)
        return true;
    return json_body_refuse(x, "profile", "the name of a profile");
}

/* A dry run is answered with the predicted outcome, a change without a body. */
static void answer_change(struct exchange *x, const struct service_member_change *change)
{
    const struct service_result *result = x->worker->result;
    const struct service_outlook *o = &result->outlook;

    if (result->code != SERVICE_OK || !change->dry_run)
        exchange_finish(x, REQUEST_MEMBER, 204);
    else
        exchange_send_json(x, 200,
                           json_pack("{s:o*, s:b, s:i, s:i, s:i, s:i, s:i}", "message", json_string(result->text),
                                     "changes", o->changes, "voters", o->voters, "learners", o->learners, "reachable",
                                     o->reachable, "quorum", o->quorum, "can_lose", o->can_lose),
                           &result->stamp);
}

static void add_member(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    struct service_member_change change = {0};
    struct service_membership membership = {0};
    json_auto_t *object = json_body_object(x);

    if (object == NULL ||
        !json_body_check_fields(x, object, "id, name, client, peer, role, replaces, profile, waits, protocol") ||
        !json_body_id(x, object, "id", &change.id) ||
        !json_body_string(x, object, "name", change.name, sizeof change.name) ||
        !json_body_address(x, object, "client", CLIENT_PORT, change.client) ||
        !json_body_address(x, object, "peer", 0, change.peer) ||
        !json_body_string(x, object, "replaces", change.replaces, sizeof change.replaces) ||
        !take_role(x, object, &change) || !take_profile(x, object, &change) || !take_options(x, &change))
        return;
    /* A server that joins sends its id and its profile; an operator need not. */
    change.outdated = change.id != 0 && json_object_get(object, "profile") != NULL &&
                      json_integer_value(json_object_get(object, "protocol")) < SERVICE_PROTOCOL;
    change.waits = json_is_true(json_object_get(object, "waits"));
    if (change.client[0] == '\0') {
        json_body_refuse(x, "client", "the HOST:PORT at which clients reach the new member");
        return;
    }
    service_member_add(x->http->node, &change, SERVICE_DEADLINE_MS, &membership, result);
    if (result->code != SERVICE_OK || change.dry_run)
        answer_change(x, &change);
    else
        exchange_send_json(x, result->created ? 201 : 200,
                           json_pack("{s:I, s:I, s:s, s:I}", "cluster", (json_int_t)membership.cluster, "id",
                                     (json_int_t)membership.id, "name", membership.name, "index",
                                     (json_int_t)membership.index),
                           &result->stamp);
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
    return exchange_error(x, 400, "bad_request", "bad request: a member's name has 1 to %d bytes",
                          SERVICE_NAME_MAX - 1);
}

static void update_member(struct exchange *x, const char *name)
{
    struct service_member_change change = {0};
    json_auto_t *object = json_body_object(x);

    if (object == NULL || !json_body_check_fields(x, object, "role, client, peer") ||
        !json_body_address(x, object, "client", CLIENT_PORT, change.client) ||
        !json_body_address(x, object, "peer", 0, change.peer) || !take_role(x, object, &change) ||
        !take_options(x, &change))
        return;
    if (change.client[0] == '\0' && change.peer[0] == '\0' && change.role == SERVICE_ROLE_UNCHANGED) {
        exchange_error(x, 400, "bad_request", "bad request: give one of \"role\", \"client\" and \"peer\"");
        return;
    }
    service_member_update(x->http->node, name, &change, SERVICE_DEADLINE_MS, x->worker->result);
    answer_change(x, &change);
}

void cluster_member_handle(struct exchange *x)
{
    struct service_member_change how = {0};
    char name[SERVICE_NAME_MAX];

    if (!take_member(x, name))
        return;
    if (x->method == METHOD_PUT) {
        update_member(x, name);
        return;
    }
    if (!exchange_body(x, JSON_BODY_MAX, NULL) || !take_options(x, &how))
        return;
    service_member_remove(x->http->node, name, &how, SERVICE_DEADLINE_MS, x->worker->result);
    answer_change(x, &how);
}

/* The profile raftexample, compatible with etcd's contrib/raftexample: PUT and GET /KEY, POST and
 * DELETE /ID of a member; other methods are 405.
 *
 * - A write is answered after it is committed, not before.
 * - The key is the path without its first slash, percent-decoded once, without the query. So it is
 *   the same key in every profile.
 * - Reads are linearizable; with ?stale they return what this member has applied.
 * - POST /ID with the URL of a member's peer port adds a learner. When a server with that id starts
 *   with --join and has caught up, it becomes a voter.
 * - DELETE always removes a member, never a key. */
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "api/exchange/body.h"
#include "api/exchange/refusal.h"
#include "api/profiles/profile.h"
#include "api/routes.h"
#include "base/address.h"
#include "base/text.h"
#include "front/http_response.h"

#define URL_SIZE 1024

/* ---- keys ---- */

static void respond_to_read(struct exchange *x)
{
    const struct service_result *result = &x->scratch->result;

    if (result->code != SERVICE_NOT_FOUND) {
        profile_respond_to_read(x);
        return;
    }
    response_send_error_as(x->request,
                           &(struct error_response){
                               .status = 404, .code = "no_such_key", .text = "Failed to GET", .stamp = &result->stamp});
}

static void get(struct exchange *x)
{
    profile_get(x, respond_to_read);
}

static void respond_to_write_call(struct exchange *x)
{
    respond_with_result(x, OPERATION_WRITE, 204);
}

static void put(struct exchange *x)
{
    struct service_write w = {.op = SERVICE_SET, .condition = COMMAND_ALWAYS};

    if (!profile_take_key(x, PERMISSION_WRITE) || !body_receive_value(x))
        return;
    w.key = x->key;
    w.value = x->request->body.received;
    exchange_write(x, &w, respond_to_write_call);
}

/* ---- members ---- */

/* A member's name is its id in decimal. `failure`: the original's text if there is no id. */
static bool take_name(struct exchange *x, const char *failure, char name[MEMBER_NAME_MAX])
{
    uint64_t id = 0;

    if (profile_parse_id(x->rest, &id) != 0 || id == 0) {
        profile_error(x, 400, "bad_request", failure);
        return false;
    }
    snprintf(name, MEMBER_NAME_MAX, "%" PRIu64, id);
    return true;
}

static bool take_url(struct exchange *x, char peer[ADDRESS_MAX])
{
    char url[URL_SIZE] = "";

    if (!body_receive(x, (struct body_limit){.bytes = URL_SIZE - 1}))
        return false;
    (void)text_copy(url, sizeof url, x->request->body.received);
    url[strcspn(url, "\r\n")] = '\0';
    if (address_normalise(url, 0, peer) == 0)
        return true;
    profile_error(x, 400, "bad_request", "Failed on POST: the body must be the member's URL, http://HOST:PORT");
    return false;
}

static void reconfigure(struct exchange *x, struct service_reconfig *reconfig)
{
    service_reconfigure(x->api->node, reconfig, SERVICE_DEADLINE_MS, &x->scratch->result);
    respond_with_result(x, OPERATION_MEMBERS, 204);
}

static void add_member(struct exchange *x)
{
    struct service_reconfig reconfig = {.kind = RECONFIG_EXPECT};

    if (take_name(x, "Failed on POST", reconfig.name) && take_url(x, reconfig.peer))
        reconfigure(x, &reconfig);
}

static void remove_member(struct exchange *x)
{
    struct service_reconfig reconfig = {.kind = RECONFIG_REMOVE};

    if (take_name(x, "Failed on DELETE", reconfig.name))
        reconfigure(x, &reconfig);
}

/* ---- routes ---- */

/* The original has a header line for each method. */
static void refuse_method(struct exchange *x)
{
    http_response_header(x->request, "Allow", "PUT");
    http_response_header(x->request, "Allow", "GET");
    http_response_header(x->request, "Allow", "POST");
    http_response_header(x->request, "Allow", "DELETE");
    profile_error(x, 405, "method_not_allowed", "Method not allowed");
}

/* clang-format off */
#define ACTIONS {                                                                     \
    {ON_GET, get, FOR_USER, .thread = IN_LOOP, .type = FAMILY_GET},                     \
    {ON_PUT, put, FOR_USER, .thread = IN_LOOP, .type = FAMILY_SET},                     \
    {ON_POST, add_member, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_MEMBERS},      \
    {ON_DELETE, remove_member, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_MEMBERS}, \
    {ON_HEAD, refuse_method, FOR_USER, .thread = IN_LOOP},                             \
    {ON_ANY, refuse_method, FOR_ADMIN, .thread = IN_LOOP}}
/* clang-format on */

static const struct route routes[] = {
    {"/", PATH_EXACTLY, .actions = ACTIONS},
    {"/", PATH_AND_REST, .actions = ACTIONS},
};
const struct route_table raftexample_routes = {routes, countof(routes), NULL};

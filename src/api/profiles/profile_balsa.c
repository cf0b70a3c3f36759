/* The profile balsa, compatible with balchua/balsa: /join, /set, /get and /remove, with parameters
 * in the query and any method, on 127.0.0.1 only.
 *
 * - These paths are protected against pages of other sites even for GET (screening.c).
 * - /get?key= answers with the value, or 404. /remove?key= removes a key, /remove?nodeId= a member.
 * - Errors, which the original answers with 200, are 400, 307, 404, 409 or 503. */
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/exchange/access.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/profiles/profile.h"
#include "api/routes.h"
#include "api_common/screening.h"
#include "base/check.h"
#include "base/log_limit.h"
#include "base/text.h"

#define HERE "127.0.0.1" /* all nodes of balsa run on one machine */

/* ---- the query: false means that the request is answered ---- */

/* Decodes a parameter into `out` of `size` bytes. */
static bool take_value(struct exchange *x, const char *name, uint8_t *out, size_t size, struct view *value)
{
    struct view raw;
    enum err err;

    if (!text_query(x->head->query, name, &raw)) {
        response_send_invalid(x->request, "%s= is missing", name);
        return false;
    }
    err = query_decode(raw, out, size, value);
    if (err == ERR_TOO_LONG)
        response_send_error(x->request, 414, "bad_request", "%s= is longer than %zu bytes", name, size);
    else if (err != 0)
        response_send_invalid(x->request, "%s= does not decode", name);
    return err == 0;
}

/* Sets x->key. */
static bool take_key(struct exchange *x, enum permission_type permission)
{
    if (!take_value(x, "key", x->key_bytes, x->key_capacity, &x->key))
        return false;
    if (x->key.size == 0) {
        response_send_invalid(x->request, "key= has 1 to %d bytes", COMMAND_KEY_MAX);
        return false;
    }
    return access_may_key(x, permission, x->key);
}

/* A GET may change the members here, so the route cannot demand the permission for it. */
static bool take_node(struct exchange *x, char name[MEMBER_NAME_MAX])
{
    struct view value = {};

    if (!access_may(x, PERMISSION_ADMIN, NO_KEY))
        return false;
    if (!take_value(x, "nodeId", (uint8_t *)name, MEMBER_NAME_MAX - 1, &value))
        return false;
    name[value.size] = '\0';
    if (value.size > 0 && strlen(name) == value.size)
        return true;
    response_send_invalid(x->request, "nodeId= is the name of a node");
    return false;
}

static bool take_peer_port(struct exchange *x, char peer[ADDRESS_MAX])
{
    uint64_t port = 0;

    if (query_number(x->head->query, "raftPort", UINT16_MAX, &port) != 0 || port == 0) {
        response_send_invalid(x->request, "raftPort= is a number from 1 to 65535");
        return false;
    }
    snprintf(peer, ADDRESS_MAX, HERE ":%u", (unsigned)port);
    return true;
}

/* ---- keys and nodes: the log lines are those of the original ---- */

static bool lacks_leadership(const struct service_result *result)
{
    return result->code == SERVICE_NOT_LEADER || result->code == SERVICE_NO_LEADER;
}

static void finish(struct exchange *x, enum operation operation)
{
    if (lacks_leadership(&x->scratch->result))
        log_limited(LOG_LEVEL_INFO, "lines of handlers", "Not a leader, do nothing");
    respond_with_result(x, operation, 200);
}

static void set(struct exchange *x)
{
    const size_t value_max = x->head->query.size + 1;
    struct service_write w = {.op = SERVICE_SET, .condition = COMMAND_ALWAYS, .origin = exchange_origin(x)};
    struct bytes *value = &x->scratch->value;

    log_limited(LOG_LEVEL_INFO, "lines of handlers", "Set handler called");
    if (!screen_site(x->request) || !take_key(x, PERMISSION_WRITE))
        return;
    w.key = x->key;
    bytes_reset(value);
    if (!take_value(x, "value", bytes_reserve(value, value_max), value_max, &w.value))
        return;
    service_write(x->api->node, &w, SERVICE_DEADLINE_MS, &x->scratch->result);
    if (x->scratch->result.code == SERVICE_OK)
        log_limited(LOG_LEVEL_DEBUG, "lines of handlers", "Create key %.*s with value %.*s", (int)w.key.size,
                    (const char *)w.key.data, (int)w.value.size, (const char *)w.value.data);
    finish(x, OPERATION_WRITE);
}

static void get(struct exchange *x)
{
    enum service_consistency consistency;

    if (screen_site(x->request) && take_key(x, PERMISSION_READ) && exchange_consistency(x, &consistency))
        exchange_get(x, consistency, profile_respond_to_read);
}

static void remove_key(struct exchange *x)
{
    struct service_write w = {.op = SERVICE_DELETE, .condition = COMMAND_ALWAYS, .origin = exchange_origin(x)};

    if (!take_key(x, PERMISSION_WRITE))
        return;
    w.key = x->key;
    service_write(x->api->node, &w, SERVICE_DEADLINE_MS, &x->scratch->result);
    finish(x, OPERATION_WRITE);
}

static void remove_node(struct exchange *x)
{
    struct service_reconfig reconfig = {.kind = RECONFIG_REMOVE};

    if (!take_node(x, reconfig.name))
        return;
    service_reconfigure(x->api->node, &reconfig, SERVICE_DEADLINE_MS, &x->scratch->result);
    finish(x, OPERATION_MEMBERS);
}

static void remove_either(struct exchange *x)
{
    log_limited(LOG_LEVEL_INFO, "lines of handlers", "Remove handler called");
    if (!screen_site(x->request))
        return;
    if (query_has(x->head->query, "nodeId"))
        remove_node(x);
    else
        remove_key(x);
}

static bool is_member(struct exchange *x, const char *name, const char *peer)
{
    struct service_cluster *c = xmalloc(sizeof *c);
    bool found = false;

    service_cluster(x->api->node, c);
    for (unsigned i = 0; i < c->count && !found; i++)
        found = strcmp(c->members[i].name, name) == 0 && strcmp(c->members[i].peer, peer) == 0;
    free(c);
    return found;
}

static void join(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;
    struct service_reconfig reconfig = {.kind = RECONFIG_ADD, .profile = PROFILE_BALSA};

    log_limited(LOG_LEVEL_INFO, "lines of handlers", "Join handler called");
    if (!screen_site(x->request) || !take_node(x, reconfig.name) || !take_peer_port(x, reconfig.peer))
        return;
    log_limited(LOG_LEVEL_INFO, "lines of handlers", "node is %s", reconfig.name);
    log_limited(LOG_LEVEL_INFO, "lines of handlers", "Joining node %s on host %s", reconfig.name, reconfig.peer);
    if (is_member(x, reconfig.name, reconfig.peer)) { /* a repeated join changes nothing */
        response_send(x->request, &(struct response){.status = 200});
        return;
    }
    service_reconfigure(x->api->node, &reconfig, SERVICE_DEADLINE_MS, result);
    if (lacks_leadership(result))
        log_limited(LOG_LEVEL_INFO, "lines of handlers", "not a leader");
    if (result->code != SERVICE_OK)
        log_limited(LOG_LEVEL_WARN, "lines of handlers", "Invalid voter");
    respond_with_result(x, OPERATION_MEMBERS, 200);
}

/* clang-format off */
static const struct route routes[] = {
    {"/join", PATH_EXACTLY, .actions = {
        {ON_READ, join, FOR_USER, .thread = IN_WORKER, .type = FAMILY_MEMBERS},
        {ON_ANY, join, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_MEMBERS}}},
    {"/set", PATH_EXACTLY, .actions = {{ON_ANY, set, FOR_USER, .thread = IN_WORKER, .type = FAMILY_SET}}},
    {"/get", PATH_EXACTLY, .actions = {{ON_ANY, get, FOR_USER, .thread = IN_WORKER, .type = FAMILY_GET}}},
    {"/remove", PATH_EXACTLY, .actions = {{ON_ANY, remove_either, FOR_USER, .thread = IN_WORKER, .type = FAMILY_DELETE}}},
};
/* clang-format on */
const struct route_table balsa_routes = {routes, countof(routes), NULL};

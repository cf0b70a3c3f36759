/* The profile balsa, compatible with balchua/balsa: /join, /set, /get and /remove, with parameters
 * in the query and any method, on 127.0.0.1 only.
 *
 * - These paths are protected against pages of other sites even for GET (site.c).
 * - /get?key= answers with the value, or 404. /remove?key= removes a key, /remove?nodeId= a member.
 * - Errors, which the original answers with 200, are 400, 307, 404, 409 or 503. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/profile.h"
#include "base/check.h"
#include "base/logger.h"

#define HERE "127.0.0.1" /* all nodes of balsa run on one machine */

/* ---- the query ---- */

/* Decodes a parameter into `out` of `size` bytes. False, and answered, if it is missing or too
 * long. */
static bool take_value(struct exchange *x, const char *name, uint8_t *out, size_t size, struct view *value)
{
    struct view raw;
    int err;

    if (!text_query(x->query, name, &raw))
        return exchange_invalid(x, "%s= is missing", name);
    err = parse_query_value(raw, out, size, value);
    if (err == 0)
        return true;
    return exchange_error(x, err == ERR_TOO_LONG ? 414 : 400, "bad_request",
                          err == ERR_TOO_LONG ? "%s= is longer than %zu bytes" : "bad request: %s= does not decode",
                          name, size);
}

static bool take_key(struct exchange *x, enum right right, uint8_t buffer[SERVICE_KEY_MAX], struct view *key)
{
    if (!take_value(x, "key", buffer, SERVICE_KEY_MAX, key))
        return false;
    if (key->size > 0)
        return exchange_may(x, right, *key);
    return exchange_invalid(x, "key= has 1 to %d bytes", SERVICE_KEY_MAX);
}

static bool take_node(struct exchange *x, char name[SERVICE_NAME_MAX])
{
    struct view value = {0};

    if (!exchange_may(x, RIGHT_ADMIN, NO_KEY) ||
        !take_value(x, "nodeId", (uint8_t *)name, SERVICE_NAME_MAX - 1, &value))
        return false;
    name[value.size] = '\0';
    if (value.size > 0 && strlen(name) == value.size)
        return true;
    return exchange_invalid(x, "nodeId= is the name of a node");
}

/* Logs the original's message for a request at a follower, and answers. */
static void finish(struct exchange *x, enum request_kind what)
{
    enum service_code code = x->worker->result->code;

    if (code == SERVICE_NOT_LEADER || code == SERVICE_NO_LEADER)
        log_info("Not a leader, do nothing");
    exchange_finish(x, what, 200);
}

/* ---- keys and nodes ---- */

static void set(struct exchange *x)
{
    struct service_write w = {.op = SERVICE_SET, .condition = COMMAND_ALWAYS};
    uint8_t buffer[SERVICE_KEY_MAX];
    struct bytes *value = &x->worker->value;

    log_info("Set handler called");
    bytes_reset(value);
    if (!exchange_check_site(x) || !take_key(x, RIGHT_WRITE, buffer, &w.key) ||
        !take_value(x, "value", bytes_reserve(value, x->query.size + 1), x->query.size + 1, &w.value)) {
        return;
    }
    service_write(x->http->node, &w, SERVICE_DEADLINE_MS, x->worker->result);
    if (x->worker->result->code == SERVICE_OK)
        log_debug("Create key %.*s with value %.*s", (int)w.key.size, (const char *)w.key.data, (int)w.value.size,
                  (const char *)w.value.data);
    finish(x, REQUEST_WRITE);
}

static void get(struct exchange *x)
{
    enum service_consistency consistency;
    uint8_t buffer[SERVICE_KEY_MAX];
    struct view key = {0};

    if (exchange_check_site(x) && take_key(x, RIGHT_READ, buffer, &key) && exchange_consistency(x, &consistency))
        exchange_get(x, key, consistency, profile_answer_read);
}

static void remove_either(struct exchange *x)
{
    struct service_write w = {.op = SERVICE_DELETE, .condition = COMMAND_ALWAYS};
    struct service_reconfig change = {.kind = RECONFIG_REMOVE};
    uint8_t buffer[SERVICE_KEY_MAX];
    const bool node = text_query(x->query, "nodeId", &(struct view){NULL, 0});

    log_info("Remove handler called");
    if (!exchange_check_site(x) || !(node ? take_node(x, change.name) : take_key(x, RIGHT_WRITE, buffer, &w.key)))
        return;
    if (node)
        service_reconfigure(x->http->node, &change, SERVICE_DEADLINE_MS, x->worker->result);
    else
        service_write(x->http->node, &w, SERVICE_DEADLINE_MS, x->worker->result);
    finish(x, node ? REQUEST_MEMBER : REQUEST_WRITE);
}

/* The peer port. False, and answered, if it is invalid. */
static bool take_port(struct exchange *x, char peer[ADDRESS_MAX])
{
    uint64_t port = 0;

    if (parse_number(x->query, "raftPort", UINT16_MAX, &port) == 0 && port != 0) {
        snprintf(peer, ADDRESS_MAX, HERE ":%u", (unsigned)port);
        return true;
    }
    return exchange_invalid(x, "raftPort= is a number from 1 to 65535");
}

/* A repeated join changes nothing. */
static bool is_member(struct exchange *x, const char *name, const char *peer)
{
    struct service_cluster *c = xmalloc(sizeof *c);
    bool found = false;

    service_cluster(x->http->node, c);
    for (unsigned i = 0; i < c->count; i++)
        found = found || (strcmp(c->members[i].name, name) == 0 && strcmp(c->members[i].peer, peer) == 0);
    free(c);
    return found;
}

static void join(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    struct service_reconfig change = {.kind = RECONFIG_ADD, .profile = PROFILE_BALSA};

    log_info("Join handler called");
    if (!exchange_check_site(x) || !take_node(x, change.name) || !take_port(x, change.peer))
        return;
    log_info("node is %s", change.name);
    log_info("Joining node %s on host %s", change.name, change.peer);
    if (is_member(x, change.name, change.peer)) {
        exchange_send(x, &(struct reply){.status = 200}, NULL);
        return;
    }
    service_reconfigure(x->http->node, &change, SERVICE_DEADLINE_MS, result);
    if (result->code == SERVICE_NOT_LEADER || result->code == SERVICE_NO_LEADER)
        log_info("not a leader");
    if (result->code != SERVICE_OK)
        log_warn("Invalid voter");
    exchange_finish(x, REQUEST_MEMBER, 200);
}

static const struct route routes[] = {
    {"/join", false, ALL_METHODS, "", .handle = join, .blocks = ALL_METHODS},
    {"/set", false, ALL_METHODS, "", .handle = set, .keys = ALL_METHODS, .blocks = ALL_METHODS},
    {"/get", false, ALL_METHODS, "", .handle = get, .keys = ALL_METHODS, .blocks = ALL_METHODS},
    {"/remove", false, ALL_METHODS, "", .handle = remove_either, .keys = ALL_METHODS, .blocks = ALL_METHODS},
};
const struct route_table balsa_routes = {routes, sizeof routes / sizeof routes[0], NULL};

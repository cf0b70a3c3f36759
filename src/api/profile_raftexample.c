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
#include <stdio.h>
#include <string.h>

#include "api/profile.h"

#define OPTION_VALUE "-max-value-size"
#define URL_MAX      1024

static void answer_read(struct exchange *x)
{
    if (x->worker->result->code == SERVICE_NOT_FOUND)
        exchange_error_with(x, 404, "no_such_key", "", "Failed to GET", &x->worker->result->stamp);
    else
        profile_answer_read(x);
}

static void answer_write(struct exchange *x)
{
    exchange_finish(x, REQUEST_WRITE, 204);
}

static void put(struct exchange *x)
{
    struct service_write w = {.op = SERVICE_SET, .condition = COMMAND_ALWAYS};
    uint8_t buffer[SERVICE_KEY_MAX];

    if (!profile_take_key(x, buffer, &w.key) || !exchange_body(x, x->http->max_value_size, OPTION_VALUE))
        return;
    w.value = x->body;
    exchange_write(x, &w, answer_write);
}

static bool take_url(struct exchange *x, char peer[ADDRESS_MAX])
{
    char url[URL_MAX] = "";

    if (!exchange_body(x, URL_MAX - 1, NULL))
        return false;
    (void)text_copy(url, sizeof url, x->body);
    url[strcspn(url, "\r\n")] = '\0';
    return address_normalise(url, 0, peer) == 0 ||
           exchange_error_with(x, 400, "bad_request", "",
                               "Failed on POST: the body must be the member's URL, http://HOST:PORT", NULL);
}

/* The member's name is its id in decimal. */
static void change_member(struct exchange *x)
{
    const bool adds = x->method == METHOD_POST;
    struct service_reconfig change = {.kind = adds ? RECONFIG_EXPECT : RECONFIG_REMOVE};
    uint64_t id = 0;

    if (profile_parse_id(x->rest, &id) != 0 || id == 0) {
        exchange_error_with(x, 400, "bad_request", "", adds ? "Failed on POST" : "Failed on DELETE", NULL);
    } else if (!adds || take_url(x, change.peer)) {
        snprintf(change.name, sizeof change.name, "%llu", (unsigned long long)id);
        service_reconfigure(x->http->node, &change, SERVICE_DEADLINE_MS, x->worker->result);
        exchange_finish(x, REQUEST_MEMBER, 204);
    }
}

static void handle(struct exchange *x)
{
    if (x->method == METHOD_GET)
        profile_get(x, answer_read);
    else if (x->method == METHOD_PUT)
        put(x);
    else if (x->method == METHOD_POST || x->method == METHOD_DELETE)
        change_member(x);
    else
        exchange_error_with(x, 405, "method_not_allowed",
                            "Allow: PUT\r\nAllow: GET\r\nAllow: POST\r\nAllow: DELETE\r\n", "Method not allowed", NULL);
}

static const struct route routes[] = {
    {"/", false, ALL_METHODS, "", .handle = handle, .keys = METHOD_BIT(METHOD_PUT),
     .blocks = METHOD_BIT(METHOD_POST) | DELETES},
    {"/", true, ALL_METHODS, "", .handle = handle, .keys = METHOD_BIT(METHOD_PUT),
     .blocks = METHOD_BIT(METHOD_POST) | DELETES},
};
const struct route_table raftexample_routes = {routes, sizeof routes / sizeof routes[0], NULL};

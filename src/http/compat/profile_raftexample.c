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

#include "base/text.h"
#include "http/compat/profile.h"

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

/* The member's name is its id in decimal. False, and answered, if it is no id. */
static bool take_member(struct exchange *x, const char *failed, char name[SERVICE_NAME_MAX])
{
    uint64_t id = 0;

    if (profile_parse_id(x->rest, &id) != 0 || id == 0)
        return exchange_error_with(x, 400, "bad_request", "", failed, NULL);
    snprintf(name, SERVICE_NAME_MAX, "%llu", (unsigned long long)id);
    return true;
}

static void post(struct exchange *x)
{
    char name[SERVICE_NAME_MAX], url[URL_MAX] = "", peer[ADDRESS_MAX];

    if (!take_member(x, "Failed on POST", name) || !exchange_body(x, URL_MAX - 1, NULL))
        return;
    (void)text_copy(url, sizeof url, x->body);
    url[strcspn(url, "\r\n")] = '\0';
    if (address_normalise(url, 0, peer) != 0) {
        exchange_error_with(x, 400, "bad_request", "",
                            "Failed on POST: the body must be the member's URL, http://HOST:PORT", NULL);
        return;
    }
    service_member_expect(x->http->node, name, peer, SERVICE_DEADLINE_MS, x->worker->result);
    exchange_finish(x, REQUEST_MEMBER, 204);
}

static void delete_member(struct exchange *x)
{
    char name[SERVICE_NAME_MAX];

    if (!take_member(x, "Failed on DELETE", name))
        return;
    service_member_remove(x->http->node, name, &(struct service_member_change){0}, SERVICE_DEADLINE_MS,
                          x->worker->result);
    exchange_finish(x, REQUEST_MEMBER, 204);
}

static void handle(struct exchange *x)
{
    switch (x->method) {
    case METHOD_GET:
        profile_get(x, answer_read);
        break;
    case METHOD_PUT:
        put(x);
        break;
    case METHOD_POST:
        post(x);
        break;
    case METHOD_DELETE:
        delete_member(x);
        break;
    case METHOD_HEAD:
    case METHOD_PATCH:
    case METHOD_OPTIONS:
    case METHOD_OTHER:
        exchange_error_with(x, 405, "method_not_allowed",
                            "Allow: PUT\r\nAllow: GET\r\nAllow: POST\r\nAllow: DELETE\r\n", "Method not allowed", NULL);
        break;
    }
}

static const struct route routes[] = {
    {"/", false, ALL_METHODS, "", .handle = handle, .blocks = METHOD_BIT(METHOD_POST) | DELETES},
    {"/", true, ALL_METHODS, "", .handle = handle, .blocks = METHOD_BIT(METHOD_POST) | DELETES},
};
const struct route_table raftexample_routes = {routes, sizeof routes / sizeof routes[0], NULL};

/* The profile shaj13, compatible with the example of shaj13/raft: PUT and POST / with
 * {"Key":..,"Value":..}, GET /KEY, GET /mgmt/nodes, DELETE /mgmt/nodes/ID, and DELETE /ID, which
 * its README documents.
 *
 * - Errors that are 500 in the original are 503, 504, 404 or 409, with the same text. An empty key
 *   is 400.
 * - Reads are linearizable. Ids are below 2^53.
 * - A removed member stays in the list with the time of its removal, as in the original, but only
 *   the last 16. Removing it again succeeds.
 * - A request may take 5 s. The original gives up after 1 s, which on a busy machine leaves the
 *   outcome of a write unknown. A client can set a shorter limit itself, with curl -m. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "api/profile.h"
#include "base/check.h"

#define DEPTH_MAX     8    /* jansson recurses, and a worker's stack is small */
#define JSON_GROWTH   6    /* a byte can be written as \u00xx */
#define JSON_OVERHEAD 4096 /* the key, the field names, and fields that are ignored */

/* Values of raftpb.MemberType. Its staging member, 3, is a learner here. */
enum { TYPE_VOTER = 0, TYPE_REMOVED = 1, TYPE_LEARNER = 2 };

/* Answers with the original's text for an error where it has one; else as exchange_finish. */
static void finish(struct exchange *x, enum request_kind what, int status)
{
    enum service_code code = x->worker->result->code;

    if (code == SERVICE_NO_LEADER || code == SERVICE_LOST || code == SERVICE_STOPPING)
        exchange_error_with(x, 503, "no_leader", "Retry-After: 1\r\n", "raft: no elected cluster leader", NULL);
    else if (code == SERVICE_NO_QUORUM)
        exchange_error_with(x, 503, "no_quorum", "Retry-After: 1\r\n",
                            "raft: quorum lost and the cluster unavailable, no new logs can be committed", NULL);
    else if (code == SERVICE_UNKNOWN)
        exchange_error_with(x, 504, "unknown", "", "context deadline exceeded", NULL);
    else
        exchange_finish(x, what, status);
}

/* ---- keys ---- */

/* Finds a field as Go's encoding/json does: case does not matter, and the last one counts. */
static json_t *field(json_t *object, const char *name)
{
    const char *key;
    json_t *value, *found = NULL;

    json_object_foreach(object, key, value)
    {
        if (strcasecmp(key, name) == 0)
            found = value;
    }
    return found;
}

/* The object in the body, to be released with json_decref. NULL, and answered, if there is none. */
static json_t *take_object(struct exchange *x)
{
    json_error_t error = {.text = "unexpected end of JSON input"};
    json_t *object = NULL;

    if (!exchange_body(x, x->http->max_value_size * JSON_GROWTH + JSON_OVERHEAD, "-max-value-size"))
        return NULL;
    if (parse_json_depth(x->body) > DEPTH_MAX)
        snprintf(error.text, sizeof error.text, "it nests deeper than %d", DEPTH_MAX);
    else if (x->body.size > 0)
        object = json_loadb((const char *)x->body.data, x->body.size, JSON_ALLOW_NUL, &error);
    if (json_is_object(object))
        return object;
    exchange_error_with(x, 400, "bad_request", "", object == NULL ? error.text : "json: the body is no object", NULL);
    json_decref(object);
    return NULL;
}

/* False, and answered, if key or value is not a string of an accepted length. */
static bool take_pair(struct exchange *x, json_t *object, struct service_write *w)
{
    json_t *key = field(object, "Key"), *value = field(object, "Value");

    if ((key != NULL && !json_is_string(key)) || (value != NULL && !json_is_string(value)))
        return exchange_error_with(x, 400, "bad_request", "", "json: Key and Value must be strings", NULL);
    w->key = view_of(json_string_value(key), json_string_length(key));
    w->value = view_of(json_string_value(value), json_string_length(value));
    if (w->key.size == 0 || w->key.size > SERVICE_KEY_MAX)
        return exchange_invalid(x, "Key must have 1 to %d bytes", SERVICE_KEY_MAX);
    if (w->value.size <= x->http->max_value_size)
        return true;
    return exchange_error(x, 413, "too_large", "the value is longer than %llu bytes, the limit set by -max-value-size",
                          (unsigned long long)x->http->max_value_size);
}

static void answer_write(struct exchange *x)
{
    finish(x, REQUEST_WRITE, 204);
}

static void save(struct exchange *x)
{
    struct service_write w = {.op = SERVICE_SET, .condition = COMMAND_ALWAYS};
    json_auto_t *object = take_object(x);

    if (object != NULL && take_pair(x, object, &w) && exchange_may(x, RIGHT_WRITE, w.key))
        exchange_write(x, &w, answer_write);
}

static void answer_read(struct exchange *x)
{
    struct service_result *result = x->worker->result;
    struct bytes *value = &x->worker->value;
    struct reply r = {.status = 200, .type = "text/plain; charset=utf-8"};

    if (result->code != SERVICE_OK && result->code != SERVICE_NOT_FOUND) {
        finish(x, REQUEST_READ, 200);
        return;
    }
    bytes_append_char(value, '\n'); /* the original answers a missing key with an empty line */
    r.etag = result->revision;
    r.body = bytes_view(value);
    exchange_send(x, &r, &result->stamp);
}

/* ---- members ---- */

static json_t *unless_zero(uint64_t number)
{
    return number != 0 ? json_integer((json_int_t)number) : NULL;
}

/* A raftpb.Member as Go's encoding/json writes it: fields that are zero are left out. */
static json_t *node_object(uint64_t id, const char *peer, unsigned type, uint64_t since_ns)
{
    return json_pack("{s:I, s:s, s:o*, s:{s:o*, s:o*}}", "id", (json_int_t)id, "addr",
                     strncmp(peer, "localhost:", 10) == 0 ? peer + strlen("localhost") : peer, "type",
                     unless_zero(type), "createdAt", "seconds", unless_zero(since_ns / 1000000000), "nanos",
                     unless_zero(since_ns % 1000000000));
}

static void list(struct exchange *x)
{
    struct service_cluster *c = xmalloc(sizeof *c);
    json_t *array = json_array();

    service_cluster(x->http->node, c);
    for (unsigned i = 0; i < c->count; i++)
        json_array_append_new(array,
                              node_object(c->members[i].id, c->members[i].peer,
                                          c->members[i].voter ? TYPE_VOTER : TYPE_LEARNER, c->members[i].created_ns));
    for (unsigned i = 0; i < c->gone_count; i++)
        json_array_append_new(array, node_object(c->gone[i].id, c->gone[i].peer, TYPE_REMOVED, c->gone[i].removed_ns));
    free(c);
    exchange_send_json(x, 200, array, NULL);
}

static void remove_node(struct exchange *x)
{
    struct service_reconfig change = {.kind = RECONFIG_REMOVE};
    char text[120];
    struct service_status status;
    uint64_t id = 0;

    if (profile_parse_id(x->rest, &id) != 0) {
        exchange_error_with(x, 400, "bad_request", "", "strconv.ParseUint: parsing the member's id: invalid syntax",
                            NULL);
        return;
    }
    service_status(x->http->node, &status);
    if (status.leader == id && status.id == id) {
        snprintf(text, sizeof text,
                 "raft: operation not permitted, member %llx is the leader, transfer leadership first",
                 (unsigned long long)id);
        exchange_error_with(x, 409, "conflict", "", text, NULL);
        return;
    }
    snprintf(change.name, sizeof change.name, "%llu", (unsigned long long)id);
    service_reconfigure(x->http->node, &change, SERVICE_DEADLINE_MS, x->worker->result);
    if (x->worker->result->code == SERVICE_NOT_FOUND) {
        snprintf(text, sizeof text, "raft: unknown member %llx", (unsigned long long)id);
        exchange_error_with(x, 404, "no_such_member", "", text, NULL);
    } else {
        finish(x, REQUEST_MEMBER, 200);
    }
}

static void one(struct exchange *x)
{
    if (x->method == METHOD_DELETE)
        remove_node(x);
    else
        profile_get(x, answer_read);
}

static const struct route routes[] = {
    {"/", false, BODIES, "PUT, POST, OPTIONS", .handle = save, .keys = BODIES},
    {"/mgmt/nodes", false, READS, "GET, HEAD, OPTIONS", .handle = list},
    {"/mgmt/nodes/", true, DELETES, "DELETE, OPTIONS", .handle = remove_node, .blocks = DELETES},
    {"/", true, READS | DELETES, "GET, HEAD, DELETE, OPTIONS", .handle = one, .blocks = DELETES},
};
const struct route_table shaj13_routes = {routes, sizeof routes / sizeof routes[0], NULL};

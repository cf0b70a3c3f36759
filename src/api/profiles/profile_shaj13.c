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
#include <inttypes.h>
#include <jansson.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "api/exchange/access.h"
#include "api/exchange/body.h"
#include "api/exchange/json_fields.h"
#include "api/exchange/refusal.h"
#include "api/limits.h"
#include "api/profiles/profile.h"
#include "api/routes.h"
#include "base/check.h"
#include "base/text.h"

#define NS_PER_S 1000000000

/* Values of raftpb.MemberType. Its staging member, 3, is a learner here. */
enum { MEMBER_VOTER = 0, MEMBER_REMOVED = 1, MEMBER_LEARNER = 2 };

/* Answers with the original's text for an error where it has one; else as respond_with_result. */
static void finish(struct exchange *x, enum operation operation, int status)
{
    const enum service_code code = x->scratch->result.code;

    if (code == SERVICE_NO_LEADER || code == SERVICE_LOST || code == SERVICE_STOPPING)
        profile_error(x, 503, "no_leader", "raft: no elected cluster leader");
    else if (code == SERVICE_NO_QUORUM)
        profile_error(x, 503, "no_quorum",
                      "raft: quorum lost and the cluster unavailable, no new logs can be committed");
    else if (code == SERVICE_UNKNOWN)
        profile_error(x, 504, "unknown", "context deadline exceeded");
    else
        respond_with_result(x, operation, status);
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
    const struct body_limit limit = {.bytes = x->api->options.max_value_size * JSON_ESCAPED_MAX + JSON_PAIR_REST_BYTES,
                                     .option = "-max-value-size"};
    json_error_t error = {.text = "unexpected end of JSON input"};
    json_t *object = NULL;
    struct view body;

    if (!body_receive(x, limit))
        return NULL;
    body = x->request->body.received;
    if (text_json_depth(body) > JSON_DEPTH_MAX)
        snprintf(error.text, sizeof error.text, "it nests deeper than %u", JSON_DEPTH_MAX);
    else if (body.size > 0)
        object = json_loadb((const char *)body.data, body.size, JSON_ALLOW_NUL, &error);
    if (json_is_object(object))
        return object;
    profile_error(x, 400, "bad_request", object == NULL ? error.text : "json: the body is no object");
    json_decref(object);
    return NULL;
}

static bool is_string_or_missing(const json_t *value)
{
    return value == NULL || json_is_string(value);
}

/* False, and answered, if key or value is not a string of an accepted length. */
static bool take_pair(struct exchange *x, json_t *object, struct service_write *w)
{
    const uint64_t max_value_size = x->api->options.max_value_size;
    const json_t *key = field(object, "Key"), *value = field(object, "Value");

    if (!is_string_or_missing(key) || !is_string_or_missing(value)) {
        profile_error(x, 400, "bad_request", "json: Key and Value must be strings");
        return false;
    }
    w->key = json_view_of(key);
    w->value = json_view_of(value);
    if (w->key.size == 0 || w->key.size > COMMAND_KEY_MAX) {
        response_send_invalid(x->request, "Key must have 1 to %d bytes", COMMAND_KEY_MAX);
        return false;
    }
    if (w->value.size > max_value_size) {
        response_send_error(x->request, 413, "too_large",
                            "the value is longer than %" PRIu64 " bytes, the limit set by -max-value-size",
                            max_value_size);
        return false;
    }
    return true;
}

static void respond_to_write_call(struct exchange *x)
{
    finish(x, OPERATION_WRITE, 204);
}

static void save(struct exchange *x)
{
    struct service_write w = {.op = SERVICE_SET, .condition = COMMAND_ALWAYS};
    json_auto_t *object = take_object(x);

    if (object != NULL && take_pair(x, object, &w) && access_may_key(x, PERMISSION_WRITE, w.key))
        exchange_write(x, &w, respond_to_write_call);
}

static void respond_to_read(struct exchange *x)
{
    const struct service_result *result = &x->scratch->result;
    struct bytes *value = &x->scratch->value;

    if (result->code != SERVICE_OK && result->code != SERVICE_NOT_FOUND) {
        finish(x, OPERATION_READ, 200);
        return;
    }
    bytes_append_char(value, '\n'); /* the original answers a missing key with an empty line */
    response_send(x->request, &(struct response){.status = 200,
                                                 .type = TYPE_TEXT,
                                                 .etag = result->revision,
                                                 .body = bytes_view(value),
                                                 .stamp = &result->stamp});
}

static void get(struct exchange *x)
{
    profile_get(x, respond_to_read);
}

/* ---- members ---- */

static json_t *unless_zero(uint64_t number)
{
    return number != 0 ? json_integer((json_int_t)number) : NULL;
}

/* A raftpb.Member as Go's encoding/json writes it: fields that are zero are left out. */
static json_t *node_object(uint64_t id, const char *peer, unsigned type, uint64_t since_ns)
{
    /* The original's members have addresses such as ":8080". */
    const bool is_local = strncmp(peer, "localhost:", strlen("localhost:")) == 0;
    const char *address = is_local ? peer + strlen("localhost") : peer;

    return json_pack("{s:I, s:s, s:o*, s:{s:o*, s:o*}}", "id", (json_int_t)id, "addr", address, "type",
                     unless_zero(type), "createdAt", "seconds", unless_zero(since_ns / NS_PER_S), "nanos",
                     unless_zero(since_ns % NS_PER_S));
}

static void list(struct exchange *x)
{
    struct service_cluster *c = xmalloc(sizeof *c);
    json_t *array = json_array();

    service_cluster(x->api->node, c);
    for (unsigned i = 0; i < c->count; i++)
        json_array_append_new(array, node_object(c->members[i].id, c->members[i].peer,
                                                 c->members[i].voter ? MEMBER_VOTER : MEMBER_LEARNER,
                                                 c->members[i].created_ns));
    for (unsigned i = 0; i < c->removed_count; i++)
        json_array_append_new(
            array, node_object(c->removed[i].id, c->removed[i].peer, MEMBER_REMOVED, c->removed[i].removed_ns));
    free(c);
    response_send_json(x->request, 200, array, NULL);
}

static void remove_node(struct exchange *x)
{
    struct service_reconfig reconfig = {.kind = RECONFIG_REMOVE};
    char text[120];
    struct service_status status;
    uint64_t id = 0;

    if (profile_parse_id(x->rest, &id) != 0) {
        profile_error(x, 400, "bad_request", "strconv.ParseUint: parsing the member's id: invalid syntax");
        return;
    }
    service_status(x->api->node, &status);
    if (status.leader == id && status.id == id) {
        snprintf(text, sizeof text,
                 "raft: operation not permitted, member %" PRIx64 " is the leader, transfer leadership first", id);
        profile_error(x, 409, "conflict", text);
        return;
    }
    snprintf(reconfig.name, sizeof reconfig.name, "%" PRIu64, id);
    service_reconfigure(x->api->node, &reconfig, SERVICE_DEADLINE_MS, &x->scratch->result);
    if (x->scratch->result.code == SERVICE_NOT_FOUND) {
        snprintf(text, sizeof text, "raft: unknown member %" PRIx64, id);
        profile_error(x, 404, "no_such_member", text);
    } else {
        finish(x, OPERATION_MEMBERS, 200);
    }
}

/* clang-format off */
static const struct route routes[] = {
    {"/", PATH_EXACTLY, "PUT, POST, OPTIONS", .actions = {
        {ON_PUT | ON_POST, save, FOR_USER, .thread = IN_LOOP, .type = FAMILY_SET}}},
    {"/mgmt/nodes", PATH_EXACTLY, "GET, HEAD, OPTIONS", .actions = {
        {ON_READ, list, FOR_USER, .thread = IN_LOOP}}},
    {"/mgmt/nodes/", PATH_AND_REST, "DELETE, OPTIONS", .actions = {
        {ON_DELETE, remove_node, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_MEMBERS}}},
    {"/", PATH_AND_REST, "GET, HEAD, DELETE, OPTIONS", .actions = {
        {ON_READ, get, FOR_USER, .thread = IN_LOOP, .type = FAMILY_GET},
        {ON_DELETE, remove_node, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_MEMBERS}}},
};
/* clang-format on */
const struct route_table shaj13_routes = {routes, countof(routes), NULL};

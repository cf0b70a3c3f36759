#include "server/join/peer_http.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/service/service.h"

#define HEADER_MAX   (ADDRESS_MAX + 80)
#define BRACKETS_MAX 16 /* jansson recurses, and a receiver's stack is small */

static json_t *object_of(struct view body)
{
    unsigned brackets = 0;

    for (size_t i = 0; i < body.size; i++)
        brackets += body.data[i] == '{' || body.data[i] == '[';
    return brackets > BRACKETS_MAX || body.size == 0 ? NULL : json_loadb((const char *)body.data, body.size, 0, NULL);
}

static void take_text(const json_t *object, const char *name, char *out, size_t size)
{
    const char *text = json_string_value(json_object_get(object, name));

    snprintf(out, size, "%s", text != NULL ? text : "");
}

/* Reads an address and normalises it; "" stays. False: it is invalid. */
static bool take_address(const json_t *object, const char *name, char out[ADDRESS_MAX])
{
    take_text(object, name, out, ADDRESS_MAX);
    return out[0] == '\0' || address_normalise(out, 0, out) == 0;
}

static uint64_t take_id(const json_t *object, const char *name)
{
    json_int_t id = json_integer_value(json_object_get(object, name));

    return id > 0 && (uint64_t)id < MEMBER_ID_LIMIT ? (uint64_t)id : 0;
}

/* ---- requests: each returns the answer; NULL: *r says why there is none, or OK ---- */

static json_t *refuse(struct service_result *r, enum service_code code, const char *text)
{
    r->code = code;
    snprintf(r->text, sizeof r->text, "%s", text);
    return NULL;
}

static json_t *identity(struct node *n)
{
    struct service_status status;
    struct service_stamp stamp;

    service_status(n, &status);
    service_stamp(n, &stamp);
    return json_pack("{s:I, s:I, s:s, s:s, s:s?, s:i}", "cluster", (json_int_t)status.cluster, "id",
                     (json_int_t)status.id, "name", stamp.node, "peer", status.peer, "forming", status.forming,
                     "protocol", SERVICE_PROTOCOL);
}

static json_t *add_member(struct node *n, const json_t *object, struct service_result *r)
{
    struct service_member_change change = {.id = take_id(object, "id")};
    struct service_membership membership;
    char role[16], profile[16];

    take_text(object, "name", change.name, sizeof change.name);
    take_text(object, "role", role, sizeof role);
    take_text(object, "replaces", change.replaces, sizeof change.replaces);
    take_text(object, "profile", profile, sizeof profile);
    change.role = strcmp(role, "learner") == 0 ? SERVICE_ROLE_LEARNER : SERVICE_ROLE_UNCHANGED;
    change.profile = profile[0] == '\0' ? PROFILE_RAFTD : profile_of_name(profile);
    change.outdated = take_id(object, "protocol") < SERVICE_PROTOCOL;
    change.waits = json_is_true(json_object_get(object, "waits"));
    if (change.id == 0 || change.profile == PROFILES || !take_address(object, "client", change.client) ||
        !take_address(object, "peer", change.peer))
        return refuse(r, SERVICE_INVALID,
                      "a joining server must send its id, name, client and peer address, and profile");
    service_member_add(n, &change, SERVICE_DEADLINE_MS, &membership, r);
    if (r->code != SERVICE_OK)
        return NULL;
    return json_pack("{s:I, s:I, s:s, s:I}", "cluster", (json_int_t)membership.cluster, "id", (json_int_t)membership.id,
                     "name", membership.name, "index", (json_int_t)membership.index);
}

static json_t *invitation(struct node *n, const json_t *object, struct service_result *r)
{
    struct service_membership self;
    struct service_invitation i = {
        .cluster = take_id(object, "cluster"),
        .learner = json_is_true(json_object_get(object, "learner")),
        .replaces = take_id(object, "replaces"),
    };

    if (i.cluster == 0 || !take_address(object, "leader", i.leader) || i.leader[0] == '\0')
        return refuse(r, SERVICE_INVALID, "an invitation has \"cluster\" and \"leader\"");
    service_invited(n, &i, &self, r);
    if (r->code != SERVICE_OK)
        return NULL;
    return json_pack("{s:I, s:I, s:s}", "cluster", (json_int_t)self.cluster, "id", (json_int_t)self.id, "name",
                     self.name);
}

/* Answers join_change: a leader that handed over to this member asks to be removed, or to be a
 * learner. `rest` of the path is "ID" or "ID?force=1". */
static json_t *change_member(struct node *n, bool removes, struct view rest, const json_t *object,
                             struct service_result *r)
{
    const struct view id = text_cut(&rest, '?');
    struct service_member_change change = {.role = SERVICE_ROLE_LEARNER,
                                           .force = view_equal(rest, view_of_text("force=1"))};
    char name[SERVICE_NAME_MAX];

    if (id.size == 0 || text_copy(name, sizeof name, id) != 0 ||
        (!removes && (!take_address(object, "client", change.client) || !take_address(object, "peer", change.peer))))
        return refuse(r, SERVICE_INVALID, "the path must have the id of a member, and addresses must be HOST:PORT");
    if (removes)
        service_member_remove(n, name, &change, SERVICE_DEADLINE_MS, r);
    else
        service_member_update(n, name, &change, SERVICE_DEADLINE_MS, r);
    return NULL;
}

/* ---- the secret ---- */

static void give_nonce(struct node *n, char header[HEADER_MAX])
{
    struct shared *s = node_lock(n);
    uint8_t *nonce = n->nonces[n->nonces_given++ % NODE_NONCES];

    nonce_make(nonce);
    nonce_format(nonce, stpcpy(header, "WWW-Authenticate: Raftd "));
    node_unlock(n, &s);
}

/* Whether this server gave out the nonce and it was not used yet. */
static bool take_nonce(struct node *n, const uint8_t nonce[NONCE_SIZE])
{
    static const uint8_t none[NONCE_SIZE] = {0};
    struct shared *s = node_lock(n);
    bool found = false;

    for (unsigned i = 0; i < NODE_NONCES && !found && memcmp(nonce, none, NONCE_SIZE) != 0; i++) {
        found = memcmp(n->nonces[i], nonce, NONCE_SIZE) == 0;
        if (found)
            memset(n->nonces[i], 0, NONCE_SIZE);
    }
    node_unlock(n, &s);
    return found;
}

/* A request that changes anything must prove that it knows the secret, if members share one. */
static bool is_trusted(struct node *n, const struct link_request *q)
{
    const struct authenticated_request request = {q->method, q->target, q->body};
    struct secret secret = node_secret(n);
    uint8_t nonce[NONCE_SIZE];

    return secret.count == 0 || view_equal(q->method, view_of_text("GET")) ||
           (request_mac_matches(&secret, q->mac, &request, nonce) && take_nonce(n, nonce));
}

static json_t *do_request(struct node *n, const struct link_request *q, struct service_result *r)
{
    json_auto_t *object = object_of(q->body);
    const struct view members = view_of_text("/cluster/members/");
    bool removes = view_equal(q->method, view_of_text("DELETE")), posts = view_equal(q->method, view_of_text("POST")),
         adds = view_equal(q->target, view_of_text("/cluster/members"));

    if (view_equal(q->method, view_of_text("GET")) && view_equal(q->target, view_of_text("/cluster/identity")))
        return identity(n);
    if (view_starts_with(q->target, members) && (removes || view_equal(q->method, view_of_text("PUT"))))
        return change_member(n, removes, view_of(q->target.data + members.size, q->target.size - members.size), object,
                             r);
    if (!posts || (!adds && !view_equal(q->target, view_of_text("/cluster/invitation"))))
        return refuse(r, SERVICE_NOT_FOUND, "this port is for members");
    if (!json_is_object(object))
        return refuse(r, SERVICE_INVALID, "the body is no JSON object");
    return adds ? add_member(n, object, r) : invitation(n, object, r);
}

struct answer {
    int status;
    const char *text; /* unless there is JSON */
};

static struct answer answer_for(const struct service_result *r, char header[HEADER_MAX])
{
    if (r->code == SERVICE_OK)
        return (struct answer){200, "done"};
    if (r->code == SERVICE_INVALID)
        return (struct answer){400, r->text};
    if (r->code == SERVICE_NOT_FOUND)
        return (struct answer){404, r->text};
    if (r->code == SERVICE_CONFLICT || r->code == SERVICE_CONDITION_FAILED)
        return (struct answer){409, r->text};
    if (r->code == SERVICE_FAILED)
        return (struct answer){500, r->text};
    if (r->code == SERVICE_UNKNOWN)
        return (struct answer){504, "no answer from a quorum in time"};
    if (r->code != SERVICE_NOT_LEADER || r->stamp.leader_peer[0] == '\0')
        return (struct answer){503, "not possible at the moment: no leader, no space, or the server is busy"};
    snprintf(header, HEADER_MAX, "Location: http://%s/cluster/members", r->stamp.leader_peer);
    return (struct answer){307, "not the leader"};
}

void peer_http_serve(struct node *n, struct link *link, int timeout_ms)
{
    struct answer a = {401, "the members here share a secret (-secret), which this server does not have"};
    struct service_result result = {.code = SERVICE_OK};
    struct link_request request;
    char header[HEADER_MAX] = "", body[LINK_REQUEST_MAX], *json = NULL;

    if (link_read_request(link, timeout_ms, &request) != 0)
        return;
    if (is_trusted(n, &request)) {
        json_auto_t *value = do_request(n, &request, &result);

        json = json_dumps(value, JSON_COMPACT);
        a = answer_for(&result, header);
    } else {
        give_nonce(n, header);
    }
    snprintf(body, sizeof body, json != NULL ? "%s\n" : "raftd: %s\n", json != NULL ? json : a.text);
    link_answer(link, a.status, header[0] != '\0' ? header : NULL, view_of_text(body), timeout_ms);
    free(json);
}

#include "server/join/peer_http.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "net/http_message.h"
#include "net/tls.h"
#include "server/service/service_json.h"

#define HEADER_MAX   (ADDRESS_MAX + HTTP_REQUEST_MAX + 80)
#define BRACKETS_MAX 16 /* jansson recurses, and a receiver's stack is small */

static json_t *object_of(struct view body)
{
    unsigned brackets = 0;

    for (size_t i = 0; i < body.size; i++)
        brackets += body.data[i] == '{' || body.data[i] == '[';
    if (brackets > BRACKETS_MAX || body.size == 0)
        return NULL;
    return json_loadb((const char *)body.data, body.size, 0, NULL);
}

static json_t *refuse(struct service_result *r, enum service_code code, const char *text)
{
    r->code = code;
    snprintf(r->text, sizeof r->text, "%s", text);
    return NULL;
}

static bool is(struct view v, const char *text)
{
    return view_equal(v, view_of_text(text));
}

/* Returns the answer; NULL: *r says why there is none, or OK. */
static json_t *do_request(struct node *n, const struct http_peer_request *q, struct service_result *r)
{
    json_auto_t *object = object_of(q->body);
    struct service_reconfig c = {.kind = RECONFIG_ADD};
    struct service_invitation i = {.cluster = 0};
    struct why why = {"the request must have the id of a member"};
    struct view rest = q->target;

    if (is(q->method, "GET") && is(rest, "/cluster/identity"))
        return service_json_identity(n, &r->stamp);
    if (text_skip(&rest, "/cluster/members/") && (is(q->method, "DELETE") || is(q->method, "PUT"))) {
        /* from join_reconfigure: "ID" or "ID?force=1" */
        if (text_copy(c.name, sizeof c.name, text_cut(&rest, '?')) != 0 || c.name[0] == '\0' ||
            !service_json_update(object, &c, &why))
            return refuse(r, SERVICE_INVALID, why.text);
        c.kind = is(q->method, "PUT") ? RECONFIG_UPDATE : RECONFIG_REMOVE;
        c.role = SERVICE_ROLE_LEARNER;
        c.force = is(rest, "force=1");
        return service_json_reconfig(n, &c, r);
    }
    if (!is(q->method, "POST") || (!is(q->target, "/cluster/members") && !is(q->target, "/cluster/invitation")))
        return refuse(r, SERVICE_NOT_FOUND, "this port is for members");
    if (!json_is_object(object))
        return refuse(r, SERVICE_INVALID, "the body is no JSON object");
    if (is(rest, "/cluster/members") && service_json_addition(object, &c, &why) && c.id != 0)
        return service_json_reconfig(n, &c, r);
    if (is(rest, "/cluster/invitation") && service_json_invitation(object, &i, &why))
        return service_json_invited(n, &i, r);
    return refuse(r, SERVICE_INVALID, why.text);
}

/* ---- the secret ---- */

static void give_nonce(struct node *n, char header[SERVICE_CHALLENGE_MAX])
{
    struct shared *s = node_lock(n);
    uint8_t *nonce = n->nonces[n->nonces_given++ % NODE_NONCES];

    nonce_make(nonce);
    text_hex(stpcpy(header, "WWW-Authenticate: Raftd "), nonce, NONCE_SIZE);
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

bool service_knows_secret(struct node *n, struct view method, struct view target, struct view body, struct view mac,
                          char challenge[SERVICE_CHALLENGE_MAX])
{
    const struct authenticated_request request = {method, target, body};
    struct secret secret = node_secret(n);
    uint8_t nonce[NONCE_SIZE];

    if (request_mac_matches(&secret, mac, &request, nonce) && take_nonce(n, nonce))
        return true;
    give_nonce(n, challenge);
    return false;
}

/* With -secret or -users, a request that changes anything must prove the secret. */
static bool is_trusted(struct node *n, const struct http_peer_request *q, char *challenge)
{
    if (node_secret(n).count == 0 && n->options.users == NULL)
        return true;
    if (is(q->method, "GET"))
        return true;
    return service_knows_secret(n, q->method, q->target, q->body, q->mac, challenge);
}

/* ---- the connection ---- */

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

static const char *reason_of(int status)
{
    if (status == 200)
        return "OK";
    if (status == 307)
        return "Temporary Redirect";
    return status < 500 ? "Refused" : "Unavailable";
}

/* `header`: one line without CR LF, or "". */
static void send_answer(int fd, struct answer a, const char *header, const json_t *value, struct socket_wait w)
{
    char *json = json_dumps(value, JSON_COMPACT);
    const char *lead = json != NULL ? "" : "raftd: ", *text = json != NULL ? json : a.text;
    struct bytes out = {.limit = HTTP_ANSWER_BODY_MAX};

    bytes_printf(
        &out,
        "HTTP/1.1 %d %s\r\n%s%sContent-Type: text/plain\r\nContent-Length: %zu\r\nConnection: close\r\n\r\n%s%s\n",
        a.status, reason_of(a.status), header, header[0] != '\0' ? "\r\n" : "", strlen(lead) + strlen(text) + 1, lead,
        text);
    if (tls_write_all(NULL, fd, &(struct iovec){out.data, out.size}, 1, w) == 0)
        socket_drain(fd, w.wake);
    bytes_clear(&out);
    free(json);
}

void peer_http_serve(struct node *n, int fd, struct socket_wait w)
{
    const bool redirects = n->options.profile == PROFILE_RAFTD;
    struct answer a = {.status = 0};
    struct service_result result = {.code = SERVICE_OK};
    char raw[HTTP_REQUEST_MAX], header[HEADER_MAX] = "";
    json_auto_t *value = NULL;
    struct http_peer_request q = {.body = {NULL, 0}};
    size_t size = 0, got = 0;
    int err = HTTP_INCOMPLETE;

    while (err == HTTP_INCOMPLETE && socket_read_some(fd, raw + size, sizeof raw - size, w, &got) == 0) {
        size += got;
        err = http_request_parse(view_of(raw, size), &q);
        if (redirects && memchr(raw, '\n', size) != NULL)
            err = 0; /* the first line is enough for that */
    }
    if (err == 0 && redirects) {
        snprintf(header, sizeof header, "Location: http%s://%s%.*s", n->options.tls_cert != NULL ? "s" : "",
                 n->options.client, (int)q.target.size, (const char *)q.target.data);
        a = (struct answer){307, "this port is for members; clients are sent to the one that Location names"};
    } else if (err == 0 && is_trusted(n, &q, header)) {
        value = do_request(n, &q, &result);
        a = answer_for(&result, header);
    } else if (err == 0) {
        a = (struct answer){401, "the members here share a secret (-secret), which this server does not have"};
    }
    if (err == 0)
        send_answer(fd, a, header, value, socket_wait_for((int)n->options.election_ms, w.wake));
    socket_close(fd);
}

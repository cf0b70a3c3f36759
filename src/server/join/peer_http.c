#include "server/join/peer_http.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/advice.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/log_limit.h"
#include "base/logger.h"
#include "base/text.h"
#include "net/http_message.h"
#include "net/peer_tls.h"
#include "net/tls.h"
#include "server/join/etcd_peer.h"
#include "server/join/limits.h"
#include "server/service/service.h"
#include "server/service/service_auth.h"
#include "server/service/service_json.h"

#define HEADER_MAX (ADDRESS_MAX + HTTP_REQUEST_MAX + 80)

#define NO_ID     "the request must contain a member id"
#define NO_ROUTE  "this is the peer port"
#define NO_OBJECT "the body is not a JSON object"

/* NULL: the body is empty, no JSON, or may nest too deeply. */
static json_t *object_of(struct view body)
{
    unsigned brackets = 0;

    for (size_t i = 0; i < body.size; i++)
        brackets += body.data[i] == '{' || body.data[i] == '[';
    if (brackets > PEER_HTTP_BRACKETS_MAX || body.size == 0)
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

static bool is_claim(const struct http_peer_request *q)
{
    return is(q->method, "POST") && is(q->target, "/cluster/claim");
}

static bool is_takeover_poll(const struct http_peer_request *q)
{
    return is(q->method, "POST") && is(q->target, "/cluster/takeover");
}

/* ---- the routes: each returns the JSON of its response, or NULL and its outcome in *r ---- */

/* A leader that has handed over sends this (join_reconfigure). `rest` is "ID" or "ID?force=1". */
static json_t *reconfigure_member(struct node *n, enum reconfig_kind kind, struct view rest, struct view body,
                                  struct service_result *r)
{
    json_auto_t *object = object_of(body);
    const struct view id = text_cut(&rest, '?');
    struct service_reconfig c = {.kind = kind, .force = is(rest, "force=1")};
    struct why why;

    if (id.size == 0 || text_copy(c.name, sizeof c.name, id) != 0)
        return refuse(r, SERVICE_INVALID, NO_ID);
    if (!service_json_update(object, &c, &why))
        return refuse(r, SERVICE_INVALID, why.text);
    c.role = SERVICE_ROLE_LEARNER;
    return service_json_reconfig(n, &c, r);
}

static json_t *add_member(struct node *n, bool claims, struct view body, struct service_result *r)
{
    json_auto_t *object = object_of(body);
    struct service_reconfig c = {.kind = RECONFIG_ADD, .claims = claims, .adds_itself = !claims};
    struct why why;

    if (!json_is_object(object))
        return refuse(r, SERVICE_INVALID, NO_OBJECT);
    if (!service_json_addition(object, &c, &why))
        return refuse(r, SERVICE_INVALID, why.text);
    if (c.id == 0)
        return refuse(r, SERVICE_INVALID, NO_ID);
    return service_json_reconfig(n, &c, r);
}

static json_t *take_invitation(struct node *n, struct view body, struct service_result *r)
{
    json_auto_t *object = object_of(body);
    struct service_invitation invitation = {};
    struct why why;

    if (!json_is_object(object))
        return refuse(r, SERVICE_INVALID, NO_OBJECT);
    if (!service_json_invitation(object, &invitation, &why))
        return refuse(r, SERVICE_INVALID, why.text);
    return service_json_invited(n, &invitation, r);
}

static json_t *route(struct node *n, const struct http_peer_request *q, struct service_result *r)
{
    struct view member = q->target;
    const bool names_member = text_skip(&member, "/cluster/members/");

    if (is(q->method, "GET") && is(q->target, "/cluster/identity"))
        return service_json_identity(n, &r->stamp);
    if (is_takeover_poll(q))
        return takeover_report_json(n);
    if (is(q->method, "POST") && is(q->target, "/cluster/members"))
        return add_member(n, false, q->body, r);
    if (is_claim(q))
        return add_member(n, true, q->body, r);
    if (is(q->method, "POST") && is(q->target, "/cluster/invitation"))
        return take_invitation(n, q->body, r);
    if (is(q->method, "PUT") && names_member)
        return reconfigure_member(n, RECONFIG_UPDATE, member, q->body, r);
    if (is(q->method, "DELETE") && names_member)
        return reconfigure_member(n, RECONFIG_REMOVE, member, q->body, r);
    return refuse(r, SERVICE_NOT_FOUND, NO_ROUTE);
}

static enum err check_is_member(struct node *n, const struct tls *tls, struct why *why)
{
    struct service_cluster *cluster = xmalloc(sizeof *cluster);
    bool is_member = false;

    service_cluster(n, cluster);
    for (unsigned i = 0; i < cluster->count && !is_member; i++)
        is_member = peer_tls_check_address(tls, cluster->members[i].peer, NULL) == 0;
    free(cluster);
    if (!is_member)
        return why_set(why, ERR_PERMISSION, "the sender's certificate names no member's host: use raftctl members");
    return 0;
}

/* A join or an invitation states its sender's peer address. Other changes need a member. */
static enum err check_certificate(struct node *n, const struct tls *tls, const struct http_peer_request *q,
                                  struct why *why)
{
    if (is(q->method, "GET"))
        return 0;
    if (!is(q->method, "POST"))
        return check_is_member(n, tls, why);
    json_auto_t *object = object_of(q->body);
    const char *field = is(q->target, "/cluster/invitation") ? "leader" : "peer";
    const char *sender = json_string_value(json_object_get(object, field));

    return peer_tls_check_address(tls, sender != NULL ? sender : "", why);
}

/* With -secret, -users or -tls-client-ca, each request but a GET must prove the secret. If
 * there is no secret, a claim needs no proof: an administrator has authorized its address. The
 * poll in a takeover has the same rule, so that a fault appears before the guard stops etcd. */
static bool is_trusted(struct node *n, const struct http_peer_request *q, char *challenge)
{
    const bool has_users =
        n->options.users != NULL || (n->options.etcd.requires_member_add && service_auth_status(n).is_on);

    if (node_secret(n).count == 0 && !has_users && n->options.tls_client_ca == NULL)
        return true;
    if (is(q->method, "GET"))
        return true;
    if ((is_claim(q) || is_takeover_poll(q)) && node_secret(n).count == 0)
        return true;
    return service_knows_secret(n, q->method, q->target, q->body, q->mac, challenge);
}

/* ---- the response ---- */

struct response {
    int status;
    char header[HEADER_MAX]; /* one line without CR LF, or "" */
    json_t *json;            /* owned; NULL: the body is `text` */
    const char *text;
};

static void set_response(struct response *a, int status, const char *text)
{
    a->status = status;
    a->text = text;
}

static void respond_not_possible(struct response *a)
{
    set_response(a, 503, "temporarily unavailable: no leader, no space, or the server is busy");
}

static void respond_not_leader(struct response *a, const char *leader, struct view target)
{
    if (leader[0] == '\0') {
        respond_not_possible(a);
        return;
    }
    snprintf(a->header, sizeof a->header, "Location: %s://%s%.*s", peer_tls_is_enabled() ? "https" : "http", leader,
             (int)target.size, (const char *)target.data);
    set_response(a, 307, "not the leader");
}

/* a->text may point into *r afterwards. */
static void respond_with_result(struct response *a, const struct service_result *r, struct view target)
{
    switch (r->code) {
    case SERVICE_OK:
        set_response(a, 200, "done");
        break;
    case SERVICE_NOT_LEADER:
        respond_not_leader(a, r->stamp.leader_peer, target);
        break;
    case SERVICE_INVALID:
        set_response(a, 400, r->text);
        break;
    case SERVICE_NOT_FOUND:
        set_response(a, 404, r->text);
        break;
    case SERVICE_CONFLICT:
    case SERVICE_CONDITION_FAILED:
        set_response(a, 409, r->text);
        break;
    case SERVICE_COMPACTED:
    case SERVICE_STORES_DIFFER:
    case SERVICE_TOO_LONG:
    case SERVICE_FAILED:
        set_response(a, 500, r->text);
        break;
    case SERVICE_RESTORED_APART:
    case SERVICE_FENCED:
        set_response(a, 503, r->text);
        break;
    case SERVICE_QUARANTINED:
        set_response(a, 503, "the store of the only voter is quarantined: see raftctl status");
        break;
    case SERVICE_UNKNOWN:
        set_response(a, 504, "timed out waiting for a quorum");
        break;
    case SERVICE_NO_LEADER:
    case SERVICE_LOST:
    case SERVICE_NO_QUORUM:
    case SERVICE_BUSY:
    case SERVICE_NO_SPACE:
    case SERVICE_PREFIX_FULL:
    case SERVICE_STOPPING:
    case SERVICE_NOT_READY:
        respond_not_possible(a);
        break;
    }
}

static void respond_with_client_port(struct response *a, const struct node *n, struct view target)
{
    const char *scheme = options_advertise_https(&n->options) ? "https" : "http";

    snprintf(a->header, sizeof a->header, "Location: %s://%s%.*s", scheme, n->options.client, (int)target.size,
             (const char *)target.data);
    set_response(a, 307, "this is the peer port; use the client port in the Location header");
}

static const char *reason_of(int status)
{
    if (status == 200)
        return "OK";
    if (status == 307)
        return "Temporary Redirect";
    return status < 500 ? "Refused" : "Unavailable";
}

/* The body is `prefix`, `text` and a newline. */
static void append_response(struct bytes *out, const struct response *a, const char *prefix, const char *text)
{
    const char *header_end = a->header[0] != '\0' ? "\r\n" : "";

    bytes_printf(out,
                 "HTTP/1.1 %d %s\r\n"
                 "%s%s"
                 "Content-Type: text/plain\r\n"
                 "Content-Length: %zu\r\n"
                 "Connection: close\r\n"
                 "\r\n"
                 "%s%s\n",
                 a->status, reason_of(a->status), a->header, header_end, strlen(prefix) + strlen(text) + 1, prefix,
                 text);
}

/* ---- the connection ---- */

static void send_response(const struct pending_connection *c, const struct response *a, struct socket_wait w)
{
    char *json = json_dumps(a->json, JSON_COMPACT);
    bytes_auto_t out = {.limit = HTTP_RESPONSE_BODY_MAX};

    if (json != NULL)
        append_response(&out, a, "", json);
    else
        append_response(&out, a, "raftd: ", a->text);
    if (tls_write_all(c->tls, c->fd, &(struct iovec){out.data, out.size}, 1, w) == 0)
        socket_drain(c->fd, w.wake);
    free(json);
}

/* Only the profile raftd has the routes of this file at the client port. Members that are started
 * as etcd know only each other's peer URLs, and may be unable to reach that port. */
static bool redirects(const struct node *n, const struct http_peer_request *q)
{
    if (n->options.etcd.uses_only_peer_urls || n->options.peer_tls.cert != NULL)
        return false;
    return n->options.profile == PROFILE_RAFTD && !is_claim(q) && !etcd_peer_has_route(q->target);
}

/* *q gets views of `raw`. False: the request is invalid or incomplete, and gets no response. */
static bool read_request(const struct node *n, const struct pending_connection *c, struct socket_wait w,
                         char raw[HTTP_REQUEST_MAX], struct http_peer_request *q)
{
    size_t size = 0;
    int err = HTTP_INCOMPLETE;

    while (err == HTTP_INCOMPLETE) {
        size_t got = 0;

        if (tls_read_some(c->tls, c->fd, raw + size, HTTP_REQUEST_MAX - size, w, &got) != 0)
            return false;
        size += got;
        err = http_request_parse(view_of(raw, size), q);
        if (redirects(n, q) && memchr(raw, '\n', size) != NULL)
            return true; /* a redirection needs only the first line */
    }
    return err == 0;
}

static void serve_request(struct node *n, const struct pending_connection *c, const struct http_peer_request *q,
                          struct socket_wait of_request)
{
    struct service_result result = {.code = SERVICE_OK};
    struct response a = {};
    struct why why = {};

    if (redirects(n, q)) {
        respond_with_client_port(&a, n, q->target);
    } else if (etcd_peer_has_route(q->target)) {
        /* etcd takes 403 and 410 from a peer to mean that it was removed, and exits. It takes 404
         * for a forwarded renewal to mean that the lease has expired. */
        etcd_peer_record_request(n, q);
        set_response(&a, 503, NO_MIXED_CLUSTER);
    } else if (!view_starts_with(q->target, view_of_text("/cluster/"))) {
        set_response(&a, 404, NO_ROUTE);
    } else if (c->tls != NULL && check_certificate(n, c->tls, q, &why) != 0) {
        log_limited(LOG_LEVEL_WARN, "rejected peer requests", "peer request rejected: from=%s reason=\"%s\"",
                    c->from.address, why.text);
        set_response(&a, 403, why.text);
    } else if (!options_authenticate_by_peer_tls(&n->options) && !is_trusted(n, q, a.header)) {
        set_response(
            &a, 401,
            advice("this cluster requires a cluster secret (-secret), which the joining server does not have"));
    } else {
        a.json = route(n, q, &result);
        respond_with_result(&a, &result, q->target);
    }
    if (c->tls != NULL && a.status == 200 && !is(q->method, "GET") && !is_takeover_poll(q))
        log_limited(LOG_LEVEL_INFO, "requests of servers",
                    "request of a server: user=- address=%s status=200 method=%.*s path=%.*s", c->from.address,
                    (int)q->method.size, (const char *)q->method.data, (int)q->target.size,
                    (const char *)q->target.data);
    /* The service may have used up the time of the request, so the response gets its own. */
    send_response(c, &a, socket_wait_for((int)n->options.election_ms, of_request.wake));
    json_decref(a.json);
}

void peer_http_serve(struct node *n, const struct pending_connection *c, struct socket_wait w)
{
    char raw[HTTP_REQUEST_MAX];
    struct http_peer_request q = {.body = {NULL, 0}};

    if (read_request(n, c, w, raw, &q))
        serve_request(n, c, &q, w);
    accept_queue_close_connection(c);
}

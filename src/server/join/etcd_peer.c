#include "server/join/etcd_peer.h"

#include <jansson.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_limit.h"
#include "base/text.h"
#include "net/http_call.h"
#include "net/peer_tls.h"
#include "server/join/limits.h"
#include "server/node.h"

/* NULL: there was no valid response. etcd's IDs exceed the range of jansson's integers. */
static json_t *fetch(enum join_port port, struct http_call call)
{
    bytes_auto_t body = {.limit = HTTP_RESPONSE_BODY_MAX};
    const struct view none = view_of_text("");
    const bool uses_peer_tls = port == JOIN_PEER_PORT && peer_tls_is_enabled();
    const int status = uses_peer_tls ? http_call_peer(&call, none, &body, NULL) : http_call(&call, none, &body, NULL);
    json_t *json = NULL;

    if (status == 200 && body.size > 0 && text_json_depth(bytes_view(&body)) <= PEER_HTTP_BRACKETS_MAX)
        json = json_loadb((const char *)body.data, body.size, JSON_DECODE_INT_AS_REAL, NULL);
    return json;
}

bool etcd_peer_probe(struct address to, enum join_port port, raft_time until)
{
    json_auto_t *version = fetch(port, (struct http_call){"GET", "/version", to, NULL, until});

    return json_is_string(json_object_get(version, "etcdserver"));
}

static void note_call(struct node *n, const struct foreign_call *call)
{
    struct shared *s = node_lock(n);
    const raft_time now = clock_now_ms();
    const bool is_new = now >= s->split_brain.called_until || !s->split_brain.last.is_etcd;
    const bool is_expected = split_brain_expects_etcd(s, call->from);

    if (is_expected)
        split_brain_record_remaining_etcd(s, now, call->from);
    else
        split_brain_record_call(s, now, call);
    node_unlock(n, &s);
    if (is_new && !is_expected)
        log_limited(LOG_LEVEL_ERROR, "etcd peers", "a peer runs etcd: address=%s error=\"" NO_MIXED_CLUSTER "\"",
                    call->from);
}

void etcd_peer_report(struct node *n, const char *address)
{
    struct foreign_call call = {.is_etcd = true};

    snprintf(call.from, sizeof call.from, "%s", address);
    note_call(n, &call);
}

/* /version is left out, because raftd's client port has that route, too. */
bool etcd_peer_has_route(struct view target)
{
    static const char *const roots[] = {"raft", "members", "downgrade", "leases"};

    if (!text_skip(&target, "/"))
        return false;
    const struct view root = text_cut(&target, '/');
    for (size_t i = 0; i < countof(roots); i++)
        if (view_equal(root, view_of_text(roots[i])))
            return true;
    return false;
}

static bool has_url(const json_t *urls, const char *address)
{
    for (size_t i = 0; i < json_array_size(urls); i++) {
        const char *url = json_string_value(json_array_get(urls, i));
        char text[ADDRESS_MAX];
        struct address a;

        if (url == NULL || address_parse_url(url, 0, &a) != 0)
            continue;
        if (address_texts_match(address_format(&a, text, sizeof text), address))
            return true;
    }
    return false;
}

/* etcd does not describe the member that it expects, so this function looks the member up in etcd's
 * member list. The list has no creation times. However, a member has a name only once it has
 * started, so a named member is older than this server, and an unnamed one counts as newer. */
static void derive_expectation(struct address etcd, const struct options *o, struct foreign_call *call)
{
    json_auto_t *members =
        fetch(JOIN_PEER_PORT, (struct http_call){"GET", "/members", etcd, NULL, clock_now_ms() + JOIN_QUERY_MS});
    struct expectation *e = &call->expected;

    call->is_vague = members == NULL;
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (has_url(json_object_get(member, "clientURLs"), o->client))
            memcpy(e->client, o->client, sizeof e->client);
        if (has_url(json_object_get(member, "peerURLs"), o->peer)) {
            const bool has_started = json_string_length(json_object_get(member, "name")) > 0;

            memcpy(e->peer, o->peer, sizeof e->peer);
            e->created_ns = has_started ? 0 : UINT64_MAX;
        }
    }
}

/* Each etcd member connects about twenty times a second. */
static bool take_turn_to_verify(struct node *n)
{
    struct shared *s = node_lock(n);
    const raft_time now = clock_now_ms();
    const bool matters = split_brain_is_provisional(s) && split_brain_check_keys(s) == SERVICE_OK;
    const bool has_turn = matters && now >= s->split_brain.verify_at;

    if (has_turn)
        s->split_brain.verify_at = now + JOIN_QUERY_MS;
    node_unlock_unchanged(n, &s);
    return has_turn;
}

/* Any etcd member counts as a leader. With a cluster secret, the request is unauthenticated, and
 * the address in it is not contacted. */
void etcd_peer_record_request(struct node *n, const struct http_peer_request *q)
{
    const bool is_trusted = node_secret(n).count == 0;
    struct foreign_call call = {.is_etcd = true, .is_vague = !is_trusted, .expected.is_from_leader = is_trusted};
    struct view urls = q->etcd_urls;
    struct address sender;

    if (urls.size == 0 || join_next_target(&urls, &sender) != 0)
        return;
    address_format(&sender, call.from, sizeof call.from);
    if (is_trusted && take_turn_to_verify(n))
        derive_expectation(sender, &n->options, &call);
    note_call(n, &call);
}

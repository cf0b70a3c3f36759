#include "server/join/takeover_report.h"

#include <jansson.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "net/http_call.h"
#include "net/link.h"
#include "net/peer_tls.h"
#include "server/join/limits.h"
#include "server/node.h"

void takeover_report_publish(struct node *n, const struct takeover_report *report)
{
    struct shared *s = node_lock(n);

    n->takeover = *report;
    node_unlock_unchanged(n, &s);
}

/* ---- responding ---- */

static struct takeover_report current_report(struct node *n)
{
    struct shared *s = node_lock(n);
    const struct members *all = &s->membership.latest;
    struct takeover_report report = n->takeover;

    report.has_cluster = all->count > 0;
    report.unstarted_count = 0;
    for (const struct member *m = all->list; m < all->list + all->count; m++)
        if (member_is_expected(m))
            report.unstarted[report.unstarted_count++] = m->id;
    node_unlock_unchanged(n, &s);
    return report;
}

static json_t *encode_log(struct takeover_log log)
{
    return json_pack("{s:I, s:I, s:I}", "member", (json_int_t)log.member, "term", (json_int_t)log.last.term, "index",
                     (json_int_t)log.last.index);
}

static json_t *encode_ids(const raft_id *ids, unsigned count)
{
    json_t *array = json_array();

    for (unsigned i = 0; i < count; i++)
        CHECK(json_array_append_new(array, json_integer((json_int_t)ids[i])) == 0);
    return array;
}

json_t *takeover_report_json(struct node *n)
{
    const struct takeover_report r = current_report(n);

    return json_pack("{s:I, s:o, s:b, s:b, s:b, s:o, s:b, s:o, s:o, s:I, s:b}", "etcd_cluster",
                     (json_int_t)r.etcd_cluster, "log", encode_log(r.log), "voter", (int)r.is_voter, "supported",
                     (int)r.is_supported, "importing", (int)r.is_importing, "vote", encode_log(r.vote), "has_cluster",
                     (int)r.has_cluster, "unstarted", encode_ids(r.unstarted, r.unstarted_count), "linked",
                     encode_ids(r.linked, r.linked_count), "needed_mib", (json_int_t)r.needed_mib, "failed_check",
                     (int)r.has_failed_check);
}

/* ---- requesting ---- */

static uint64_t number_of(const json_t *value)
{
    return (uint64_t)json_integer_value(value);
}

static struct takeover_log decode_log(const json_t *log)
{
    return (struct takeover_log){
        .member = number_of(json_object_get(log, "member")),
        .last = {.index = number_of(json_object_get(log, "index")), .term = number_of(json_object_get(log, "term"))}};
}

static unsigned decode_ids(const json_t *array, raft_id ids[RAFT_MEMBERS_MAX])
{
    const size_t size = json_array_size(array);
    const unsigned count = size < RAFT_MEMBERS_MAX ? (unsigned)size : RAFT_MEMBERS_MAX;

    for (unsigned i = 0; i < count; i++)
        ids[i] = number_of(json_array_get(array, i));
    return count;
}

static enum err decode(struct view body, struct takeover_report *out)
{
    if (body.size == 0 || text_json_depth(body) > PEER_HTTP_BRACKETS_MAX)
        return ERR_NOT_FOUND;
    json_auto_t *json = json_loadb((const char *)body.data, body.size, 0, NULL);
    const json_t *unstarted = json_object_get(json, "unstarted");

    if (!json_is_array(unstarted) || json_array_size(unstarted) > RAFT_MEMBERS_MAX)
        return ERR_NOT_FOUND;
    *out = (struct takeover_report){.etcd_cluster = number_of(json_object_get(json, "etcd_cluster")),
                                    .log = decode_log(json_object_get(json, "log")),
                                    .is_voter = json_is_true(json_object_get(json, "voter")),
                                    .is_supported = json_is_true(json_object_get(json, "supported")),
                                    .is_importing = json_is_true(json_object_get(json, "importing")),
                                    .vote = decode_log(json_object_get(json, "vote")),
                                    .has_cluster = json_is_true(json_object_get(json, "has_cluster")),
                                    .has_failed_check = json_is_true(json_object_get(json, "failed_check")),
                                    .needed_mib = number_of(json_object_get(json, "needed_mib"))};
    out->unstarted_count = decode_ids(unstarted, out->unstarted);
    out->linked_count = decode_ids(json_object_get(json, "linked"), out->linked);
    return 0;
}

/* An address has no characters that JSON must escape. */
enum err takeover_report_fetch(struct node *n, struct address to, struct takeover_report *out, struct why *why)
{
    const struct secret secret = node_secret(n);
    struct http_call call = {"POST", "/cluster/takeover", to, &secret, clock_now_ms() + JOIN_QUERY_MS};
    bytes_auto_t body = {.limit = HTTP_RESPONSE_BODY_MAX};
    char request[sizeof "{\"peer\":\"\"}" + ADDRESS_MAX];
    enum err err = 0;

    snprintf(request, sizeof request, "{\"peer\":\"%s\"}", n->options.peer);
    const int status = peer_tls_is_enabled() ? http_call_peer(&call, view_of_text(request), &body, why)
                                             : http_call(&call, view_of_text(request), &body, why);
    if (status == 200)
        err = decode(bytes_view(&body), out);
    else if (status == 401)
        err = why_set(why, ERR_PERMISSION, "set the same RAFTD_SECRET on all members");
    else if (status == 403)
        err = why_set(why, ERR_PERMISSION, "it rejects this member's certificate");
    else
        err = status < 0 ? status : ERR_NOT_FOUND;
    return err;
}

enum err takeover_report_try_link(struct node *n, struct address to, struct why *why)
{
    const struct secret secret = node_secret(n);
    const struct hello hello = node_probe_hello(n);
    struct refusal refusal;
    const enum err err = link_probe(&secret, &to, &hello, JOIN_QUERY_MS, &refusal);

    if (err == 0)
        return 0;
    return why_set(why, err, "%s", err == ERR_REFUSED ? refusal.text : "a proxy must pass TCP, not HTTP");
}

/* Error answers: status, code, text and headers.
 *
 * Retry-After is always 1 second. The codes in {"error":..} are those in refusals[] below and in
 * the calls of exchange_error. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "front/exchange.h"

#define RETRY "Retry-After: 1\r\n"

#define NO_CHANGE_TEXT                                                                                                 \
    "raftd: no leader, and only a majority of the voters can change the members: start those that are down; if a "     \
    "majority is gone for good, see A LOST MAJORITY in raftd-operations(7)"
#define NOT_LEADER_TEXT "raft.Server: Not current leader" /* of goraft: scripts search for it */
#define TOKEN_HINT      " (curl needs --location-trusted to send the token there)"

/* `fields`: further fields of the JSON object, each with a comma before it. */
static void send_error(struct exchange *x, int status, const char *code, const char *extra, const char *text,
                       const char *fields, const struct service_stamp *stamp)
{
    struct bytes *body = &x->worker->text;
    struct reply r = {.status = status, .type = "text/plain; charset=utf-8", .extra = view_of_text(extra)};

    bytes_reset(body);
    if (x->wants_json) {
        r.type = "application/json";
        bytes_printf(body, "{\"error\":\"%s\",\"message\":\"", code);
        text_json_escape(body, view_of_text(text));
        bytes_printf(body, "\"%s}\n", fields);
    } else {
        bytes_printf(body, "%s\n", text);
    }
    r.body = bytes_view(body);
    exchange_send(x, &r, stamp);
}

bool exchange_error_with(struct exchange *x, int status, const char *code, const char *extra, const char *text,
                         const struct service_stamp *stamp)
{
    send_error(x, status, code, extra, text, "", stamp);
    return false;
}

bool exchange_error(struct exchange *x, int status, const char *code, const char *format, ...)
{
    char text[512] = "raftd: "; /* long enough: texts from outside are shortened before */
    size_t used = strlen(text);
    va_list args;

    va_start(args, format);
    vsnprintf(text + used, sizeof text - used, format, args);
    va_end(args);
    return exchange_error_with(x, status, code, status == 429 || status == 503 ? RETRY : "", text, NULL);
}

/* The address at which the leader has the routes of this listener; "": none. POST /cluster/members
 * is also answered at any leader's peer port. */
static const char *leader_address(const struct exchange *x)
{
    const struct service_stamp *stamp = &x->worker->result->stamp;

    if (stamp->leader_profile == x->listener->profile)
        return stamp->leader_client;
    if (x->listener->profile == PROFILE_RAFTD && x->method == METHOD_POST &&
        view_equal(x->path, view_of_text("/cluster/members")))
        return stamp->leader_peer;
    return "";
}

/* The same path and query elsewhere. */
static const char *location(struct exchange *x, bool tls, const char *address)
{
    struct bytes *extra = &x->worker->extra;

    bytes_reset(extra);
    bytes_printf(extra, "Location: http%s://%s%.*s", tls ? "s" : "", address, (int)x->path.size,
                 (const char *)x->path.data);
    if (x->query.data != NULL)
        bytes_printf(extra, "?%s", (const char *)x->query.data);
    bytes_append(extra, "\r\n", 3);
    return (const char *)extra->data;
}

void exchange_refuse_plain(struct exchange *x)
{
    const char *host = x->headers[HEADER_HOST] != NULL ? x->headers[HEADER_HOST] : "";
    char text[400];

    x->close = true;
    snprintf(text, sizeof text, "raftd: this port speaks TLS: use https://%.300s", host);
    exchange_error_with(x, 400, "tls_required", *host != '\0' ? location(x, true, host) : "", text, NULL);
}

static const struct {
    int status;
    const char *code, *extra;
    const char *read, *write; /* NULL: worker->result has the text */
} refusals[] = {
    [SERVICE_OK] = {500, "failed", "", "raftd: no answer", "raftd: no answer"},
    [SERVICE_NOT_FOUND] = {404, "no_such_key", "", "raftd: no such key", "raftd: no such key"},
    [SERVICE_CONDITION_FAILED] = {412, "condition_failed", "", "raftd: the condition does not hold",
                                  "raftd: the condition does not hold: nothing was changed"},
    [SERVICE_NOT_LEADER] = {503, "not_leader", RETRY, NOT_LEADER_TEXT, NOT_LEADER_TEXT},
    [SERVICE_NO_LEADER] = {503, "no_leader", RETRY,
                           "raftd: no leader is known: add ?stale to read what this member has", NOT_LEADER_TEXT},
    [SERVICE_LOST] = {503, "lost", RETRY, "raftd: the leader changed during the read: try again, or add ?stale",
                      "raftd: another leader took over and this was not done: try again"},
    [SERVICE_UNKNOWN] = {504, "unknown", "",
                         "raftd: no answer from a quorum in time: add ?stale to read what this member has",
                         "raftd: no answer from a quorum in time: it may have been done, or be done yet, or never"},
    [SERVICE_NO_QUORUM] = {503, "no_quorum", RETRY, "raftd: no quorum answers: add ?stale to read what this member has",
                           "raftd: no quorum answers: nothing was changed"},
    [SERVICE_BUSY] = {429, "busy", RETRY, "raftd: too many requests at once: try again",
                      "raftd: too many requests at once, nothing was changed: try again"},
    [SERVICE_NO_SPACE] = {507, "no_space", "", "raftd: no space left on the disk of this member",
                          "raftd: no space left on the disk or within -max-db-size: nothing was changed"},
    [SERVICE_STOPPING] = {503, "stopping", RETRY, "raftd: this server is stopping",
                          "raftd: this server is stopping: nothing was changed"},
    [SERVICE_INVALID] = {400, "invalid", "", NULL, NULL},
    [SERVICE_CONFLICT] = {409, "conflict", "", NULL, NULL},
    [SERVICE_QUARANTINED] = {503, "map_doubted", RETRY, NULL, NULL},
    [SERVICE_OLD_FORMAT] = {503, "old_format", RETRY, NULL, NULL},
    [SERVICE_FAILED] = {500, "failed", "", NULL, NULL},
};

/* Explains a missing quorum: how many voters are reachable, and for how long the others have not
 * answered. Appends a header line to `extra`, in worker->extra, and puts fields of the JSON object
 * into worker->value. */
static void explain_quorum(struct exchange *x, const char *extra)
{
    struct bytes *line = &x->worker->extra, *fields = &x->worker->value;
    struct service_cluster *c = xmalloc(sizeof *c);
    unsigned voters = 0, reached = 0, missing = 0;

    service_cluster(x->http->node, c);
    for (unsigned i = 0; i < c->count; i++) {
        voters += c->members[i].voter;
        reached += c->members[i].voter && c->members[i].active;
    }
    bytes_reset(line);
    bytes_reset(fields);
    bytes_printf(line, "%sRaftd-Reason: %u of %u voters can be reached", extra, reached, voters);
    bytes_printf(fields, ",\"voters\":%u,\"reachable\":%u,\"unreachable\":[", voters, reached);
    for (unsigned i = 0; i < c->count; i++) {
        const struct service_member *m = &c->members[i];

        if (!m->voter || m->active)
            continue;
        bytes_printf(line, "%s%s ", missing == 0 ? "; no answer from " : ", ", m->name);
        bytes_printf(fields, "%s{\"name\":\"%s\",\"last_contact_ms\":", missing++ == 0 ? "" : ",", m->name);
        if (m->last_contact_ms < 0 || m->unheard_ms != 0) {
            bytes_printf(line, "for at least %" PRIu64 " s", m->unheard_ms / 1000);
            bytes_printf(fields, "null,\"unheard_ms\":%" PRIu64 "}", m->unheard_ms);
        } else {
            bytes_printf(line, "for %" PRId64 " s", m->last_contact_ms / 1000);
            bytes_printf(fields, "%" PRId64 "}", m->last_contact_ms);
        }
    }
    bytes_append(line, "\r\n", 3);
    bytes_append(fields, "]", 2);
    free(c);
}

/* Names the members that the changeover waits for, in the text of worker->result. */
static void explain_format(struct exchange *x)
{
    struct bytes *names = &x->worker->extra;
    struct service_cluster *c = xmalloc(sizeof *c);

    service_cluster(x->http->node, c);
    bytes_reset(names);
    for (unsigned i = 0; i < c->count; i++)
        if (c->members[i].awaited)
            bytes_printf(names, "%s%s", names->size == 0 ? "upgrade, start or remove " : ", ", c->members[i].name);
    if (names->size == 0)
        bytes_append_text(names, "they do, so try again within a minute");
    snprintf(x->worker->result->text, sizeof x->worker->result->text,
             "this needs store format 4, which a cluster takes a minute after all its members run a version that "
             "knows it: %.*s",
             (int)names->size, (const char *)names->data);
    free(c);
}

void exchange_refuse(struct exchange *x, enum request_kind what)
{
    const struct service_result *result = x->worker->result;
    const struct service_stamp *stamp = &result->stamp;
    const enum service_code code = result->code;
    const bool ours = x->listener->profile == PROFILE_RAFTD, of_members = what == REQUEST_MEMBER;
    const char *text = what == REQUEST_READ ? refusals[code].read : refusals[code].write;
    const char *name = refusals[code].code, *extra = refusals[code].extra, *fields = "", *leader = leader_address(x);
    char line[sizeof result->text + 48], etag[40];
    struct address peer;

    x->close = x->close || code == SERVICE_STOPPING;
    if (code == SERVICE_NOT_LEADER && *leader != '\0') {
        extra = location(x, stamp->leader_tls && leader == stamp->leader_client, leader);
        send_error(x, 307, name, extra, users_in_use() ? NOT_LEADER_TEXT TOKEN_HINT : text, "", stamp);
        return;
    }
    if (code == SERVICE_OLD_FORMAT) {
        explain_format(x);
    } else if (code == SERVICE_NOT_LEADER && of_members && ours && stamp->leader_profile != PROFILE_RAFTD) {
        snprintf(line, sizeof line,
                 "raftd: member %s leads, and speaks %s to clients: ask for this at its -admin port (on %s)",
                 stamp->leader, profile_name(stamp->leader_profile),
                 address_parse(stamp->leader_peer, &peer) == 0 ? peer.host : "its machine");
        send_error(x, 503, name, "", line, "", stamp); /* a retry here would not help */
        return;
    } else if (code == SERVICE_NOT_FOUND && of_members) {
        name = "no_such_member";
        text = "raftd: no such member";
    } else if (code == SERVICE_CONDITION_FAILED && result->revision != 0) {
        snprintf(etag, sizeof etag, "ETag: \"%" PRIu64 "\"\r\n", result->revision);
        extra = etag;
    } else if (ours && (code == SERVICE_NO_LEADER || code == SERVICE_LOST || code == SERVICE_UNKNOWN ||
                        code == SERVICE_NO_QUORUM)) {
        explain_quorum(x, extra);
        extra = (const char *)x->worker->extra.data;
        fields = (const char *)x->worker->value.data;
        text = code == SERVICE_NO_LEADER && of_members ? NO_CHANGE_TEXT : text;
    }
    if (x->bulk)
        snprintf(line, sizeof line, "raftd: from line %" PRIu64 " on: %s", x->written + 1,
                 text != NULL ? text + strlen("raftd: ") : result->text);
    else if (text == NULL)
        snprintf(line, sizeof line, "raftd: %s", result->text);
    send_error(x, refusals[code].status, name, extra, x->bulk || text == NULL ? line : text, fields, stamp);
}

bool exchange_succeeded(struct exchange *x, enum request_kind what)
{
    bool succeeded = x->worker->result->code == SERVICE_OK;

    if (!succeeded)
        exchange_refuse(x, what);
    return succeeded;
}

void exchange_finish(struct exchange *x, enum request_kind what, int status)
{
    if (exchange_succeeded(x, what))
        exchange_send(x, &(struct reply){.status = status}, &x->worker->result->stamp);
}

bool stamp_is_leader(const struct service_stamp *member)
{
    return member->leader[0] != '\0' && strcmp(member->leader, member->node) == 0;
}

void exchange_refuse_unknown(struct exchange *x, const char *fault)
{
    struct service_result *result = x->worker->result;

    service_stamp(x->http->node, &result->stamp);
    if ((METHOD_BIT(x->method) & READS) != 0 || stamp_is_leader(&result->stamp)) {
        exchange_invalid(x, "%s", fault);
    } else {
        result->code = result->stamp.leader[0] != '\0' ? SERVICE_NOT_LEADER : SERVICE_NO_LEADER;
        exchange_refuse(x, REQUEST_MEMBER);
    }
}

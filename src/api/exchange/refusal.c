#include "api/exchange/refusal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api_common/json_text.h"
#include "base/address.h"
#include "base/advice.h"
#include "base/check.h"
#include "base/profile.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "front/http_response.h"

#define DIFFER_TEXT PREFIX "the members' stores differ, and no majority agrees: see raftd-recovery(7), DATA CORRUPTION"
#define APART_TEXT                                                                                                     \
    PREFIX "this member was restored while another cluster is running, and rejects key requests: see raftctl status"
#define FENCED_TEXT                                                                                                    \
    PREFIX "this server started without data in place of another cluster's member, and serves no keys: see raftctl "   \
           "status"
#define NOT_LEADER_TEXT "raft.Server: Not current leader" /* goraft's; scripts search for it */
#define TOKEN_HINT      " (curl needs --location-trusted to send the token there)"
#define PREFIX          "raftd: "

#define NO_RECONFIG_TEXT                                                                                               \
    PREFIX "no leader, and only a majority of the voters can change the members: start the members that are down; if " \
           "a majority is permanently lost, see RECOVERING FROM QUORUM LOSS in raftd-recovery(7)"

enum retry { FINAL, MAY_RETRY };

static const struct refusal {
    int status;
    const char *code;
    enum retry retry;
    const char *of_read, *of_write; /* NULL: the result has the text */
} refusals[] = {
    [SERVICE_OK] = {500, "failed", FINAL, PREFIX "no answer", PREFIX "no answer"},
    [SERVICE_NOT_FOUND] = {404, "no_such_key", FINAL, PREFIX "no such key", PREFIX "no such key"},
    [SERVICE_CONDITION_FAILED] = {412, "condition_failed", FINAL, PREFIX "the condition does not hold",
                                  PREFIX "the condition does not hold: nothing was changed"},
    [SERVICE_NOT_LEADER] = {503, "not_leader", MAY_RETRY, NOT_LEADER_TEXT, NOT_LEADER_TEXT},
    [SERVICE_NO_LEADER] = {503, "no_leader", MAY_RETRY,
                           PREFIX "no leader is known: add ?stale to read this member's local data", NOT_LEADER_TEXT},
    [SERVICE_LOST] = {503, "lost", MAY_RETRY, PREFIX "the leader changed during the read: try again, or add ?stale",
                      PREFIX "the leader changed and the request was not applied: try again"},
    [SERVICE_UNKNOWN] = {504, "unknown", FINAL,
                         PREFIX "timed out waiting for a quorum: add ?stale to read this member's local data",
                         PREFIX "timed out waiting for a quorum: the request may have been applied, may be applied "
                                "later, or may never be applied"},
    [SERVICE_NO_QUORUM] = {503, "no_quorum", MAY_RETRY,
                           PREFIX "no quorum is reachable: add ?stale to read this member's local data",
                           PREFIX "no quorum is reachable: nothing was changed"},
    [SERVICE_BUSY] = {429, "busy", MAY_RETRY, PREFIX "too many concurrent requests: try again",
                      PREFIX "too many concurrent requests, nothing was changed: try again"},
    [SERVICE_NO_SPACE] = {507, "no_space", FINAL, PREFIX "no space left on the disk of this member",
                          PREFIX "no space left on the disk or within -max-db-size: nothing was changed"},
    [SERVICE_PREFIX_FULL] = {507, "prefix_full", FINAL, NULL, NULL},
    [SERVICE_STOPPING] = {503, "stopping", MAY_RETRY, PREFIX "this server is stopping",
                          PREFIX "this server is stopping: nothing was changed"},
    [SERVICE_INVALID] = {400, "invalid", FINAL, NULL, NULL},
    [SERVICE_CONFLICT] = {409, "conflict", FINAL, NULL, NULL},
    [SERVICE_QUARANTINED] = {503, "map_doubted", MAY_RETRY, NULL, NULL},
    [SERVICE_STORES_DIFFER] = {503, "stores_differ", MAY_RETRY,
                               DIFFER_TEXT ", or add ?stale to read this member's local data", DIFFER_TEXT},
    [SERVICE_RESTORED_APART] = {503, "restored_apart", MAY_RETRY, APART_TEXT, APART_TEXT},
    [SERVICE_FENCED] = {503, "fenced", MAY_RETRY, FENCED_TEXT, FENCED_TEXT},
    [SERVICE_NOT_READY] = {503, "not_ready", MAY_RETRY, NULL, NULL},
    [SERVICE_COMPACTED] = {410, "gone", FINAL, NULL, NULL},
    [SERVICE_TOO_LONG] = {500, "failed", FINAL, NULL, NULL},
    [SERVICE_FAILED] = {500, "failed", FINAL, NULL, NULL},
};

/* An error response while it is made. */
struct draft {
    int status;
    const char *code;
    const char *cause; /* NULL: the code says all */
    enum retry retry;
    struct bytes text;
    struct bytes fields; /* as in struct error_response */
};

static void set_text(struct draft *d, const char *text)
{
    bytes_reset(&d->text);
    bytes_append_text(&d->text, text);
}

static void advise_salvage(const struct exchange *x, struct draft *d)
{
    struct why why;

    if (!service_needs_salvage(x->api->node, &why))
        return;
    set_text(d, PREFIX);
    bytes_append_text(&d->text, why.text);
}

/* For a client that passes the error on, in other terms than those of this request: the field
 * "fault" keeps the text as it is, before a line or a parameter is named in it. */
static void keep_fault(struct draft *d)
{
    struct view fault = bytes_view(&d->text);

    (void)text_skip(&fault, PREFIX);
    json_text_string(&d->fields, "fault", fault);
}

/* ---- another member leads ---- */

/* The peer port of any leader answers this request, whatever its profile. */
static bool adds_member(const struct exchange *x)
{
    return x->port->profile == PROFILE_RAFTD && x->head->method == METHOD_POST &&
           view_equal(x->head->path, view_of_text("/cluster/members"));
}

/* False: the leader has the routes of this port at no known address. */
static bool redirect(struct exchange *x, struct draft *d)
{
    const struct service_stamp *stamp = &x->scratch->result.stamp;
    const bool has_same_profile = stamp->leader_profile == x->port->profile;

    if (has_same_profile && stamp->leader_client[0] != '\0')
        response_add_location(x->request, stamp->leader_tls, stamp->leader_client);
    else if (!has_same_profile && adds_member(x) && stamp->leader_peer[0] != '\0')
        response_add_location(x->request, false, stamp->leader_peer);
    else
        return false;
    d->status = 307;
    d->retry = FINAL;
    if (users_auth_enabled(x->api->users) && !x->user.is_certified)
        bytes_append_text(&d->text, TOKEN_HINT);
    return true;
}

static void explain_other_profile(const struct service_stamp *stamp, struct draft *d)
{
    struct address peer;
    const char *host = address_parse(stamp->leader_peer, &peer) == 0 ? peer.host : "its machine";

    d->cause = "other_profile";
    d->retry = FINAL;
    bytes_reset(&d->text);
    bytes_printf(&d->text,
                 PREFIX
                 "member %s is the leader, and uses the %s profile: send this request to its -admin port (on %s)",
                 stamp->leader, profile_name(stamp->leader_profile), host);
}

/* A redirect would then lead the client back to its own machine. */
static bool advertises_only_loopback(const struct service_stamp *stamp)
{
    struct address client, peer;

    if (address_parse(stamp->leader_client, &client) != 0 || address_parse(stamp->leader_peer, &peer) != 0)
        return false;
    return address_is_loopback(client.host) && !address_is_loopback(peer.host);
}

static void explain_not_leader(struct exchange *x, enum operation operation, struct draft *d)
{
    const struct service_stamp *stamp = &x->scratch->result.stamp;
    const bool is_of_admin_port = operation == OPERATION_MEMBERS || x->type == FAMILY_USERS;

    if (x->request->injection != NULL)
        x->request->injection->is_misdirected = true;
    if (x->is_forwardable) /* the leader has changed since the request began */
        return;
    if (x->api->options.etcd.uses_only_peer_urls && advertises_only_loopback(stamp)) {
        d->cause = "loopback_leader";
        bytes_printf(&d->text,
                     "; the leader, %s, advertises only a loopback address: send the request on its machine, or use "
                     "the etcd API",
                     stamp->leader);
        return;
    }
    if (redirect(x, d))
        return;
    if (is_of_admin_port && x->port->profile == PROFILE_RAFTD && stamp->leader_profile != PROFILE_RAFTD)
        explain_other_profile(stamp, d);
}

/* ---- no quorum ---- */

static void describe_silence(const struct service_member *m, struct bytes *reason, struct bytes *fields)
{
    json_text_begin(fields);
    json_text_string(fields, "name", view_of_text(m->name));
    if (m->last_contact_ms < 0 || m->unheard_ms != 0) {
        bytes_printf(reason, "%s for at least %" PRIu64 " s", m->name, m->unheard_ms / 1000);
        json_text_null(fields, "last_contact_ms");
        json_text_number(fields, "unheard_ms", m->unheard_ms);
    } else {
        bytes_printf(reason, "%s for %" PRId64 " s", m->name, m->last_contact_ms / 1000);
        json_text_number(fields, "last_contact_ms", (uint64_t)m->last_contact_ms);
    }
    json_text_end(fields);
}

/* Says how many voters can be reached, and for how long the others have been silent: in the header
 * Raftd-Reason, and in fields of the JSON object. */
static void explain_quorum(struct exchange *x, struct draft *d)
{
    struct service_cluster *c = xmalloc(sizeof *c);
    bytes_auto_t reason = {.limit = BYTES_NO_LIMIT};
    unsigned voters = 0, reached = 0, named = 0;

    service_cluster(x->api->node, c);
    for (unsigned i = 0; i < c->count; i++) {
        voters += c->members[i].voter;
        reached += c->members[i].voter && c->members[i].active;
    }
    bytes_printf(&reason, "%u of %u voters can be reached", reached, voters);
    json_text_number(&d->fields, "voters", voters);
    json_text_number(&d->fields, "reachable", reached);
    json_text_name(&d->fields, "unreachable");
    bytes_append_char(&d->fields, '[');
    for (unsigned i = 0; i < c->count; i++) {
        if (!c->members[i].voter || c->members[i].active)
            continue;
        bytes_append_text(&reason, named == 0 ? "; no response from " : ", ");
        bytes_append_text(&d->fields, named == 0 ? "" : ",");
        describe_silence(&c->members[i], &reason, &d->fields);
        named++;
    }
    bytes_append_char(&d->fields, ']');
    bytes_append_char(&reason, '\0');
    http_response_header(x->request, "Raftd-Reason", (const char *)reason.data);
    free(c);
}

/* ---- a reconfiguration that the cluster refuses ---- */

static void explain_conflict(enum service_conflict conflict, struct draft *d)
{
    switch (conflict) {
    case SERVICE_CONFLICT_OTHER:
        break;
    case SERVICE_CONFLICT_WOULD_STOP:
        d->cause = "would_stop";
        keep_fault(d);
        bytes_append_text(&d->text, ", or add force=1 to the query");
        break;
    case SERVICE_CONFLICT_ADDRESS_TAKEN:
        d->cause = "address_taken";
        break;
    }
}

/* ---- the compact revision ---- */

static void describe_compact_revision(const struct metadata *metadata, struct draft *d)
{
    json_text_number(&d->fields, "floor", metadata->compact_revision);
    if (metadata->compact_time_ms != 0)
        json_text_string(&d->fields, "floor_time", view_of_text(timestamp_of(metadata->compact_time_ms).text));
}

/* ---- all codes ---- */

static void add_details(struct exchange *x, enum operation operation, struct draft *d)
{
    const struct service_result *result = &x->scratch->result;

    switch (result->code) {
    case SERVICE_NOT_FOUND:
        if (operation == OPERATION_MEMBERS) {
            d->code = "no_such_member";
            set_text(d, PREFIX "no such member");
        }
        break;
    case SERVICE_CONDITION_FAILED:
        if (result->revision != 0)
            http_response_etag(x->request, result->revision);
        break;
    case SERVICE_NOT_LEADER:
        explain_not_leader(x, operation, d);
        break;
    case SERVICE_NO_LEADER:
    case SERVICE_LOST:
    case SERVICE_UNKNOWN:
    case SERVICE_NO_QUORUM:
        if (x->port->profile != PROFILE_RAFTD)
            break;
        explain_quorum(x, d);
        if (result->code == SERVICE_NO_LEADER && operation == OPERATION_MEMBERS) {
            d->cause = "needs_majority";
            set_text(d, NO_RECONFIG_TEXT);
        }
        break;
    case SERVICE_STOPPING:
        x->request->response.closes = true;
        break;
    case SERVICE_CONFLICT:
        if (operation == OPERATION_MEMBERS)
            explain_conflict(result->conflict, d);
        break;
    case SERVICE_QUARANTINED:
        advise_salvage(x, d);
        break;
    case SERVICE_COMPACTED:
        describe_compact_revision(&result->metadata, d);
        break;
    case SERVICE_OK:
    case SERVICE_BUSY:
    case SERVICE_NO_SPACE:
    case SERVICE_PREFIX_FULL:
    case SERVICE_INVALID:
    case SERVICE_STORES_DIFFER:
    case SERVICE_RESTORED_APART:
    case SERVICE_FENCED:
    case SERVICE_NOT_READY:
    case SERVICE_TOO_LONG:
    case SERVICE_FAILED:
        break;
    }
}

static struct draft make_draft(struct exchange *x, enum operation operation)
{
    const struct service_result *result = &x->scratch->result;
    const struct refusal *row = &refusals[result->code];
    const char *text = operation == OPERATION_READ ? row->of_read : row->of_write;
    struct draft d = {.status = row->status, .code = row->code, .retry = row->retry};

    bytes_init(&d.text, BYTES_NO_LIMIT);
    bytes_init(&d.fields, BYTES_NO_LIMIT);
    if (text != NULL)
        set_text(&d, advice(text));
    else
        bytes_printf(&d.text, PREFIX "%s", result->text);
    add_details(x, operation, &d);
    return d;
}

static void send_draft(struct exchange *x, struct draft *d)
{
    bytes_append_char(&d->text, '\0');
    if (d->cause != NULL)
        response_add_cause(x->request, d->cause);
    response_send_error_as(x->request, &(struct error_response){.status = d->status,
                                                                .code = d->code,
                                                                .text = (const char *)d->text.data,
                                                                .may_retry = d->retry == MAY_RETRY,
                                                                .fields = bytes_view(&d->fields),
                                                                .stamp = &x->scratch->result.stamp});
    bytes_clear(&d->text);
    bytes_clear(&d->fields);
}

const char *refusal_code(enum service_code code)
{
    return refusals[code].code;
}

void refuse_result(struct exchange *x, enum operation operation)
{
    struct draft d = make_draft(x, operation);

    send_draft(x, &d);
}

/* Puts the line before the text. */
static void name_line(struct draft *d, const char *before, uint64_t line, const char *after)
{
    keep_fault(d);

    bytes_auto_t whole = bytes_move(&d->text);
    struct view fault = bytes_view(&whole);

    (void)text_skip(&fault, PREFIX);
    bytes_printf(&d->text, PREFIX "%s%" PRIu64 "%s: ", before, line, after);
    bytes_append(&d->text, fault.data, fault.size);
}

void refuse_from_line(struct exchange *x, uint64_t line)
{
    struct draft d = make_draft(x, OPERATION_WRITE);

    name_line(&d, "from line ", line, " on");
    send_draft(x, &d);
}

void refuse_value_of_line(struct exchange *x, uint64_t line, const char *effect)
{
    struct draft d = {.status = 413, .code = "too_large", .text.limit = BYTES_NO_LIMIT, .fields.limit = BYTES_NO_LIMIT};

    bytes_printf(&d.text, advice("the value is longer than %" PRIu64 " bytes, the limit set by -max-value-size%s"),
                 x->api->options.max_value_size, effect);
    name_line(&d, "line ", line, "");
    send_draft(x, &d);
}

bool result_is_ok(struct exchange *x, enum operation operation)
{
    if (x->scratch->result.code == SERVICE_OK)
        return true;
    refuse_result(x, operation);
    return false;
}

void respond_with_result(struct exchange *x, enum operation operation, int status)
{
    if (result_is_ok(x, operation))
        response_send(x->request, &(struct response){.status = status, .stamp = &x->scratch->result.stamp});
}

bool stamp_is_leader(const struct service_stamp *stamp)
{
    return stamp->leader[0] != '\0' && strcmp(stamp->leader, stamp->node) == 0;
}

void refuse_unknown(struct exchange *x, const char *error)
{
    struct service_result *result = &x->scratch->result;

    service_stamp(x->api->node, &result->stamp);
    if (http_request_reads(x->request) || stamp_is_leader(&result->stamp)) {
        response_send_invalid(x->request, "%s", error);
        return;
    }
    result->code = result->stamp.leader[0] != '\0' ? SERVICE_NOT_LEADER : SERVICE_NO_LEADER;
    refuse_result(x, OPERATION_MEMBERS);
}

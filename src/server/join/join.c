#include "server/join/join.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/address.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/log_limit.h"
#include "base/logger.h"
#include "base/text.h"
#include "base/thread.h"
#include "net/http_call.h"
#include "net/peer_tls.h"
#include "server/join/etcd_peer.h"
#include "server/join/limits.h"
#include "wire/frame.h"

static uint64_t json_number(json_t *root, const char *name)
{
    json_int_t value = json_integer_value(json_object_get(root, name));

    return value > 0 ? (uint64_t)value : 0;
}

static const char *json_text(json_t *root, const char *name)
{
    const char *text = json_string_value(json_object_get(root, name));

    return text != NULL ? text : "";
}

static enum auth_mode required_auth_of(json_t *response)
{
    const enum auth_mode mode = auth_mode_of_name(view_of_text(json_text(response, "backup_auth")));

    return auth_mode_needs_credentials(mode) ? mode : AUTH_MODE_NONE;
}

/* The text of a response: the "fault" or "message" of its JSON, or else all of its body. */
static const char *message_of(json_t *response, const char *body)
{
    static const char lead[] = "raftd: ";
    const char *message = json_string_value(json_object_get(response, "message"));
    const char *fault = json_string_value(json_object_get(response, "fault"));

    if (fault != NULL)
        return fault;
    if (message == NULL)
        return body;
    return strncmp(message, lead, strlen(lead)) == 0 ? message + strlen(lead) : message;
}

/* Sends `request` (NULL: no body), and frees it. Returns the JSON of a successful response, or
 * NULL. *status is the result of http_call; *why has the first line of any response, or of its
 * message. */
static json_t *call_at(enum join_port port, struct http_call *c, json_t *request, int *status, struct why *why)
{
    char *text = json_dumps(request, JSON_COMPACT), at[ADDRESS_MAX];
    bytes_auto_t body = {.limit = HTTP_RESPONSE_BODY_MAX + 1};
    json_auto_t *response = NULL;
    const char *line = NULL;

    CHECK((text == NULL) == (request == NULL));
    const struct view sent = view_of_text(text != NULL ? text : "");
    if (port == JOIN_PEER_PORT && peer_tls_is_enabled())
        *status = http_call_peer(c, sent, &body, why);
    else
        *status = http_call(c, sent, &body, why);
    if (*status > 0) {
        bytes_append_char(&body, '\0');
        response = json_loads((const char *)body.data, 0, NULL);
        line = message_of(response, (const char *)body.data);
        why_printf(why, "%s returned %d %.*s", address_format(&c->to, at, sizeof at), *status,
                   (int)strcspn(line, "\r\n"), line);
    }
    json_decref(request);
    free(text);
    return *status / 100 == 2 ? json_incref(response) : NULL;
}

/* A request that changes something. With peer TLS, only the peer port can authenticate it. */
static json_t *call(struct http_call *c, json_t *request, int *status, struct why *why)
{
    return call_at(JOIN_PEER_PORT, c, request, status, why);
}

static enum join_port port_of_targets(const struct join_request *j)
{
    if (j->mode == JOIN_INVITED || options_list_peer_ports(j->options))
        return JOIN_PEER_PORT;
    return JOIN_ANY_PORT;
}

static bool waits(const struct join_request *j)
{
    return j->options->profile == PROFILE_RAFTEXAMPLE;
}

static json_t *true_or_omitted(bool value)
{
    return value ? json_true() : NULL;
}

static json_t *request_to_join(const struct join_request *j)
{
    /* as text, because the field also takes names */
    json_t *replaces = j->replaces != 0 ? json_sprintf("%llu", (unsigned long long)j->replaces) : NULL;
    const struct options *o = j->options;
    const char *role = j->learner ? "learner" : NULL;
    const bool takes_id = j->mode != JOIN_INVITED;
    json_t *request =
        json_pack("{s:s, s:I, s:s, s:s, s:s, s:s*, s:o*, s:o*, s:o*, s:i, s:o*}", "name", j->name, "id",
                  (json_int_t)j->id, "client", o->client, "peer", o->peer, "profile", profile_name(o->profile), "role",
                  role, "waits", true_or_omitted(waits(j)), "rejoin", true_or_omitted(o->rejoin), "replaces", replaces,
                  "protocol", PROTOCOL_VERSION_MAX, "takes_id", true_or_omitted(takes_id));

    CHECK(request != NULL);
    return request;
}

static void report_etcd(const struct join_request *j, const struct join_self *found)
{
    char at[ADDRESS_MAX];

    if (found->is_etcd && j->node != NULL)
        etcd_peer_report(j->node, address_format(&found->at, at, sizeof at));
}

/* The cluster of a release before the predecessor would add this server, which could never link to
 * its members. Any cluster would add it whatever its authentication is. A server that does not say
 * who it is gets the request all the same, except with peer TLS, where *to is changed to its peer
 * port. */
static enum err check_cluster(const struct join_request *j, struct address *to, raft_time until, struct why *why)
{
    struct join_self member;
    char at[ADDRESS_MAX];

    join_identify(*to, port_of_targets(j), MIN(clock_now_ms() + JOIN_QUERY_MS, until), NULL, &member, why);
    report_etcd(j, &member);
    if (member.is_etcd) /* during a migration, other targets may already run raftd */
        return j->options->etcd.waits_for_etcd_peers ? ERR_UNREACHABLE : ERR_REFUSED;
    if (peer_tls_is_enabled() && member.id == 0)
        return clock_now_ms() < until ? ERR_UNREACHABLE : ERR_TIMEOUT;
    if (peer_tls_is_enabled())
        *to = member.at;
    if (member.id == 0 || member.protocol >= PROTOCOL_VERSION_MIN)
        return auth_mode_check(member.required_auth, j->options, why);
    return why_set(why, ERR_REFUSED,
                   "%s runs a release before 0.9.0, whose cluster this version cannot join: upgrade its members first",
                   address_format(to, at, sizeof at));
}

/* A member does not tell an unauthenticated server whether it has a secret. */
static enum err refuse_secret(const struct join_request *j, struct address by, struct why *why)
{
    char at[ADDRESS_MAX];

    return why_set(why, ERR_REFUSED,
                   "%s returned 401 because joining requires the cluster's -secret, and this server has %s; if the "
                   "members have no secret, stop them all, and start them and this server with the same -secret",
                   address_format(&by, at, sizeof at), j->secret.count == 0 ? "none" : "a different secret");
}

/* A server without credentials can still claim a place that an administrator has added. NULL: there
 * is none, unless *status has changed to a different error. */
static json_t *claim_at_peer_port(const struct join_request *j, const struct http_call *refused, int *status,
                                  struct why *why)
{
    struct http_call c = {"POST", "/cluster/claim", .secret = &j->secret, .until_ms = refused->until_ms};
    json_auto_t *response = NULL;
    struct join_self member;
    struct why reason = {};
    int result = 0;

    join_identify(refused->to, JOIN_ANY_PORT, c.until_ms, NULL, &member, NULL);
    if (address_parse(member.peer, &c.to) != 0)
        return NULL;
    response = call(&c, request_to_join(j), &result, &reason);
    if (json_number(response, "index") == 0 && result != 409 && result != PEER_TLS_REQUIRED_STATUS && result < 500)
        return NULL;
    *status = result;
    *why = reason;
    return json_incref(response);
}

/* A leader that runs an earlier release, runs under raftd's own name or has a cluster secret lets a
 * server add itself. A claim also conflicts with such an addition if its response was lost. */
static json_t *claim_or_add(const struct join_request *j, struct http_call *c, int *status, struct why *why)
{
    struct http_call claim = {"POST", "/cluster/claim", c->to, c->secret, c->until_ms};
    json_auto_t *response = call(&claim, request_to_join(j), status, why);
    const bool may_add =
        json_is_true(json_object_get(response, "waits")) && !json_is_true(json_object_get(response, "must_be_added"));

    if (may_add || *status == 404)
        return call(c, request_to_join(j), status, why);
    if (*status == 409) /* the claim's error has the better advice */
        return call(c, request_to_join(j), &(int){0}, NULL);
    return json_incref(response);
}

static json_t *call_to_join(const struct join_request *j, struct http_call *c, int *status, struct why *why)
{
    json_t *response = NULL;

    snprintf(c->target, sizeof c->target, "/cluster/%s", j->mode == JOIN_CLAIM ? "claim" : "members");
    if (j->mode == JOIN_CLAIM_OR_ADD)
        return claim_or_add(j, c, status, why);
    response = call(c, request_to_join(j), status, why);
    if (*status == 401 && j->secret.count == 0 && j->mode != JOIN_CLAIM)
        return claim_at_peer_port(j, c, status, why);
    return response;
}

/* ERR_NOT_FOUND: the leader has no place for this server yet. */
static enum err attempt(const struct join_request *j, struct address to, raft_time until, struct identity *out,
                        struct why *why)
{
    struct http_call c = {"POST", "", to, &j->secret, until};
    char at[ADDRESS_MAX];
    int status = 0;
    json_auto_t *response = call_to_join(j, &c, &status, why);

    *out = (struct identity){.cluster = json_number(response, "cluster"),
                             .id = json_number(response, "id"),
                             .joined = json_number(response, "index"),
                             .required_auth = required_auth_of(response),
                             .has_etcd_data = json_is_true(json_object_get(response, "etcd_data"))};
    if (out->id == 0 || out->id >= MEMBER_ID_LIMIT)
        out->id = j->id;
    if (out->cluster != 0 && out->joined != 0) /* check_cluster may have had no response */
        return auth_mode_check(out->required_auth, j->options, why);
    if (status < 0)
        return status;
    if (json_is_true(json_object_get(response, "waits")))
        return why_set(why, ERR_NOT_FOUND, "%s", json_text(response, "message"));
    if (status == 404 && waits(j))
        return ERR_NOT_FOUND;
    if (status == 404 && j->mode == JOIN_CLAIM)
        return why_set(why, ERR_REFUSED,
                       "%s accepts no added members: --initial-cluster must list peer URLs, not client URLs",
                       address_format(&to, at, sizeof at));
    if (status == 401 && j->options->profile == PROFILE_RAFTD) /* its text is for clients */
        return refuse_secret(j, c.to, why);
    /* Any other 4xx is final, except 429 and a proxy's 408. */
    if (status / 100 == 4 && status != 429 && status != 408)
        return ERR_REFUSED;
    return ERR_UNREACHABLE;
}

enum err join_next_target(struct view *rest, struct address *out)
{
    char text[ADDRESS_MAX];

    return text_copy(text, sizeof text, text_cut(rest, ',')) == 0 ? address_parse_url(text, 0, out) : ERR_INVALID;
}

/* Pauses until the given time. Returns true, possibly earlier, if the server must stop. */
static bool pause_or_stop(raft_time until)
{
    while (!thread_stop_is_requested()) {
        if (clock_now_ms() >= until)
            return false;
        nanosleep(&(struct timespec){.tv_nsec = JOIN_BACKOFF_STEP_MS * 1000000L}, NULL);
    }
    return true;
}

/* Logs that the server waits to be added, once. A rejoining server logs each new reason instead.
 * *told is the previous reason, and is empty at first. */
static void log_wait(const struct join_request *j, const struct why *reason, struct why *told)
{
    if (j->options->rejoin) {
        if (strcmp(reason->text, told->text) != 0)
            log_info("waiting to rejoin the cluster: reason=\"%s\"", reason->text);
    } else if (told->text[0] == '\0') {
        if (waits(j))
            log_info("waiting to be added to the cluster: name=%s peer=%s", j->name, j->options->peer);
        else
            log_warn("waiting to be added to the cluster: reason=\"%s\"", reason->text);
    }
    *told = *reason;
}

static raft_time max_backoff_ms(const struct join_request *j)
{
    const bool claims = j->mode == JOIN_CLAIM || j->mode == JOIN_CLAIM_OR_ADD;

    if (claims || waits(j))
        return JOIN_BACKOFF_WAITING_MS;
    return JOIN_BACKOFF_MAX_MS;
}

enum err join_run(const struct join_request *j, struct identity *out, struct why *why)
{
    const raft_time backoff_max = max_backoff_ms(j);
    raft_time backoff = JOIN_BACKOFF_FIRST_MS;
    raft_time until = clock_now_ms() + j->options->join_timeout_ms;
    struct why last = {}; /* the error to report at the timeout */
    struct why told = {}; /* why the server waits; if set, attempts are logged at DEBUG */
    struct view rest = {NULL, 0};
    struct address target;
    char at[ADDRESS_MAX];
    enum err err = 0;

    for (unsigned tries = 1;; tries++) {
        raft_time now = clock_now_ms();

        if (rest.size == 0)
            rest = view_of_text(j->targets);
        if (join_next_target(&rest, &target) != 0)
            return why_set(why, ERR_INVALID, "-join must be HOST:PORT[,HOST:PORT...], not \"%s\"", j->targets);
        if (pause_or_stop(now))
            return why_set(why, ERR_STOPPED, "stopped while joining");
        address_format(&target, at, sizeof at);
        log_at(told.text[0] != '\0' ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO, "Attempting to join leader: %s attempt=%u", at,
               tries);
        err = check_cluster(j, &target, until, why);
        if (err == 0)
            err = attempt(j, target, MIN(clock_now_ms() + JOIN_ATTEMPT_MS, until), out, why);
        if (err == 0 || err == ERR_REFUSED)
            return err;
        if (err == ERR_NOT_FOUND) {
            log_wait(j, why, &told);
            until = clock_now_ms() + backoff + j->options->join_timeout_ms;
        }
        log_at(told.text[0] != '\0' ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARN,
               "join failed: target=%s attempt=%u error=\"%s\"", at, tries, why->text);
        now = clock_now_ms();
        /* An attempt that -join-timeout has cut short says less than the one before it. */
        if (tries == 1 || err != ERR_TIMEOUT || now < until)
            last = *why;
        if (now + backoff >= until)
            break;
        if (rest.size == 0) {
            (void)pause_or_stop(now + backoff);
            backoff = MIN(2 * backoff, backoff_max);
        }
    }
    return why_set(why, ERR_TIMEOUT,
                   "could not join a cluster through %s within %llu ms (-join-timeout); the last error: %.260s",
                   j->targets, (unsigned long long)j->options->join_timeout_ms, last.text);
}

/* With peer TLS, the response of a client port is trusted only to locate the peer port. */
static json_t *ask_identity(enum join_port port, struct http_call *c, int *status, struct why *why)
{
    json_auto_t *hint = call_at(port, c, NULL, status, why);
    json_auto_t *response = NULL;

    if (port == JOIN_PEER_PORT || !peer_tls_is_enabled())
        return json_incref(hint);
    if (*status != PEER_TLS_REQUIRED_STATUS && address_parse(json_text(hint, "peer"), &c->to) != 0)
        return NULL;
    response = call_at(JOIN_PEER_PORT, c, NULL, status, why);
    if (hint == NULL || response == NULL || json_number(hint, "id") == json_number(response, "id"))
        return json_incref(response);
    *status = why_set(why, ERR_UNREACHABLE, "a server advertises %s, where another server responds: check its -host",
                      json_text(hint, "peer"));
    return NULL;
}

void join_identify(struct address to, enum join_port port, raft_time until, const char *forming, struct join_self *out,
                   struct why *why)
{
    struct http_call c = {"GET", "/cluster/identity", to, NULL, until};
    int status = 0;
    json_auto_t *response = ask_identity(port, &c, &status, why);
    const char *name = json_text(response, "name"), *theirs = json_text(response, "forming");
    char at[ADDRESS_MAX];

    *out =
        (struct join_self){.cluster = json_number(response, "cluster"), .id = json_number(response, "id"), .at = c.to};
    out->cluster_token = json_number(response, "cluster_token");
    out->protocol = json_number(response, "protocol");
    out->required_auth = required_auth_of(response);
    out->refuses = json_is_false(json_object_get(response, "pristine"));
    if (member_name_valid(name))
        snprintf(out->name, sizeof out->name, "%s", name);
    (void)address_normalise(json_text(response, "peer"), 0, out->peer);
    out->failed_peer_tls = status == ERR_PERMISSION || status == PEER_TLS_REQUIRED_STATUS;
    out->is_silent = status < 0 && !out->failed_peer_tls;
    out->is_etcd = status == 404 && etcd_peer_probe(c.to, port, until);
    out->is_serving = json_is_true(json_object_get(response, "serving"));
    if (out->is_etcd)
        why_printf(why, "%s runs etcd: " NO_MIXED_CLUSTER, address_format(&c.to, at, sizeof at));
    else if (status > 0 && response == NULL && !out->failed_peer_tls)
        why_printf(why, "%s did not report its identity: status %d", address_format(&c.to, at, sizeof at), status);
    if (!json_is_integer(json_object_get(response, "cluster")) || out->cluster != 0)
        return;
    out->free = forming == NULL || strcmp(theirs, forming) == 0;
    if (!out->free)
        why_printf(why, "%s was not started with the same -cluster: \"%.120s\" there, \"%.120s\" here",
                   address_format(&to, at, sizeof at), theirs, forming);
}

enum err join_await_member(const struct join_request *j, uint64_t cluster)
{
    const raft_time until = clock_now_ms() + j->options->join_timeout_ms;

    do {
        for (struct view rest = view_of_text(j->targets); rest.size > 0;) {
            struct join_self one = {};
            struct address target;

            if (join_next_target(&rest, &target) == 0)
                join_identify(target, port_of_targets(j), clock_now_ms() + JOIN_QUERY_MS, NULL, &one, NULL);
            if (one.cluster == cluster && one.id != j->id)
                return 0;
        }
        if (pause_or_stop(clock_now_ms() + JOIN_QUERY_PAUSE_MS))
            return ERR_STOPPED;
    } while (clock_now_ms() < until);
    return ERR_TIMEOUT;
}

raft_id join_invite(const struct secret *secret, struct address to, const char *name,
                    const struct service_invitation *i, raft_time until, struct why *why)
{
    struct join_self self = {.name = ""};
    json_auto_t *response = NULL;
    json_t *request = NULL;
    char at[ADDRESS_MAX];
    int status = 0;

    if (name[0] != '\0')
        join_identify(to, JOIN_PEER_PORT, until, NULL, &self, why);
    if (strcmp(self.name, name) != 0) {
        if (self.id != 0)
            why_printf(why, "the server at %s is %s, not %s", address_format(&self.at, at, sizeof at), self.name, name);
        return 0;
    }
    request = json_pack("{s:I, s:s, s:b, s:I, s:s}", "cluster", (json_int_t)i->cluster, "leader", i->leader, "learner",
                        (int)i->learner, "replaces", (json_int_t)i->replaces, "backup_auth",
                        auth_mode_name(i->required_auth));
    CHECK(request != NULL);
    response = call(&(struct http_call){"POST", "/cluster/invitation", to, secret, until}, request, &status, why);
    return json_number(response, "id");
}

void join_reconfigure(const struct secret *secret, const struct service_reconfig *c, raft_time until,
                      struct service_result *r)
{
    const char *leader = r->stamp.leader_peer; /* this port does not depend on the profile */
    struct http_call h = {c->kind == RECONFIG_REMOVE ? "DELETE" : "PUT", .secret = secret, .until_ms = until};
    json_auto_t *update = json_pack("{s:s, s:s, s:s}", "role", "learner", "client", c->client, "peer", c->peer);
    struct why why = {};
    int status = 0;

    snprintf(h.target, sizeof h.target, "/cluster/members/%llu%s", (unsigned long long)c->id,
             c->force ? "?force=1" : "");
    if (address_parse(leader, &h.to) == 0)
        json_decref(call(&h, c->kind == RECONFIG_REMOVE ? NULL : json_incref(update), &status, &why));
    if (status / 100 == 2)
        return;
    if (status == 401)
        why_printf(&why,
                   "nothing was changed, because authentication is enabled and the members share no -secret: retry the "
                   "request at the leader, %s",
                   r->stamp.leader);
    if (status == 409 || status == 401)
        r->code = SERVICE_CONFLICT;
    else if (status == 503)
        r->code = SERVICE_NO_LEADER;
    else
        r->code = SERVICE_UNKNOWN;
    snprintf(r->text, sizeof r->text, "%s", why.text);
    log_limited(LOG_LEVEL_WARN, "failed changes of members",
                "the new leader did not make the change of members: leader=%s error=\"%s\"", leader, why.text);
}

/* ---- the first start with -cluster ---- */

/* The servers that have answered in one round, and this one. */
struct roll {
    unsigned count;
    struct {
        raft_id id;
        char peer[ADDRESS_MAX];
    } servers[RAFT_MEMBERS_MAX];
};

static void roll_add(struct roll *r, raft_id id, const char *peer)
{
    CHECK(r->count < RAFT_MEMBERS_MAX); /* the limit of -cluster */
    r->servers[r->count].id = id;
    snprintf(r->servers[r->count].peer, ADDRESS_MAX, "%s", peer);
    r->count++;
}

/* The address counts, too: a server that has lost its disk again, or the one that succeeds it under
 * its host name, has another id. */
static bool roll_has(const struct roll *r, const struct join_self *one)
{
    for (unsigned i = 0; i < r->count; i++) {
        if (r->servers[i].id == one->id)
            return true;
        if (one->peer[0] != '\0' && strcmp(r->servers[i].peer, one->peer) == 0)
            return true;
    }
    return false;
}

/* A stale name may lead to another server of the list, whose response says nothing of this one. */
static void ask_one(const struct join_request *j, struct address target, struct roll *roll, struct join_self *one,
                    struct why *why)
{
    char at[ADDRESS_MAX];

    join_identify(target, port_of_targets(j), clock_now_ms() + JOIN_QUERY_MS, j->options->forming, one, why);
    report_etcd(j, one);
    if (one->failed_peer_tls)
        log_limited(LOG_LEVEL_WARN, "failed peer authentications", "peer authentication failed: reason=\"%s\"",
                    why->text);
    if (one->id != 0 && one->cluster_token != j->options->cluster_token) {
        *one = (struct join_self){};
        why_printf(why, "%s has a different --initial-cluster-token", address_format(&target, at, sizeof at));
        log_limited(LOG_LEVEL_WARN, "servers with a different token", "cluster token mismatch: error=\"%s\"",
                    why->text);
    }
    if (!one->free)
        return;
    if (!roll_has(roll, one)) {
        roll_add(roll, one->id, one->peer);
        return;
    }
    one->free = false;
    why_printf(why, "one server, %s, responds at %s and at another address in -cluster: correct the list, or the DNS",
               one->name, address_format(&target, at, sizeof at));
}

static void add_absent(struct join_poll *poll, const struct address *target)
{
    const size_t used = strlen(poll->absent);
    char at[ADDRESS_MAX];

    snprintf(poll->absent + used, sizeof poll->absent - used, "%s%s", used > 0 ? "," : "",
             address_format(target, at, sizeof at));
}

/* Asks each target once. Returns whether every server that responded is ready to form the cluster,
 * and describes one that is not, or else one that is absent, in *missing. */
static bool poll_once(const struct join_request *j, struct join_poll *out, struct why *missing)
{
    struct roll roll = {};
    bool all_agree = true;

    *out = (struct join_poll){};
    roll_add(&roll, j->id, j->options->peer);
    why_printf(missing, "the first member of the list has not bootstrapped it");
    for (struct view rest = view_of_text(j->targets); rest.size > 0 && !out->is_taken;) {
        struct join_self one = {};
        struct why response = *missing;
        struct address target;

        if (join_next_target(&rest, &target) == 0)
            ask_one(j, target, &roll, &one, &response);
        out->is_taken = one.cluster != 0;
        out->required_auth = MAX(out->required_auth, one.required_auth);
        if (one.is_silent)
            add_absent(out, &target);
        if (one.free)
            continue;
        if (!one.is_silent) {
            all_agree = false;
            *missing = response;
        } else if (all_agree) {
            *missing = response;
        }
    }
    out->present = roll.count;
    return all_agree;
}

/* The first member of the list bootstraps the cluster, and the others join. There is only one
 * cluster then, unless the first member loses its data and bootstraps again. So it joins if any
 * other server belongs to a cluster. It bootstraps only if `quorum` servers belong to none, so
 * that the absent ones are no majority. They may still have data, so the first member gives them
 * time to respond, and listens for their calls (state/split_brain.h). */
enum err join_poll_others(const struct join_request *j, unsigned quorum, struct join_poll *out, struct why *why)
{
    const struct options *o = j->options;
    const raft_time until = clock_now_ms() + o->join_timeout_ms;
    struct why missing = {}, told = {}, rule;
    raft_time due = RAFT_NEVER; /* when the wait for the absent servers ends */

    why_printf(&rule, "%u of the %u listed members must be running, including %.*s", quorum, (unsigned)o->cluster_size,
               (int)strcspn(o->cluster, ","), o->cluster);
    do {
        const bool all_agree = poll_once(j, out, &missing);
        const bool is_first = o->id == 1;
        const bool may_bootstrap = is_first && all_agree && out->present >= quorum;

        if (auth_mode_check(out->required_auth, o, why) != 0)
            return ERR_REFUSED;
        if (out->is_taken)
            return 0;
        if (may_bootstrap && out->absent[0] == '\0')
            return 0;
        if (!may_bootstrap)
            due = RAFT_NEVER;
        else if (due == RAFT_NEVER)
            due = clock_now_ms() + JOIN_ABSENT_MS;
        if (clock_now_ms() >= due)
            return 0;
        if (strcmp(missing.text, told.text) != 0)
            log_info("waiting for all members to form the cluster: missing=\"%s\" minimum=\"%s\"", missing.text,
                     rule.text);
        told = missing;
        if (pause_or_stop(clock_now_ms() + JOIN_QUERY_PAUSE_MS))
            return why_set(why, ERR_STOPPED, "stopped while the cluster was being formed");
    } while (clock_now_ms() < until + JOIN_QUERY_PAUSE_MS);
    return why_set(why, ERR_TIMEOUT, "no cluster was formed within %llu ms (-join-timeout): %.150s; %.200s",
                   (unsigned long long)o->join_timeout_ms, rule.text, missing.text);
}

/* Requests to a cluster: the round of the servers, the way to the leader, and the outcome. */
#include "ctl/client/client.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "ctl/client/advice.h"
#include "ctl/client/fields.h"
#include "ctl/client/password.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/shell.h"

#define PROBE_PATH "/livez"

void client_init(struct client *c, const struct client_options *options)
{
    CHECK(options->server_count > 0);
    *c = (struct client){.options = *options};
    bytes_init(&c->body, BYTES_NO_LIMIT);
}

void client_clear(struct client *c)
{
    bytes_clear(&c->body);
}

void client_next_server(struct client *c)
{
    c->current = (c->current + 1) % c->options.server_count;
}

uint64_t client_probe_ms(const struct client *c)
{
    /* 0 would mean no limit. */
    uint64_t share_ms = c->options.timeout_ms / CLIENT_PROBES_PER_TIMEOUT + 1;

    return MIN(share_ms, CLIENT_RESPONSE_MS);
}

/* ---- refusals that a retry can overcome; neither has applied the request ---- */

enum token_change client_reread_credentials(struct client_options *options)
{
    if (options->password_file != NULL)
        return password_reread(options->password_file, options->password);
    if (options->token_file != NULL)
        return token_reread(options->token_file, options->token);
    return TOKEN_UNCHANGED;
}

/* Whether the token or password was refused, and its file has supplied a different one. */
static bool replace_refused_credentials(struct client *c, uint64_t deadline_ms)
{
    const uint64_t give_up_ms = clock_now_ms() + CLIENT_TOKEN_FILE_WAIT_MS;

    if (c->response.status != HTTP_UNAUTHORIZED)
        return false;
    for (;;) {
        const enum token_change change = client_reread_credentials(&c->options);

        if (change != TOKEN_MISSING)
            return change == TOKEN_CHANGED;
        if (clock_now_ms() >= MIN(deadline_ms, give_up_ms))
            break;
        usleep(CLIENT_POLL_PAUSE_US);
    }
    if (c->options.password_file != NULL)
        why_printf(&c->response.why, "the password was rejected, and -password-file %s no longer contains a password",
                   c->options.password_file);
    else
        why_printf(&c->response.why,
                   "the token was rejected, and -token-file no longer contains a token: write a valid token to %s",
                   c->options.token_file);
    return false;
}

static bool is_rate_limited(const struct http_response *response)
{
    return response->status == HTTP_TOO_MANY_REQUESTS && strcmp(response->code, "limited") == 0;
}

static unsigned retry_pause_s(const struct http_response *response)
{
    return response->retry_after_s == 0 ? 1 : (unsigned)MIN(response->retry_after_s, CLIENT_RETRY_AFTER_MAX_S);
}

static void await_rate_limit(struct client *c)
{
    if (!c->has_reported_rate_limit) {
        if (isatty(STDERR_FILENO)) /* overwrite the progress line */
            fputc('\r', stderr);
        warnx("waiting for this user's rate limit (%s); raftctl user limit raises it", c->response.cause);
        c->has_reported_rate_limit = true;
    }
    sleep(retry_pause_s(&c->response));
}

/* ---- one member ---- */

/* A short probe must not end the wait before the next name server has been asked. */
static uint64_t look_up_limit_ms(const struct client *c, uint64_t deadline_ms)
{
    const uint64_t now_ms = clock_now_ms();
    const uint64_t left_ms = deadline_ms > now_ms ? deadline_ms - now_ms : 0;
    const uint64_t usual_ms = MAX(client_probe_ms(c), CLIENT_NAME_WAIT_MS);

    /* The last third is for the servers that need no look-up. */
    return MIN(usual_ms, MAX(left_ms - left_ms / 3, CLIENT_NAME_WAIT_MIN_MS));
}

static void ask_once(struct client *c, struct member_address member, const struct http_request *r, uint64_t deadline_ms)
{
    /* These two go to a server that is not yet known to be raftd, so they have no credentials. */
    bool is_probe = strcmp(r->path, PROBE_PATH) == 0 || strcmp(r->path, CLIENT_READY_PATH) == 0;
    bool sends_token = c->options.token[0] != '\0' && !is_probe;
    const struct http_server server = {
        .address = member.address,
        .look_up_ms = look_up_limit_ms(c, deadline_ms),
        .tls = member.tls || c->options.only_tls,
        .ca_file = c->options.ca_file,
        .cert_file = c->options.cert_file,
        .key_file = c->options.key_file,
        .token = sends_token ? c->options.token : NULL,
        .user = is_probe ? NULL : c->options.user,
        .password = c->options.password,
    };
    const struct advice_context context = {.is_read = r->method == NULL,
                                           .suggests_stale = c->options.suggests_stale,
                                           .has_token = sends_token,
                                           .has_password = server.user != NULL};
    struct http_response *response = &c->response;

    http_perform(&server, r, response, &c->body);
    if (response->status == HTTP_TEMPORARY_REDIRECT && c->options.only_tls && !response->leader_speaks_tls)
        http_fail(response, CONTACT_UNUSABLE, "the leader at %s does not use TLS", response->leader);
    else if (response->contact == CONTACT_RESPONDED && !http_is_success(response))
        response->why = advice_for(response, context);
}

void client_request_member(struct client *c, struct member_address member, const struct http_request *r)
{
    const uint64_t deadline_ms = clock_now_ms() + c->options.timeout_ms;

    do {
        ask_once(c, member, r, deadline_ms);
        if (is_rate_limited(&c->response) && clock_now_ms() + 1000 * c->response.retry_after_s < deadline_ms)
            sleep(retry_pause_s(&c->response));
        else if (!replace_refused_credentials(c, deadline_ms))
            return;
    } while (clock_now_ms() < deadline_ms);
}

/* Whether the member shows a sign of life. If not, c->response says why the request is not sent. */
static bool probe(struct client *c, struct member_address member, const struct http_request *r, uint64_t deadline_ms)
{
    const struct http_request livez = {.path = PROBE_PATH, .limit_ms = MIN(r->limit_ms, client_probe_ms(c))};
    struct http_response *response = &c->response;

    ask_once(c, member, &livez, deadline_ms);
    if (response->status == HTTP_OK)
        return true;
    /* A port with TLS answers plain HTTP with 400, and a port with a profile lacks the path. */
    bool is_wrong_port = response->status == HTTP_BAD_REQUEST || response->status == HTTP_NOT_FOUND;
    bool is_unfit = is_wrong_port || response->contact == CONTACT_UNUSABLE;
    http_fail(response, is_unfit ? CONTACT_UNUSABLE : CONTACT_NOT_SENT, "%s", response->why.text);
    return false;
}

static uint64_t limit_of_attempt_ms(const struct request *r, uint64_t deadline_ms)
{
    uint64_t now_ms = clock_now_ms();
    uint64_t limit_ms = deadline_ms > now_ms ? deadline_ms - now_ms : 1; /* 0 would mean no limit */

    if (r->http.take != NULL) /* a stream may go on after the deadline */
        return r->http.limit_ms;
    if (r->at_most_once) /* giving up early would leave the outcome unknown */
        limit_ms = MAX(limit_ms, CLIENT_RESPONSE_MS);
    limit_ms = MAX(limit_ms, r->response_ms);
    if (r->http.limit_ms != 0)
        limit_ms = MIN(limit_ms, r->http.limit_ms);
    return limit_ms;
}

static bool is_about_keys(const struct request *r)
{
    return view_starts_with(view_of_text(r->http.path), view_of_text("/db/"));
}

/* The present value must never pass for a past one. */
static bool ignores_past(const struct request *r, const struct http_response *response)
{
    if (!r->reads_past || response->at != 0)
        return false;
    return response->status == HTTP_OK || response->status == HTTP_NOT_FOUND;
}

/* The probe comes first, because a member that hangs would take all the time, and would leave the
 * outcome of a write unknown. */
static void attempt(struct client *c, struct member_address member, const struct request *r, uint64_t deadline_ms)
{
    struct http_request http = r->http;

    http.limit_ms = limit_of_attempt_ms(r, deadline_ms);
    if (!probe(c, member, &http, deadline_ms))
        return;
    ask_once(c, member, &http, deadline_ms);
    if (ignores_past(r, &c->response))
        http_fail(&c->response, CONTACT_UNUSABLE, "%s keeps no history: upgrade all members", member.address);
}

/* ---- the round of the servers ---- */

/* Returns whether the server can reach its leader. raftctl asks for forwarding only then, because a
 * write that is forwarded to a failed leader would have an unknown outcome. */
static bool reaches_leader(struct client *c, struct member_address server, const struct request *r,
                           uint64_t deadline_ms)
{
    const uint64_t limit_ms = MIN(limit_of_attempt_ms(r, deadline_ms), client_probe_ms(c));
    const struct http_response kept = c->response;

    ask_once(c, server, &(struct http_request){.path = "/readyz/linearizable_read", .limit_ms = limit_ms}, deadline_ms);
    const bool reaches = c->response.status == HTTP_OK;
    c->response = kept;
    return reaches;
}

static bool needs_forwarding(const struct client *c)
{
    if (c->response.status == HTTP_TEMPORARY_REDIRECT)
        return strcmp(c->response.leader, c->unreachable_leader) == 0;
    return strcmp(c->response.cause, "loopback_leader") == 0;
}

/* Through a tunnel, the leader's address may lead to a follower, which redirects again. */
static bool has_missed_leader(const struct http_response *response)
{
    if (response->contact == CONTACT_NOT_SENT)
        return true;
    return response->status == HTTP_TEMPORARY_REDIRECT;
}

/* Asks the current server, and the leader if that server names one. */
static void attempt_via_server(struct client *c, const struct request *r, uint64_t deadline_ms)
{
    const struct member_address server = {.address = c->options.servers[c->current]};

    attempt(c, server, r, deadline_ms);
    if (needs_forwarding(c)) {
        struct request forwarded = *r;

        forwarded.http.asks_to_forward = true;
        attempt(c, server, &forwarded, deadline_ms);
    }
    if (c->response.status != HTTP_TEMPORARY_REDIRECT)
        return;
    const struct http_response redirect = c->response; /* the next attempt overwrites c->response */
    attempt(c, (struct member_address){.address = redirect.leader, .tls = redirect.leader_speaks_tls}, r, deadline_ms);
    if (!has_missed_leader(&c->response))
        return;
    if (reaches_leader(c, server, r, deadline_ms))
        memcpy(c->unreachable_leader, redirect.leader, sizeof c->unreachable_leader);
}

static uint64_t deadline_of(const struct client *c, const struct request *r)
{
    return r->deadline_ms != 0 ? r->deadline_ms : clock_now_ms() + c->options.timeout_ms;
}

/* Retries with new credentials, and a part also after a rate limit. Both restart -timeout. */
static void attempt_until_admitted(struct client *c, const struct request *r, uint64_t *deadline_ms)
{
    for (;;) {
        attempt_via_server(c, r, *deadline_ms);
        if (r->is_part && is_rate_limited(&c->response))
            await_rate_limit(c);
        else if (!replace_refused_credentials(c, *deadline_ms))
            return;
        *deadline_ms = deadline_of(c, r);
    }
}

static bool is_unmet(const struct request *r, const struct http_response *response)
{
    if (response->status == HTTP_NOT_FOUND)
        return is_about_keys(r) || strcmp(response->code, "no_such_key") == 0;
    return response->status == HTTP_PRECONDITION_FAILED;
}

/* With 503 and 507 a member promises that it has written nothing. But etcd's API also has the
 * status 503 for a timeout. */
static bool may_have_been_applied(const struct http_response *response)
{
    if (view_starts_with(view_of_text(response->code), view_of_text("etcdserver: request timed out")))
        return true;
    if (response->status == HTTP_UNAVAILABLE || response->status == HTTP_INSUFFICIENT_STORAGE)
        return false;
    return response->contact == CONTACT_LOST || response->status >= HTTP_INTERNAL_ERROR;
}

/* The words of a member explain more than a failed connection, and those of a member that lacks a
 * majority (5xx) more than a redirection. */
static bool explains_more(const struct http_response *a, const struct http_response *b)
{
    if (a->contact != b->contact)
        return a->contact > b->contact;
    return a->status > b->status;
}

enum outcome client_request(struct client *c, const struct request *r)
{
    uint64_t deadline_ms = deadline_of(c, r);
    const struct http_response *response = &c->response;
    struct http_response best = {.contact = CONTACT_NOT_SENT, .why = {"timed out"}};
    unsigned unfit_in_a_row = 0;
    bool is_in_doubt = false;

    for (unsigned failures = 0; clock_now_ms() < deadline_ms; failures++) {
        attempt_until_admitted(c, r, &deadline_ms);
        unfit_in_a_row = response->contact == CONTACT_UNUSABLE ? unfit_in_a_row + 1 : 0;
        if (http_is_success(response) || response->status == HTTP_NOT_MODIFIED)
            return OUTCOME_DONE;
        if (is_unmet(r, response))
            return OUTCOME_UNMET;
        if (unfit_in_a_row == c->options.server_count)
            return OUTCOME_REFUSED;
        if (http_is_client_error(response) && response->status != HTTP_TOO_MANY_REQUESTS)
            return OUTCOME_REFUSED;
        if (response->status == HTTP_INSUFFICIENT_STORAGE)
            return OUTCOME_NOT_APPLIED;
        if (r->at_most_once && may_have_been_applied(response))
            return OUTCOME_UNKNOWN;
        /* The attempt may have used up the time, and yet the next leader is to get its chance. */
        if (r->is_repeatable_write && !is_in_doubt &&
            (may_have_been_applied(response) || response->lines_written > 0)) {
            is_in_doubt = true;
            deadline_ms = clock_now_ms() + c->options.timeout_ms;
        }

        if (failures == 0 || explains_more(response, &best))
            best = *response;
        client_next_server(c);
        if (c->current == 0)
            usleep(CLIENT_ROUND_PAUSE_US);
    }
    c->response = best;
    return is_in_doubt ? OUTCOME_UNKNOWN : OUTCOME_NOT_APPLIED;
}

void client_exit(const struct client *c, enum outcome outcome)
{
    char *why = shell_adapt_message(c->response.why.text, c->options.invocation);

    CHECK(outcome != OUTCOME_DONE);
    warnx("%s%s", outcome == OUTCOME_UNKNOWN ? "the outcome is unknown: " : "", why);
    free(why);
    advice_suggest_variables(&c->response);
    switch (outcome) {
    case OUTCOME_DONE:
        break;
    case OUTCOME_UNMET:
        exit(EXIT_UNMET);
    case OUTCOME_REFUSED:
        exit(EXIT_REFUSED);
    case OUTCOME_NOT_APPLIED:
        exit(EXIT_NOT_APPLIED);
    case OUTCOME_UNKNOWN:
        exit(EXIT_UNKNOWN);
    }
    abort();
}

void client_request_or_exit(struct client *c, const struct request *r)
{
    enum outcome outcome = client_request(c, r);

    if (outcome != OUTCOME_DONE)
        client_exit(c, outcome);
}

/* The request has no lines, so not even a member that ignored the parameter would write. A refusal
 * other than 400 is left to the dry run itself. */
bool client_can_predict(struct client *c)
{
    const struct request empty = {
        .http = {.method = "POST", .path = "/db/?dry-run", .body_type = "application/x-ndjson"}, .is_part = true};
    const enum outcome outcome = client_request(c, &empty);

    if (outcome == OUTCOME_NOT_APPLIED)
        client_exit(c, outcome);
    if (outcome != OUTCOME_DONE)
        return c->response.status != HTTP_BAD_REQUEST;
    json_auto_t *response = fields_parse(&c->body);
    return field_exists(response, "growth");
}

bool client_can_predict_or_warn(struct client *c)
{
    if (client_can_predict(c))
        return true;
    warnx("a leader of release 0.9.0 or earlier checks permissions and limits only in the real run");
    return false;
}

enum outcome client_predict(struct client *c, const struct request *r, struct bytes *growth)
{
    struct request dry_run = {.http = r->http, .is_part = true, .response_ms = r->response_ms};

    dry_run.http.path = NULL;
    http_set_path(&dry_run.http, "%s?dry-run", r->http.path);
    if (growth->size > 0)
        http_add_to_path(&dry_run.http, "&growth=%.*s", (int)growth->size, (const char *)growth->data);
    const enum outcome outcome = client_request(c, &dry_run);
    http_request_clear(&dry_run.http);
    if (outcome != OUTCOME_DONE)
        return outcome;
    json_auto_t *response = fields_parse(&c->body);
    bytes_reset(growth);
    text_percent_encode(growth, field_view(response, "growth"));
    return outcome;
}

static bool names_members(const struct bytes *body)
{
    json_auto_t *response = fields_parse(body);

    return json_array_size(json_object_get(response, "members")) > 0;
}

void client_request_members_or_exit(struct client *c, const char *path)
{
    const struct request get = {.http.path = path};
    unsigned fallback = c->current;

    for (unsigned asked = 0; asked < c->options.server_count; asked++) {
        const enum outcome outcome = client_request(c, &get);

        if (outcome == OUTCOME_DONE && names_members(&c->body))
            return;
        if (outcome == OUTCOME_DONE)
            fallback = c->current;
        else if (c->response.status != HTTP_NOT_FOUND)
            client_exit(c, outcome);
        client_next_server(c);
    }
    c->current = fallback;
    client_request_or_exit(c, &get);
}

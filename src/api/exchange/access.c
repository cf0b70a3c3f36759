#include "api/exchange/access.h"

#include "api/exchange/body.h"
#include "api/exchange/query.h"
#include "api/limits.h"
#include "api/routes.h"
#include "auth/credentials.h"
#include "auth/inquiry.h"
#include "auth/limits.h"
#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"
#include "front/body.h"
#include "front/http_response.h"
#include "server/service/service_auth.h"

#define A_TOKEN "a valid token in \"Authorization: Bearer TOKEN\" (curl -L drops it: use --location-trusted)"

/* ---- refusals ---- */

static bool is_from_console(const struct exchange *x)
{
    return view_equal(x->head->fields.headers[HEADER_REQUESTED_WITH], view_of_text("raftd-console"));
}

/* A certificate does not help a client that sends a wrong token. */
static bool certificate_would_do(const struct exchange *x)
{
    return users_have_certificates(x->api->users) && !x->user.has_token;
}

static const char *cause_of_challenge(const struct exchange *x)
{
    if (users_turn_away(x->api->users, &x->user))
        return "untrusted_network";
    if (users_has_expired(x->api->users, &x->user))
        return "token_expired";
    if (x->user.certificate_error != NULL || x->user.is_certified)
        return "bad_certificate";
    if (users_have_only_certificates(x->api->users))
        return "needs_certificate";
    return certificate_would_do(x) ? "needs_token_or_certificate" : "needs_token";
}

/* A 401 needs a challenge, and HTTP has none for certificates. Basic makes a browser ask for a
 * password: in vain where none counts, and on top of the console's own form. */
static void add_challenge(struct exchange *x)
{
    const char *challenge = "Basic realm=\"raftd\", Bearer realm=\"raftd\"";

    if (users_have_only_certificates(x->api->users))
        challenge = "Certificate realm=\"raftd\"";
    else if (is_from_console(x))
        challenge = "Bearer realm=\"raftd\"";
    http_response_header(x->request, "WWW-Authenticate", challenge);
    response_add_cause(x->request, cause_of_challenge(x));
}

static const char *alternative_to_token(const struct exchange *x)
{
    return certificate_would_do(x) ? "a client certificate, or " : "";
}

/* False: certificates are not the reason, and nothing has been answered. */
static bool refuse_certificate(struct exchange *x, const char *addition)
{
    struct why why;

    if (!users_explain_certificate(x->api->users, &x->user, &why))
        return false;
    if (x->user.certificate_error != NULL) /* only a new connection can bring another certificate */
        x->request->response.closes = true;
    response_send_error(x->request, 401, "unauthorized", "%s%s", why.text, addition);
    request_notes_deny(&x->notes, view_of_text(why.text));
    return true;
}

static void note_unauthenticated(struct exchange *x)
{
    struct credentials credentials;

    credentials_parse(x->head->fields.headers[HEADER_AUTHORIZATION], &credentials);
    if (credentials.name.size > 0)
        request_notes_deny_login(&x->notes, x->api->users, credentials.name);
    else
        request_notes_deny_unauthenticated(&x->notes, &x->user);
}

static void refuse_untrusted(struct exchange *x)
{
    /* The client may have been redirected here from a member of its own machine. */
    response_send_error(x->request, 403, "untrusted_network", "%.99s: %s", x->api->options.names.host,
                        users_untrusted_message);
    request_notes_deny_untrusted(&x->notes);
}

static void refuse_expired(struct exchange *x)
{
    const struct why why = users_explain_expiry(&x->user);

    response_send_error(x->request, 401, "unauthorized", "%s", why.text);
    request_notes_deny(&x->notes, view_of_text(why.text));
}

void access_require_credentials(struct exchange *x)
{
    if (users_turn_away(x->api->users, &x->user)) {
        refuse_untrusted(x);
        return;
    }
    add_challenge(x);
    if (users_has_expired(x->api->users, &x->user)) {
        refuse_expired(x);
        return;
    }
    if (refuse_certificate(x, ""))
        return;
    response_send_error(x->request, 401, "unauthorized", "authentication required: provide %s" A_TOKEN,
                        alternative_to_token(x));
    note_unauthenticated(x);
}

/* `challenge`: a header line, without its end, that asks a server for a MAC. */
static void ask_for_secret(struct exchange *x, const char *challenge)
{
    add_challenge(x);
    http_response_line(x->request, challenge);
    if (users_has_expired(x->api->users, &x->user)) {
        refuse_expired(x);
        return;
    }
    if (refuse_certificate(x, advice("; a joining server needs only the cluster's -secret")))
        return;
    if (users_turn_away(x->api->users, &x->user))
        response_send_error(x->request, 401, "unauthorized", "%s; a joining server needs only the cluster's -secret",
                            users_untrusted_message);
    else
        response_send_error(x->request, 401, "unauthorized",
                            "a joining server needs the cluster's -secret, and a client needs %s" A_TOKEN,
                            alternative_to_token(x));
    if (x->user.has_token && !access_has_mac(x))
        note_unauthenticated(x);
    else
        request_notes_deny(&x->notes, view_of_text("no valid proof of the cluster secret"));
}

/* Clears *reason. */
static void forbid(struct exchange *x, struct bytes *reason)
{
    if (users_is_authenticated(x->api->users, &x->user)) {
        response_send_error(x->request, 403, "forbidden", "%.*s", (int)reason->size, (const char *)reason->data);
        request_notes_deny(&x->notes, bytes_view(reason));
    } else { /* the user has been removed, or authentication has just been disabled */
        access_require_credentials(x);
    }
    bytes_clear(reason);
}

void access_forbid(struct exchange *x, enum permission_type permission, struct view key)
{
    struct bytes reason = {.limit = BYTES_NO_LIMIT};

    users_explain(x->api->users, &x->user, permission, key, &reason);
    forbid(x, &reason);
}

void access_forbid_unnamed(struct exchange *x, enum permission_type permission, const char *keys)
{
    struct bytes reason = {.limit = BYTES_NO_LIMIT};

    users_explain_unnamed(x->api->users, &x->user, permission, keys, &reason);
    forbid(x, &reason);
}

void access_record_permission(struct exchange *x, enum permission_type permission)
{
    if (permission == PERMISSION_ADMIN)
        x->notes.privilege = PRIVILEGE_ADMIN;
}

void access_record_read(struct exchange *x, struct view prefix)
{
    request_notes_read_prefix(&x->notes, x->api->options.audit_reads, prefix);
}

/* ---- inquiries ---- */

/* A route for anybody looks at no proof, so its requests are counted and logged without a user. */
struct new_request access_describe(const struct exchange *x)
{
    if (x->action->access == FOR_ANYBODY)
        return (struct new_request){.access = FOR_ANYBODY};
    return (struct new_request){.credentials = x->head->fields.headers[HEADER_AUTHORIZATION],
                                .certificate = http_request_certificate(x->request),
                                .on_behalf_of = x->request->injection != NULL ? x->request->injection->user : NULL,
                                .ip = http_request_ip(x->request),
                                .is_local = http_request_is_local(x->request),
                                .access = x->action->access,
                                .accepts_expired_login = x->action->accepts_expired_login};
}

static void begin_again(struct http_request *request)
{
    struct exchange *x = request->state;

    x->begin_again(x);
}

static void refuse_password_for_now(struct http_request *request)
{
    response_send_error(request, 503, "busy",
                        "too many logins are waiting or have failed: retry later, or use a token");
}

static void on_inquiry_ended(void *exchange, enum password_outcome outcome, const char *token)
{
    struct exchange *x = exchange;

    if (outcome == PASSWORD_DONE)
        (void)users_log_in(x->api->users, token, &x->user);
    http_request_resume(x->request, outcome == PASSWORD_BUSY ? refuse_password_for_now : begin_again);
}

static void abandon_inquiry(struct http_request *request)
{
    struct exchange *x = request->state;

    inquiry_abandon(x->inquiry);
}

bool access_inquire(struct exchange *x)
{
    static const struct http_deferral for_inquiry = {.abandon = abandon_inquiry};
    const struct new_request request = access_describe(x);

    if (x->has_inquired)
        return false;
    x->inquiry = request_inquire(x->api, &request, &x->user, on_inquiry_ended, x);
    if (x->inquiry == NULL)
        return false;
    x->has_inquired = true;
    stopwatch_switch(&x->request->stopwatch, TIME_QUEUE, clock_now_us());
    http_request_defer(x->request, &for_inquiry);
    return true;
}

/* Unauthenticated clients do not get here, so these rounds need no pause. */
void access_catch_up(struct exchange *x)
{
    struct service_result ignored; /* the handler may still need its own */

    if (!x->has_inquired && service_auth_may_lag(x->api->node))
        service_scan_barrier(x->api->node, SERVICE_CAUGHT_UP, INQUIRY_WAIT_MS, &ignored);
    x->has_inquired = true;
}

/* ---- permissions ---- */

static bool has_permission(const struct exchange *x, struct requested_permission asked)
{
    if (asked.is_prefix)
        return users_may(x->api->users, &x->user, asked.permission, asked.key);
    return users_may_key(x->api->users, &x->user, asked.permission, asked.key);
}

/* Checks have come on since the request began, and a worker cannot check its password. */
static bool has_unchecked_password(const struct exchange *x)
{
    struct credentials credentials;

    if (!x->began_without_auth || !users_have_passwords(x->api->users) ||
        users_may(x->api->users, &x->user, PERMISSION_STATUS, NO_KEY))
        return false;
    credentials_parse(x->head->fields.headers[HEADER_AUTHORIZATION], &credentials);
    return credentials.name.size > 0;
}

static bool grant(struct exchange *x, struct requested_permission asked)
{
    x->last_permission = asked;
    access_record_permission(x, asked.permission);
    if (asked.permission == PERMISSION_READ && asked.is_prefix)
        access_record_read(x, asked.key);
    else if (asked.permission == PERMISSION_READ)
        request_notes_read(&x->notes, x->api->options.audit_reads, (struct key_span){.key = asked.key});
    return true;
}

static bool may(struct exchange *x, struct requested_permission asked)
{
    if (has_permission(x, asked))
        return grant(x, asked);
    if (http_request_is_in_worker(x->request))
        access_catch_up(x);
    else if (access_inquire(x))
        return false;
    if (has_permission(x, asked))
        return grant(x, asked);
    if (has_unchecked_password(x))
        response_send_error(x->request, 503, "busy", "authentication has just been enabled: try again");
    else
        access_forbid(x, asked.permission, asked.key);
    return false;
}

bool access_may(struct exchange *x, enum permission_type permission, struct view prefix)
{
    return may(x, (struct requested_permission){.permission = permission, .key = prefix, .is_prefix = true});
}

bool access_may_key(struct exchange *x, enum permission_type permission, struct view key)
{
    return may(x, (struct requested_permission){.permission = permission, .key = key, .is_prefix = false});
}

bool access_still_holds(struct exchange *x)
{
    if (x->action->access == FOR_ANYBODY)
        return true;
    if (x->users_version == users_version(x->api->users) && !users_has_expired(x->api->users, &x->user))
        return true;
    return may(x, x->last_permission);
}

/* ---- servers ---- */

/* A server proves that it has -secret by a MAC of the request, with its body. */
static bool find_mac(const struct exchange *x, struct view *mac)
{
    *mac = x->head->fields.headers[HEADER_AUTHORIZATION];
    return text_skip(mac, "Raftd ");
}

void access_refuse_until_caught_up(struct exchange *x)
{
    response_send_error(
        x->request, 503, "not_ready",
        "this member cannot check credentials until it has caught up with a leader: try another member");
}

bool access_has_mac(const struct exchange *x)
{
    struct view mac;

    return find_mac(x, &mac);
}

bool access_awaits_body(const struct exchange *x)
{
    return access_has_mac(x) && http_body_is_pending(x->request);
}

bool access_has_secret(struct exchange *x)
{
    const struct view method = view_of_text(method_names[x->head->method]);
    const struct view path_and_query = view_of_text((const char *)x->head->path.data);
    char challenge[SERVICE_CHALLENGE_MAX] = "";
    struct view mac;

    if (find_mac(x, &mac) && !body_receive(x, (struct body_limit){.bytes = SIGNED_BODY_MAX_BYTES}))
        return false;
    if (service_knows_secret(x->api->node, method, path_and_query, x->request->body.received, mac, challenge)) {
        x->notes.privilege = PRIVILEGE_SECRET;
        return true;
    }
    ask_for_secret(x, challenge);
    return false;
}

/* ---- administrators ---- */

void access_complete_notes(struct exchange *x)
{
    if (x->notes.privilege == PRIVILEGE_NONE)
        return;
    if (x->action->is_polled)
        x->notes.privilege = PRIVILEGE_NONE;
    if (x->action->parameters != NULL) /* other routes ignore what they do not know */
        (void)query_flag(x->head->query, "dry-run", &x->notes.is_dry_run);
}

static bool may_read_all_keys(const struct exchange *x)
{
    if (!users_auth_enabled(x->api->users) && !service_auth_is_known(x->api->node))
        return false;
    return users_may(x->api->users, &x->user, PERMISSION_READ, ALL_KEYS);
}

void access_mask_hash(const struct exchange *x, struct service_status *status)
{
    struct content_hash hash = {.kind = CONTENT_OF_STORE, .at = status->store_hash_index, .value = status->store_hash};

    /* The port of -metrics gives out no key, even where the other ports admit every client. */
    if (x->action->access != FOR_ANYBODY && may_read_all_keys(x))
        return;
    if (!service_mask_hash(x->api->node, &hash))
        status->store_hash_index = 0;
    status->store_hash = hash.value;
}

#include "api/access.h"

#include "api/body.h"
#include "api/routes.h"
#include "base/logger.h"
#include "base/text.h"
#include "front/body.h"
#include "front/reply.h"

#define SIGNED_MAX_BYTES 65536 /* of a body with a MAC */
#define A_TOKEN          "a valid token in \"Authorization: Bearer TOKEN\" (curl -L drops it: use --location-trusted)"

static void log_request(const struct exchange *x, const char *event)
{
    log_info("%s: user=%s address=%s status=%d method=%s path=%.*s", event, users_log_name(&x->user),
             http_request_address(x->request), http_reply_status(x->request), method_names[x->head->method],
             (int)x->head->path.size, (const char *)x->head->path.data);
}

/* ---- refusals ---- */

static void add_challenge_for_token(struct exchange *x)
{
    http_reply_header(x->request, "WWW-Authenticate", "Basic realm=\"raftd\", Bearer realm=\"raftd\"");
}

static void ask_for_token(struct exchange *x)
{
    add_challenge_for_token(x);
    answer_error(x->request, 401, "unauthorized", "this needs " A_TOKEN);
    log_request(x, "request refused");
}

/* `challenge`: a header line, without its end, that asks a server for a MAC. */
static void ask_for_secret(struct exchange *x, const char *challenge)
{
    add_challenge_for_token(x);
    http_reply_line(x->request, challenge);
    answer_error(x->request, 401, "unauthorized", "a server that joins needs the members' -secret, a client " A_TOKEN);
    log_request(x, "request refused");
}

/* Clears *reason. */
static void forbid(struct exchange *x, struct bytes *reason)
{
    if (users_may(&x->user, RIGHT_STATUS, NO_KEY)) {
        answer_error(x->request, 403, "forbidden", "%.*s", (int)reason->size, (const char *)reason->data);
        log_request(x, "request refused");
    } else { /* a reload has removed the token */
        ask_for_token(x);
    }
    bytes_clear(reason);
}

void access_forbid(struct exchange *x, enum right right, struct view key)
{
    struct bytes reason = {.limit = BYTES_NO_LIMIT};

    users_explain(&x->user, right, key, &reason);
    forbid(x, &reason);
}

void access_forbid_unnamed(struct exchange *x, enum right right, const char *keys)
{
    struct bytes reason = {.limit = BYTES_NO_LIMIT};

    users_explain_unnamed(&x->user, right, keys, &reason);
    forbid(x, &reason);
}

bool access_may(struct exchange *x, enum right right, struct view key)
{
    if (!users_may(&x->user, right, key)) {
        access_forbid(x, right, key);
        return false;
    }
    x->authority = right == RIGHT_ADMIN && users_in_use() ? AUTHORITY_ADMIN : AUTHORITY_NONE;
    return true;
}

/* ---- admission ---- */

static struct view credentials_of(const struct exchange *x)
{
    return x->head->fields.headers[HEADER_AUTHORIZATION];
}

/* A server proves that it has -secret by a MAC of the request, with its body. */
static bool find_mac(const struct exchange *x, struct view *mac)
{
    *mac = credentials_of(x);
    return text_skip(mac, "Raftd ");
}

bool access_awaits_body(const struct exchange *x)
{
    struct view mac;

    if (x->action->access != FOR_ADMIN_OR_SERVER || !users_in_use())
        return false;
    return find_mac(x, &mac) && http_body_is_pending(x->request);
}

static bool admit_server(struct exchange *x)
{
    const struct view method = view_of_text(method_names[x->head->method]);
    const struct view path_and_query = view_of_text((const char *)x->head->path.data);
    char challenge[SERVICE_CHALLENGE_MAX] = "";
    struct view mac;

    if (find_mac(x, &mac) && !body_receive(x, (struct body_limit){.bytes = SIGNED_MAX_BYTES}))
        return false;
    if (service_knows_secret(x->api->node, method, path_and_query, x->request->body.received, mac, challenge)) {
        x->authority = AUTHORITY_SECRET;
        return true;
    }
    ask_for_secret(x, challenge);
    return false;
}

bool access_admit(struct exchange *x)
{
    const enum access access = x->action->access;

    if (access == FOR_ANYBODY || !users_in_use())
        return true;
    if (users_find(credentials_of(x), &x->user)) {
        if (access == FOR_USER)
            return true;
        return access_may(x, RIGHT_ADMIN, NO_KEY);
    }
    if (access == FOR_ADMIN_OR_SERVER)
        return admit_server(x);
    ask_for_token(x);
    return false;
}

void access_log_authority(const struct exchange *x)
{
    switch (x->authority) {
    case AUTHORITY_NONE:
        break;
    case AUTHORITY_ADMIN:
        log_request(x, "request of an administrator");
        break;
    case AUTHORITY_SECRET:
        log_request(x, "request of a server");
        break;
    }
}

/* -users for HTTP: who sends a request, and the answers 401 and 403. */
#include "base/logger.h"
#include "front/loop.h"
#include "front/routes.h"

#define SIGNED_MAX 65536 /* bytes of a body with a MAC */
#define A_TOKEN    "a valid token in \"Authorization: Bearer TOKEN\" (curl -L drops it: use --location-trusted)"

void exchange_log(const struct exchange *x, const char *event)
{
    log_info("%s: user=%s address=%s status=%d method=%s path=%.*s", event,
             x->user.name[0] != '\0' ? x->user.name : "-", x->client->address, x->status, method_names[x->method],
             (int)x->path.size, (const char *)x->path.data);
}

/* `challenge`: the header line for a server that has the secret, or "". */
static bool ask_for_token(struct exchange *x, const char *challenge)
{
    char extra[SERVICE_CHALLENGE_MAX + 100];

    snprintf(extra, sizeof extra, "WWW-Authenticate: Basic realm=\"raftd\", Bearer realm=\"raftd\"\r\n%s%s", challenge,
             *challenge != '\0' ? "\r\n" : "");
    exchange_error_with(x, 401, "unauthorized", extra,
                        *challenge != '\0' ? "raftd: a server that joins needs the members' -secret, a client " A_TOKEN
                                           : "raftd: this needs " A_TOKEN,
                        NULL);
    exchange_log(x, "request refused");
    return false;
}

bool exchange_forbid(struct exchange *x, enum right right, struct view key)
{
    struct bytes *text = &x->worker->extra;

    if (!users_may(&x->user, RIGHT_STATUS, NO_KEY)) /* a reload has removed the token */
        return ask_for_token(x, "");
    bytes_reset(text);
    users_explain(&x->user, right, key, text);
    exchange_error(x, 403, "forbidden", "%.*s", (int)text->size, (const char *)text->data);
    exchange_log(x, "request refused");
    return false;
}

bool exchange_may(struct exchange *x, enum right right, struct view key)
{
    if (!users_may(&x->user, right, key))
        return exchange_forbid(x, right, key);
    x->administers = right == RIGHT_ADMIN && users_in_use();
    return true;
}

/* A MAC is valid once, so a worker relies on what the event loop has found. */
static bool admit_server(struct exchange *x, struct view mac)
{
    char challenge[SERVICE_CHALLENGE_MAX];

    if (text_skip(&mac, "Raftd ") && !exchange_body(x, SIGNED_MAX, NULL))
        return false;
    x->has_secret =
        x->has_secret || service_knows_secret(x->http->node, view_of_text(method_names[x->method]),
                                              view_of_text((const char *)x->path.data), x->body, mac, challenge);
    return x->has_secret || ask_for_token(x, challenge);
}

bool exchange_admit(struct exchange *x, const struct route *r)
{
    const char *credentials = x->headers[HEADER_AUTHORIZATION] != NULL ? x->headers[HEADER_AUTHORIZATION] : "";
    bool needs_admin = ((READS | r->keys) & METHOD_BIT(x->method)) == 0;

    if (r->open || !users_in_use())
        return true;
    if (users_find(view_of_text(credentials), &x->user))
        return !needs_admin || exchange_may(x, RIGHT_ADMIN, NO_KEY);
    return needs_admin && r->servers ? admit_server(x, view_of_text(credentials)) : ask_for_token(x, "");
}

#include "front/shedding.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "front/client.h"
#include "front/http1.h"
#include "front/http2_private.h"
#include "front/limits.h"
#include "front/relay.h"
#include "front/tenants.h"

/* ---- waiting requests ---- */

static bool is_waiting(const struct client *c)
{
    switch (c->state) {
    case CLIENT_DEFERRED:
        return c->request->deferral->shed != NULL;
    case CLIENT_HTTP2:
        return http2_only_waits(c);
    case CLIENT_QUEUED:
    case CLIENT_STREAMING:
    case CLIENT_LENT:
        return true;
    case CLIENT_RECEIVING:
    case CLIENT_HANDLING:
    case CLIENT_RELAYING:
    case CLIENT_RESPONDED:
    case CLIENT_LINGERING:
    case CLIENT_CLOSED:
    case CLIENT_FREED:
        break;
    }
    return false;
}

static const char *user_of(const struct tenant *t)
{
    return t->kind == TENANT_USER ? t->name : "";
}

void http_visit_waiting(struct http *h, waiting_visitor *visit, void *context)
{
    for (const struct client *c = TAILQ_FIRST(&h->loop->clients->all); c != NULL; c = TAILQ_NEXT(c, link)) {
        if (is_waiting(c))
            visit(context, &(struct waiting_client){.user = user_of(c->tenant), .ip = c->peer.ip});
    }
}

/* A socket that is lent belongs to its pusher. */
static bool may_shed(const struct client *c)
{
    return c->state != CLIENT_LENT && is_waiting(c);
}

/* A watch of the HTTP API has no line for an error. Its client resumes as after any disconnection.
 * A client that is still sending lingers, because a reset could destroy the response. */
static void shed(struct client *c)
{
    const bool may_be_sending = c->state == CLIENT_QUEUED && !c->request->body.is_whole;

    if (c->request != NULL)
        c->request->response.closes = true;
    if (c->state == CLIENT_QUEUED)
        relay_refuse(c);
    else if (c->state == CLIENT_DEFERRED)
        c->request->deferral->shed(c->request);
    else if (c->state == CLIENT_HTTP2)
        http2_go_away(c);
    client_advance(c);
    if (c->state != CLIENT_FREED && !may_be_sending)
        client_close(c);
}

/* After GOAWAY, a gRPC client can repeat a call that crosses the close [RFC 9113 6.8]. */
static void disconnect(struct client *c)
{
    if (c->state == CLIENT_HTTP2)
        shed(c);
    else
        client_close(c);
}

/* ---- room for new connections ---- */

static unsigned victims_max(const struct http *h)
{
    return MAX(HTTP_VICTIMS_MIN, atomic_load(&h->clients) / HTTP_VICTIMS_DIVISOR);
}

static bool close_idle(struct loop *l)
{
    const unsigned wanted = victims_max(l->http);
    struct client *c = TAILQ_FIRST(&l->clients->all);
    unsigned closed = 0;

    while (c != NULL && closed < wanted) {
        struct client *next = TAILQ_NEXT(c, link);

        if (client_is_dispensable(c, l->http->limits.pressed_ms)) {
            disconnect(c);
            closed++;
        }
        c = next;
    }
    atomic_fetch_add(&l->http->cut, closed);
    return closed > 0;
}

static unsigned victims_of(const struct http *h, const struct tenant *t)
{
    return MIN(victims_max(h), howmany(t->connections, HTTP_VICTIMS_SHARE_DIVISOR));
}

/* It cannot wait until a connection counts as idle: a pool may use each one every second, and a
 * queue of silent connections would advance by only one set in that time.
 *
 * The tenant is freed with its last client, so only the clients are used after the first step. */
static bool shed_from(struct loop *l, const struct tenant *t)
{
    const unsigned wanted = victims_of(l->http, t);
    struct client *c = TAILQ_FIRST(&t->clients);
    unsigned ended = 0;

    while (c != NULL && ended < wanted) {
        struct client *next = TAILQ_NEXT(c, of_tenant);

        if (may_shed(c)) {
            shed(c);
            ended++;
        } else if (client_keeps_waiting(c, HTTP_PARTING_MS)) {
            disconnect(c);
            ended++;
        }
        c = next;
    }
    atomic_fetch_add(&l->http->shed, ended);
    return ended > 0;
}

/* Tells busy clients to disconnect, in a way that loses no request. */
static void dismiss_from(struct loop *l, const struct tenant *t)
{
    unsigned left = victims_of(l->http, t);

    for (struct client *c = TAILQ_FIRST(&t->clients); c != NULL && left > 0; c = TAILQ_NEXT(c, of_tenant)) {
        /* A connection with a watch would stay open beside its replacement. */
        const bool may_have_watch = c->state == CLIENT_HTTP2 && http2_has_streams(c);

        if (c->is_dismissed || may_have_watch)
            continue;
        c->is_dismissed = true;
        left--;
    }
}

bool shedding_make_room(struct loop *l)
{
    const bool is_at_limit = atomic_load(&l->http->clients) >= l->http->clients_max;

    if (close_idle(l))
        return true;
    if (is_at_limit && l->clients->crowded_ticks < HTTP_CROWDED_TICKS)
        return false;

    const struct tenant *largest = tenants_largest(&l->clients->tenants);
    if (largest == NULL)
        return false;
    if (shed_from(l, largest))
        return true;
    dismiss_from(l, largest);
    return false;
}

/* ---- the report ---- */

/* Returns the address of most of the tenant's connections, or of some if no address has a majority
 * (the majority vote of Boyer and Moore). */
static const char *usual_address(const struct tenant *t)
{
    const char *candidate = "";
    unsigned lead = 0;

    for (const struct client *c = TAILQ_FIRST(&t->clients); c != NULL; c = TAILQ_NEXT(c, of_tenant)) {
        if (lead == 0)
            candidate = c->peer.ip;
        if (strcmp(c->peer.ip, candidate) == 0)
            lead++;
        else
            lead--;
    }
    return candidate;
}

static void describe_holder(const struct tenant *t, struct crowding *out)
{
    snprintf(out->user, sizeof out->user, "%s", user_of(t));
    snprintf(out->ip, sizeof out->ip, "%s", usual_address(t));
    out->of_tenant = t->connections;
    for (const struct client *c = TAILQ_FIRST(&t->clients); c != NULL; c = TAILQ_NEXT(c, of_tenant)) {
        out->of_ip += strcmp(c->peer.ip, out->ip) == 0;
        out->waiting += is_waiting(c);
    }
}

void shedding_tick(struct loop *l)
{
    struct http *h = l->http;
    const unsigned percent = h->crowding.connections > 0 ? HTTP_UNCROWDED_PERCENT : HTTP_CROWDED_PERCENT;
    const unsigned connections = atomic_load(&h->clients);
    struct crowding report = {};

    if (connections > 0 && UINT64_C(100) * connections >= (uint64_t)percent * h->clients_max) {
        report.connections = connections;
        describe_holder(tenants_largest(&l->clients->tenants), &report);
        l->clients->crowded_ticks++;
    } else {
        l->clients->crowded_ticks = 0;
    }
    pthread_mutex_lock(&h->crowding_lock);
    h->crowding = report;
    pthread_mutex_unlock(&h->crowding_lock);
}

struct crowding http_crowding(struct http *h)
{
    pthread_mutex_lock(&h->crowding_lock);
    const struct crowding report = h->crowding;
    pthread_mutex_unlock(&h->crowding_lock);
    return report;
}

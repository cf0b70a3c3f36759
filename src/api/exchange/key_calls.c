/* Reads and writes of keys for handlers, in the event loop or in a worker. */
#include "api/exchange/access.h"
#include "api/exchange/exchange.h"
#include "api/history/past.h"
#include "api_common/calls.h"
#include "base/check.h"
#include "front/http_response.h"
#include "server/service/limits.h"
#include "server/service/service_auth.h"

/* ---- in a worker ---- */

/* The permission may have been taken away while the request waited for its worker. */
static void read_in_worker(struct exchange *x)
{
    if (!access_may_key(x, PERMISSION_READ, x->key))
        return;
    if (x->at.kind == AS_OF_CURRENT) {
        service_get(x->api->node, x->key, x->consistency, SERVICE_DEADLINE_MS, &x->scratch->value, &x->scratch->result);
    } else {
        service_get_at(x->api->node, x->key, x->at, x->consistency, &x->scratch->value, &x->scratch->result);
    }
    if (!access_still_holds(x))
        return;
    if (x->at.kind != AS_OF_CURRENT)
        past_add_header(x);
    x->after_call(x);
}

/* ---- in the event loop: the request is deferred until its call has ended ---- */

static void go_on_after_barrier(struct http_request *request)
{
    struct exchange *x = request->state;

    if (access_still_holds(x))
        x->after_call(x);
}

/* This member has lost its leadership since it decided not to forward the request. */
static bool needs_forwarding(const struct exchange *x)
{
    if (x->scratch->result.code != SERVICE_NOT_LEADER)
        return false;
    if (x->request->injection != NULL)
        return false;
    return x->is_forwardable;
}

/* A new leader takes no write whose permissions were checked before it knew its users. */
static bool needs_new_permission_check(const struct exchange *x)
{
    const enum service_code code = x->scratch->result.code;
    const bool is_lost = code == SERVICE_LOST || code == SERVICE_NO_QUORUM; /* a renewal's */

    if (!is_lost)
        return false;
    return x->users_version != users_version(x->api->users);
}

static void go_on_after_write(struct http_request *request)
{
    struct exchange *x = request->state;

    if (needs_forwarding(x) || needs_new_permission_check(x))
        x->begin_again(x);
    else
        x->after_call(x);
}

static void on_ended(void *exchange)
{
    struct exchange *x = exchange;

    http_request_resume(x->request, x->on_resume);
}

static uint64_t memory_for_value(const struct exchange *x)
{
    return x->scratch->value.size > exchange_worker_allowance(x) ? x->scratch->value.size : 0;
}

/* A client that does not read would have the event loop keep its value in memory. If too many do,
 * a worker reads the key once more and sends it, and the queue for workers holds no values. */
static void go_on_after_read(struct http_request *request)
{
    struct exchange *x = request->state;
    const bool has_long_value = x->scratch->result.code == SERVICE_OK && x->scratch->value.size > RESPONSE_SMALL_BYTES;

    calls_record_read(&x->api->calls);
    if (!access_still_holds(x))
        return;
    if (has_long_value && http_response_memory_is_short(request))
        exchange_in_worker(x, read_in_worker);
    else if (exchange_claim_value(x))
        x->after_call(x);
    else
        exchange_in_worker_with_memory(x, memory_for_value(x), read_in_worker);
}

static void abandon(struct http_request *request)
{
    struct exchange *x = request->state;

    call_abandon(x->call);
}

/* Returns the call, for the caller to say what it does. */
static struct service_call *prepare_call(struct exchange *x, http_callback *on_resume)
{
    CHECK(!http_request_is_in_worker(x->request));
    if (x->call == NULL)
        x->call = call_new(&x->api->calls, on_ended, x, &x->scratch->value, &x->request->stopwatch);
    x->on_resume = on_resume;
    return x->call->service;
}

static void await_call(struct exchange *x)
{
    static const struct http_deferral for_call = {.abandon = abandon};

    http_request_defer(x->request, &for_call);
    call_begin(x->call);
}

/* ---- for handlers ---- */

void exchange_get(struct exchange *x, enum service_consistency consistency, exchange_callback *next)
{
    x->consistency = consistency;
    x->after_call = next;
    if (x->at.kind != AS_OF_CURRENT || http_request_is_in_worker(x->request) || calls_store_is_cold(&x->api->calls)) {
        exchange_in_worker(x, read_in_worker);
        return;
    }
    service_call_get(prepare_call(x, go_on_after_read), x->key, consistency);
    await_call(x);
}

void exchange_peek(struct exchange *x, struct view key, enum service_consistency consistency, http_callback *next)
{
    service_call_get(prepare_call(x, next), key, consistency);
    await_call(x);
}

void exchange_write(struct exchange *x, const struct service_write *w, exchange_callback *next)
{
    struct service_write write = *w;

    write.origin = exchange_origin(x);
    if (http_request_is_in_worker(x->request)) {
        service_write(x->api->node, &write, SERVICE_DEADLINE_MS, &x->scratch->result);
        next(x);
        return;
    }
    x->after_call = next;
    service_call_write(x->api->node, prepare_call(x, go_on_after_write), &write);
    service_auth_vouch_for_call(x->call->service, x->users_version);
    await_call(x);
}

void exchange_barrier(struct exchange *x, enum service_consistency consistency, exchange_callback *next)
{
    x->after_call = next;
    service_call_scan_barrier(prepare_call(x, go_on_after_barrier), consistency);
    await_call(x);
}

/* ---- waits for a change: the permission may be taken away meanwhile ---- */

static void go_on_after_wait(struct http_request *request)
{
    struct exchange *x = request->state;

    if (access_may_key(x, PERMISSION_READ, x->key))
        go_on_after_read(request);
}

static void forbid_wait(struct http_request *request)
{
    struct exchange *x = request->state;

    access_forbid(x, PERMISSION_READ, x->key);
}

static bool check_permission(struct http_request *request)
{
    struct exchange *x = request->state;

    if (!users_may_key(x->api->users, &x->user, PERMISSION_READ, x->key)) {
        call_abandon(x->call);
        http_request_resume(request, forbid_wait);
    }
    return true;
}

static void shed_wait(struct http_request *request)
{
    abandon(request);
    http_request_resume(request, request->protocol->refuse_busy);
}

void exchange_wait(struct exchange *x, uint64_t revision, unsigned ms, exchange_callback *next)
{
    static const struct http_deferral for_change = {
        .abandon = abandon, .tick = check_permission, .shed = shed_wait, .ends_with_input = true};
    struct service_call *call = prepare_call(x, go_on_after_wait);

    x->type = FAMILY_WAIT;
    x->consistency = SERVICE_LINEARIZABLE;
    x->after_call = next;
    /* A client that has closed its side could not show that it has gone, so it does not wait. */
    if (http_request_is_half_closed(x->request)) {
        service_call_wait(call, x->key, revision, 0);
        await_call(x);
        return;
    }
    service_call_wait(call, x->key, revision, ms);
    http_request_defer(x->request, &for_change);
    call_begin_wait(x->call);
}

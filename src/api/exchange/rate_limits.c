#include "api/exchange/rate_limits.h"

#include <stdio.h>

#include "api/exchange/etag.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/routes.h"
#include "auth/throttle.h"
#include "base/text.h"
#include "front/http_response.h"
#include "wire/record.h"

static void refuse(struct http_request *request)
{
    const struct exchange *x = request->state;
    char text[sizeof "raftd: " + sizeof(struct why)];

    snprintf(text, sizeof text, "raftd: %s", exceeded_limit_explain(&x->exceeded).text);
    response_add_cause(request, exceeded_limit_cause(&x->exceeded));
    http_response_number(request, "Retry-After", x->exceeded.retry_after_s);
    response_send_error_as(request, &(struct error_response){.status = 429, .code = "limited", .text = text});
}

static bool refuse_at_tick(struct http_request *request)
{
    http_request_resume(request, refuse);
    return true;
}

static void await_refusal(struct exchange *x)
{
    static const struct http_deferral until_tick = {.tick = refuse_at_tick};

    (void)stopwatch_switch_thread(TIME_QUEUE);
    http_request_defer(x->request, &until_tick);
}

/* ---- releases ---- */

/* Whether the request deletes one key, and is permitted to. Sets x->key. */
static bool may_be_release(struct exchange *x)
{
    size_t size = 0;

    if (x->action->handle != api_kv_write || x->action->type != FAMILY_DELETE)
        return false;
    if (text_percent_decode(x->rest, x->key_bytes, x->key_capacity, &size) != 0 || size == 0)
        return false;
    x->key = view_of(x->key_bytes, size);
    if (exchange_has_condition(x) && !users_may_key(x->api->users, &x->user, PERMISSION_READ, x->key))
        return false;
    return users_may_key(x->api->users, &x->user, PERMISSION_WRITE, x->key);
}

static bool is_release(const struct exchange *x, const struct service_result *read)
{
    if (read->code != SERVICE_OK || !record_expires(&read->found))
        return false;
    return etag_conditions_hold(http_request_header(x->request, HEADER_IF_MATCH),
                                http_request_header(x->request, HEADER_IF_NONE_MATCH), read->revision);
}

static bool take_release(struct exchange *x, uint64_t revision)
{
    const struct throttled_release release = {x->key, revision, x->throttled_bytes};

    return throttle_take_release(x->api->throttle, throttled_user_of(x->api->users, &x->user), release,
                                 x->api->loop->now_ms);
}

static void admit_if_release(struct http_request *request)
{
    struct exchange *x = request->state;
    const struct service_result *read = &x->scratch->result;

    if (read->code != SERVICE_OK && read->code != SERVICE_NOT_FOUND) {
        x->exceeded.kind = LIMIT_NONE;
        refuse_result(x, OPERATION_READ);
        return;
    }
    if (!is_release(x, read) || !take_release(x, read->revision)) {
        await_refusal(x);
        return;
    }
    x->exceeded.kind = LIMIT_NONE;
    x->is_within_rate_limits = true;
    x->begin_again(x);
}

/* ---- all requests ---- */

/* raftctl sends one right before or after a large write. The other profiles ignore the parameter,
 * and so would write. */
static bool is_dry_run(const struct exchange *x)
{
    bool is_set = false;

    if (x->port->profile != PROFILE_RAFTD)
        return false;
    return query_flag(x->head->query, "dry-run", &is_set) == 0 && is_set;
}

static bool may_write(const struct exchange *x)
{
    if (is_dry_run(x))
        return false;
    return x->port->request_types[x->action->type]->kind == REQUEST_KIND_WRITE;
}

static bool take(struct exchange *x)
{
    struct throttle *t = x->api->throttle;
    const struct throttled_user user = throttled_user_of(x->api->users, &x->user);
    const uint64_t now_ms = x->api->loop->now_ms;

    if (may_write(x)) {
        x->throttled_bytes = http_request_received_bytes(x->request);
        return throttle_take_write(t, user, x->throttled_bytes, now_ms, &x->exceeded);
    }
    if (!throttle_take_request(t, user, now_ms, &x->exceeded))
        return false;
    if (x->action->type == FAMILY_WATCH)
        return throttle_open_watch(t, user, now_ms, &x->watch_meter, &x->exceeded);
    return true;
}

bool rate_limits_admit(struct exchange *x)
{
    if (x->action->access == FOR_ANYBODY)
        return true;
    if (x->action->type == FAMILY_RENEW) /* its client would lose a lock that it holds */
        return true;
    if (!x->is_within_rate_limits) /* a request that begins again counts once */
        x->is_within_rate_limits = take(x);
    if (x->is_within_rate_limits)
        return true;
    if (may_be_release(x))
        exchange_peek(x, x->key, SERVICE_CAUGHT_UP, admit_if_release);
    else
        await_refusal(x);
    return false;
}

void rate_limits_settle(struct exchange *x)
{
    const uint64_t received = http_request_received_bytes(x->request);

    if (x->is_within_rate_limits && may_write(x) && received > x->throttled_bytes)
        throttle_add_written(x->api->throttle, throttled_user_of(x->api->users, &x->user),
                             received - x->throttled_bytes, x->api->loop->now_ms);
}

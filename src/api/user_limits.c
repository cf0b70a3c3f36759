#include "api/user_limits.h"

#include <stdio.h>

#include "api/routes.h"
#include "auth/throttle.h"
#include "front/reply.h"

static void refuse(struct http_request *request)
{
    const struct exchange *x = request->state;
    char text[sizeof "raftd: " + sizeof(struct why)];

    snprintf(text, sizeof text, "raftd: %s", excess_explain(&x->excess).text);
    answer_add_cause(request, excess_cause(&x->excess));
    http_reply_number(request, "Retry-After", x->excess.retry_after_s);
    answer_error_as(request, &(struct error_answer){.status = 429, .code = "limited", .text = text});
}

static bool refuse_at_tick(struct http_request *request)
{
    http_request_resume(request, refuse);
    return true;
}

static bool may_write(const struct exchange *x)
{
    return x->port->request_types[x->action->type]->kind == REQUEST_KIND_WRITE;
}

static bool take(struct exchange *x)
{
    struct throttle *t = x->api->throttle;
    const struct throttled_user user = throttled_user_of(x->api->users, &x->user);
    const uint64_t now_ms = x->api->loop->now_ms;

    if (may_write(x)) {
        x->throttled_bytes = http_request_received_bytes(x->request);
        return throttle_take_write(t, user, x->throttled_bytes, now_ms, &x->excess);
    }
    if (!throttle_take_request(t, user, now_ms, &x->excess))
        return false;
    if (x->action->type == PLAIN_WATCH)
        return throttle_open_watch(t, user, now_ms, &x->watch_meter, &x->excess);
    return true;
}

bool user_limits_admit(struct exchange *x)
{
    static const struct http_deferral until_tick = {.tick = refuse_at_tick};

    if (x->action->access == FOR_ANYBODY)
        return true;
    if (x->action->type == PLAIN_RENEW) /* its client would lose a lock that it holds */
        return true;
    if (!x->is_within_limits) /* a request that begins again counts once */
        x->is_within_limits = take(x);
    if (x->is_within_limits)
        return true;
    (void)stopwatch_switch_thread(TIME_QUEUE);
    http_request_defer(x->request, &until_tick);
    return false;
}

void user_limits_settle(struct exchange *x)
{
    const uint64_t received = http_request_received_bytes(x->request);

    if (x->is_within_limits && may_write(x) && received > x->throttled_bytes)
        throttle_add_written(x->api->throttle, throttled_user_of(x->api->users, &x->user),
                             received - x->throttled_bytes, x->api->loop->now_ms);
}

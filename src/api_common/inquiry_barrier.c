#include "api_common/inquiry_barrier.h"

#include <stdlib.h>

#include "api_common/context.h"
#include "auth/limits.h"
#include "base/check.h"
#include "base/clock.h"
#include "server/service/service_auth.h"
#include "wire/metadata.h"

struct inquiry_barrier {
    struct api_context *api;
    struct call *call;
    /* A call needs these two. A barrier reads no value. */
    struct bytes value;
    struct stopwatch stopwatch;
};

static void end_round(void *barrier)
{
    struct api_context *api = ((const struct inquiry_barrier *)barrier)->api;

    api->has_missed_leader = api->calls.result->code != SERVICE_OK;
    inquiries_end_round(api->inquiries);
}

bool inquiry_barrier_must_confirm(const struct api_context *api)
{
    return service_auth_status(api->node).revision > AUTH_FIRST_REVISION;
}

/* A leader confirms its leadership, too: it may have been replaced without noticing. */
static bool is_worth_a_call(const struct api_context *api)
{
    if (service_auth_may_lag(api->node))
        return true;
    if (!inquiry_barrier_must_confirm(api))
        return false;
    return service_allows(api->node, USE_WATCH, NULL);
}

void inquiry_barrier_begin(void *context)
{
    struct inquiry_barrier *b = context;

    if (!is_worth_a_call(b->api)) {
        b->api->has_missed_leader = inquiry_barrier_must_confirm(b->api);
        inquiries_end_round(b->api->inquiries);
        return;
    }
    stopwatch_start(&b->stopwatch, TIME_QUEUE, clock_now_us());
    service_call_barrier(b->call->service, SERVICE_CAUGHT_UP);
    service_call_limit(b->call->service, INQUIRY_WAIT_MS);
    call_begin(b->call);
}

static void stop(void *barrier)
{
    struct inquiry_barrier *b = barrier;

    if (b->call->is_open)
        call_abandon(b->call);
}

struct inquiry_barrier *inquiry_barrier_new(struct api_context *api)
{
    static const struct loop_part part = {.stop = stop};
    struct inquiry_barrier *b = xcalloc(1, sizeof *b);

    b->api = api;
    b->call = call_new(&api->calls, end_round, b, &b->value, &b->stopwatch);
    loop_add_part(api->loop, &part, b);
    return b;
}

void inquiry_barrier_free(struct inquiry_barrier *b)
{
    call_free(b->call);
    free(b);
}

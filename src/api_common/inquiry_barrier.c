#include "api_common/inquiry_barrier.h"

#include <stdlib.h>

#include "api_common/context.h"
#include "auth/limits.h"
#include "base/check.h"
#include "base/clock.h"
#include "server/service/service_auth.h"

struct inquiry_barrier {
    struct api_context *api;
    struct call *call;
    /* A call needs these two. A barrier reads no value. */
    struct bytes value;
    struct stopwatch stopwatch;
};

/* The result does not matter: this member has learnt all that it can. */
static void end_round(void *barrier)
{
    const struct inquiry_barrier *b = barrier;

    inquiries_end_round(b->api->inquiries);
}

void inquiry_barrier_begin(void *context)
{
    struct inquiry_barrier *b = context;

    if (!service_auth_may_lag(b->api->node)) {
        end_round(b);
        return;
    }
    stopwatch_start(&b->stopwatch, TIME_QUEUE, clock_now_us());
    service_call_barrier(b->call->service, SERVICE_LINEARIZABLE);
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

/* When the event loop begins and ends its calls of the service. The test makes the turns itself,
 * and the service finishes each call as soon as it has begun. */
#include <stdlib.h>

#include "../suite.h"
#include "api_common/calls.h"
#include "base/check.h"
#include "base/clock.h"
#include "fake_service.h"

#define CLIENTS 200

/* ---- in the place of front/loop.c ---- */

static const struct loop_part *part;

void loop_add_part(struct loop *, const struct loop_part *hooks, void *)
{
    part = hooks;
}

bool loop_is_this_thread(const struct loop *)
{
    return true;
}

/* ---- clients with one read each ---- */

static struct world {
    struct node *node;
    struct loop loop;
    struct calls calls;
    struct service_result result;
    struct bytes value;
    struct stopwatch stopwatch;
    unsigned responded;
} *w;

static void respond(void *call)
{
    call_free(*(struct call **)call);
    w->responded++;
}

static void begin(void)
{
    static struct call *calls[CLIENTS];

    w = xcalloc(1, sizeof *w);
    w->node = fake_new();
    bytes_init(&w->value, BYTES_NO_LIMIT);
    stopwatch_start(&w->stopwatch, TIME_STORE, clock_now_us());
    calls_init(&w->calls, w->node, &w->loop, &w->result);
    for (unsigned i = 0; i < CLIENTS; i++) {
        calls[i] = call_new(&w->calls, respond, &calls[i], &w->value, &w->stopwatch);
        service_call_get(calls[i]->service, view_of_text("k"), SERVICE_LINEARIZABLE);
        call_begin(calls[i]);
    }
}

static void end(void)
{
    ck_assert_uint_eq(w->responded, CLIENTS);
    calls_free_spares(&w->calls);
    bytes_clear(&w->value);
    fake_free(w->node);
    free(w);
}

/* No event will come for calls that have not begun, so the loop must not sleep. */
START_TEST(calls_begin_together_and_end_in_one_iteration)
{
    begin();
    ck_assert_uint_eq(part->due_us(&w->calls), LOOP_AT_ONCE);
    ck_assert_uint_eq(fake_of(w->node)->calls, 0);

    part->flush(&w->calls);
    ck_assert_uint_eq(fake_of(w->node)->calls, CLIENTS);
    part->run(&w->calls);

    ck_assert_uint_ne(part->due_us(&w->calls), LOOP_AT_ONCE);
    end();
}
END_TEST

TEST_MAIN("loop_calls", calls_begin_together_and_end_in_one_iteration)

#include "api/kv/watch_time.h"

#include "api/limits.h"
#include "api_common/limits.h"
#include "base/clock.h"
#include "front/http.h"
#include "wire/metadata.h"

static void end_barrier(void *watch_time)
{
    struct watch_time *t = watch_time;
    const struct service_result *result = t->api->calls.result;

    if (result->code != SERVICE_OK)
        return;
    t->index = result->stamp.index;
    t->confirmed_ms = t->api->loop->now_ms;
    feed_make_due(&t->api->watches.feed, t->watch);
}

/* Changes can still follow in the current millisecond, so the one before it is noted. A follower
 * gets the same time until the leader's next report, and changes may have overtaken it. */
static void begin_barrier(struct watch_time *t)
{
    const uint64_t cluster_ms = service_cluster_time(t->api->node);
    const bool is_new = cluster_ms != 0 && cluster_ms != t->read_ms;

    t->noted_ms = is_new ? cluster_ms - 1 : 0;
    t->read_ms = cluster_ms;
    t->index = 0;
    t->next_ms = t->api->loop->now_ms + WATCH_BARRIER_MS;
    stopwatch_start(&t->stopwatch, TIME_QUEUE, clock_now_us());
    service_call_barrier(t->barrier->service, SERVICE_CAUGHT_UP);
    call_begin(t->barrier);
}

void watch_time_init(struct watch_time *t, struct api_context *api, struct watch *watch)
{
    *t = (struct watch_time){.api = api, .watch = watch, .confirmed_ms = api->loop->now_ms};
    t->barrier = call_new(&api->calls, end_barrier, t, &t->value, &t->stopwatch);
    begin_barrier(t);
}

void watch_time_tick(struct watch_time *t)
{
    if (!t->barrier->is_open && t->api->loop->now_ms >= t->next_ms)
        begin_barrier(t);
}

void watch_time_record_change(struct watch_time *t, uint64_t time_ms)
{
    t->time_ms = time_ms;
    t->noted_ms = 0;
}

/* As in the history, the time moves back only if a clock was wrong. */
bool watch_time_record_idle(struct watch_time *t)
{
    const bool has_passed_barrier = t->index != 0 && t->watch->index >= t->index;

    if (t->noted_ms == 0 || !has_passed_barrier)
        return false;

    const bool was_set_back = t->noted_ms + METADATA_DISORDER_MS < t->time_ms;
    if (t->noted_ms > t->time_ms || was_set_back)
        t->time_ms = t->noted_ms;
    t->noted_ms = 0;
    return true;
}

bool watch_time_is_stuck(const struct watch_time *t)
{
    const unsigned limit_ms = API_WATCH_DETAILS_MS + t->api->http->limits.leaderless_ms;

    return t->api->loop->now_ms >= t->confirmed_ms + limit_ms;
}

void watch_time_clear(struct watch_time *t)
{
    if (t->barrier->is_open)
        call_abandon(t->barrier);
    call_free(t->barrier);
}

#include "api_common/slow_requests.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "api_common/request_line.h"
#include "base/clock.h"
#include "base/logger.h"

/* ---- the last ones ---- */

static void copy_key(struct slow_key *out, struct view key)
{
    out->size = MIN(key.size, sizeof out->data);
    if (out->size > 0)
        memcpy(out->data, key.data, out->size);
}

static void keep(struct slow_requests *all, const struct ended_request *request)
{
    struct slow_request copy = {
        .api = request->type->api,
        .call = request->type->name,
        .bytes_in = request->bytes_in,
        .bytes_out = request->bytes_out,
        .outcome = request->outcome,
        .status = request->status,
        .http_status = request->http_status,
        .ended_us = request->ended_us,
        .duration_us = request->duration_us,
        .spent = *request->spent,
    };

    snprintf(copy.ip, sizeof copy.ip, "%s", request->ip);
    snprintf(copy.user, sizeof copy.user, "%s", users_proven_name(request->user));
    copy_key(&copy.key, request->key);
    copy_key(&copy.range_end, request->range_end);
    pthread_mutex_lock(&all->lock);
    all->last[all->count++ % SLOW_REQUESTS_KEPT] = copy;
    pthread_mutex_unlock(&all->lock);
}

unsigned slow_requests_copy(struct slow_requests *all, struct slow_request out[SLOW_REQUESTS_KEPT])
{
    unsigned count;

    pthread_mutex_lock(&all->lock);
    count = (unsigned)MIN(all->count, SLOW_REQUESTS_KEPT);
    for (unsigned i = 0; i < count; i++)
        out[i] = all->last[(all->count - 1 - i) % SLOW_REQUESTS_KEPT];
    pthread_mutex_unlock(&all->lock);
    return count;
}

/* ---- the log ---- */

static void log_left_out(void *slow_requests)
{
    struct slow_requests *all = slow_requests;

    if (all->period.left_out == 0)
        return;
    log_warn("slow requests left out of the log: count=%" PRIu64 " longest=%.1fms", all->period.left_out,
             (double)all->period.longest_us / 1000);
    all->period.left_out = 0;
    all->period.longest_us = 0;
}

static void begin_period(struct slow_requests *all, uint64_t now_us)
{
    log_left_out(all);
    all->period.ends_us = now_us + 1000 * (uint64_t)SLOW_PERIOD_MS;
    all->period.lines = 0;
}

void slow_requests_add(struct slow_requests *all, const struct ended_request *request)
{
    keep(all, request);
    if (request->ended_us >= all->period.ends_us)
        begin_period(all, request->ended_us);
    if (all->period.lines < SLOW_LINES_MAX) {
        all->period.lines++;
        request_line_log(LOG_LEVEL_WARN, "slow request", request);
        return;
    }
    all->period.left_out++;
    all->period.longest_us = MAX(all->period.longest_us, request->duration_us);
}

/* ---- as a part of the event loop ---- */

static uint64_t due_us(const void *slow_requests)
{
    const struct slow_requests *all = slow_requests;

    return all->period.left_out > 0 ? all->period.ends_us : LOOP_NEVER;
}

static void turn(void *slow_requests)
{
    struct slow_requests *all = slow_requests;

    if (all->period.left_out > 0 && clock_now_us() >= all->period.ends_us)
        log_left_out(all);
}

void slow_requests_init(struct slow_requests *all, struct loop *loop)
{
    static const struct loop_part part = {.turn = turn, .due_us = due_us, .stop = log_left_out};

    *all = (struct slow_requests){.count = 0};
    pthread_mutex_init(&all->lock, NULL);
    loop_add_part(loop, &part, all);
}

void slow_requests_clear(struct slow_requests *all)
{
    pthread_mutex_destroy(&all->lock);
}

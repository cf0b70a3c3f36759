#include "api_common/slow_requests.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "api_common/request_line.h"
#include "base/log_limit.h"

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

void slow_requests_add(struct slow_requests *all, const struct ended_request *request)
{
    static struct log_limit limit = {.level = LOG_LEVEL_WARN, .subject = "slow requests"};

    keep(all, request);
    if (log_limit_admits(&limit, request->ended_us / 1000, request->duration_us))
        request_line_log(limit.level, "slow request", request);
}

void slow_requests_init(struct slow_requests *all)
{
    *all = (struct slow_requests){.count = 0};
    pthread_mutex_init(&all->lock, NULL);
}

void slow_requests_clear(struct slow_requests *all)
{
    pthread_mutex_destroy(&all->lock);
}

#include "api_common/slow_requests.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"

static void copy_key(struct slow_key *out, struct view key)
{
    out->size = MIN(key.size, sizeof out->data);
    if (out->size > 0)
        memcpy(out->data, key.data, out->size);
}

void slow_requests_add(struct slow_requests *all, const struct ended_request *request)
{
    struct slow_request *copy = &all->last[all->added++ % SLOW_REQUESTS_KEPT];

    *copy = (struct slow_request){
        .api = request->type->api,
        .call = request->type->name,
        .bytes_in = request->bytes_in,
        .bytes_out = request->bytes_out,
        .outcome = request->outcome,
        .status = ended_request_status(request),
        .ended_us = request->ended_us,
        .duration_us = request->duration_us,
        .spent = *request->spent,
    };
    snprintf(copy->ip, sizeof copy->ip, "%s", request->ip);
    snprintf(copy->user, sizeof copy->user, "%s", users_proven_name(request->user));
    copy_key(&copy->key, request->key);
    copy_key(&copy->range_end, request->range_end);
}

unsigned slow_requests_count(const struct slow_requests *all)
{
    return (unsigned)MIN(all->added, SLOW_REQUESTS_KEPT);
}

const struct slow_request *slow_requests_get(const struct slow_requests *all, unsigned index)
{
    CHECK(index < slow_requests_count(all));
    return &all->last[(all->added - 1 - index) % SLOW_REQUESTS_KEPT];
}

#include "api_common/context.h"

#include <stdlib.h>
#include <time.h>

#include "api_common/inquiry_barrier.h"
#include "api_common/limits.h"
#include "auth/inquiry.h"
#include "auth/passwords.h"
#include "auth/users.h"
#include "base/check.h"
#include "front/loop.h"
#include "server/service/service_auth.h"

static void sample_if_due(void *context)
{
    struct api_context *api = context;

    samples_add_if_due(&api->samples, api->node, api->counts, api->loop->now_ms);
}

struct api_context *api_context_new(const struct api_options *o, struct node *node, struct users *users,
                                    struct http *http)
{
    static const struct loop_part sampling = {.run = sample_if_due};
    struct api_context *api = xcalloc(1, sizeof *api);

    api->options = *o;
    api->node = node;
    api->users = users;
    api->http = http;
    api->started_s = time(NULL);
    api->scratch_count = 1 + http->worker_count;
    api->scratches = xcalloc(api->scratch_count, sizeof *api->scratches);
    for (unsigned i = 0; i < api->scratch_count; i++) {
        struct scratch *s = &api->scratches[i];

        s->api = api;
        bytes_init(&s->value, BYTES_NO_LIMIT);
        bytes_init(&s->text, BYTES_NO_LIMIT);
        http->threads[i].state = s;
    }
    api->loop = http->loop;
    api->scratch = &api->scratches[0];
    calls_init(&api->calls, node, api->loop, &api->scratch->result);
    api->passwords = passwords_new(api->loop, users);
    api->inquiry_barrier = inquiry_barrier_new(api);
    api->inquiries = inquiries_new(api->loop, users, api->passwords, inquiry_barrier_begin, api->inquiry_barrier);
    service_auth_follow(node, users_follow_store, users);
    watches_init(&api->watches, node, api->loop);
    api->counts = counts_new(o->slow_request_ms);
    loop_add_part(api->loop, &sampling, api);
    api->throttle = throttle_new();
    return api;
}

void api_context_free(struct api_context *api)
{
    if (api == NULL)
        return;
    for (unsigned i = 0; i < api->scratch_count; i++) {
        bytes_clear(&api->scratches[i].value);
        bytes_clear(&api->scratches[i].text);
    }
    throttle_free(api->throttle);
    counts_free(api->counts);
    service_auth_follow(api->node, NULL, NULL);
    inquiries_free(api->inquiries);
    inquiry_barrier_free(api->inquiry_barrier);
    passwords_free(api->passwords);
    calls_free_spares(&api->calls);
    free(api->scratches);
    free(api);
}

struct scratch *scratch_of(const struct http_request *request)
{
    return request->thread->state;
}

void scratch_trim(struct http_request *request)
{
    struct scratch *s = scratch_of(request);

    bytes_trim(&s->value, SCRATCH_KEPT_MAX_BYTES);
    bytes_trim(&s->text, SCRATCH_KEPT_MAX_BYTES);
}

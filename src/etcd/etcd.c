#include "etcd/etcd.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "etcd/methods.h"
#include "etcd/rpc/forward.h"
#include "etcd/rpc/forward_http.h"
#include "etcd/rpc/internal_request.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/transport.h"
#include "front/loop.h"

static void run_iteration(void *etcd)
{
    struct etcd *e = etcd;

    offload_serve(e);
    forward_receive(e);
    internal_requests_serve(&e->internal_requests);
}

/* Sending forwarded calls together saves a fifth of the context switches of spread Puts. */
static void flush(void *etcd)
{
    struct etcd *e = etcd;

    if (e->needs_flush)
        service_flush(e->api->node);
    e->needs_flush = false;
}

/* The event loop would sleep through its ticks if it had no clients. It would then also miss that a
 * leader has come, and take the next election for the same. */
static uint64_t due_us(const void *etcd)
{
    const struct etcd *e = etcd;

    if (e->needs_flush || internal_requests_are_due(&e->internal_requests))
        return LOOP_AT_ONCE;
    if (LIST_EMPTY(&e->clientless) && !internal_requests_need_tick(&e->internal_requests) &&
        e->leaderless_since_ms == 0)
        return LOOP_NEVER;
    return 1000 * e->api->loop->next_tick_ms;
}

static void look_for_leader(struct etcd *e)
{
    if (service_allows(e->api->node, USE_WATCH, NULL))
        e->leaderless_since_ms = 0;
    else if (e->leaderless_since_ms == 0)
        e->leaderless_since_ms = e->api->loop->now_ms;
}

static void tick(void *etcd)
{
    struct etcd *e = etcd;
    struct rpc *r = LIST_FIRST(&e->clientless);

    look_for_leader(e);
    e->is_outside_cluster = e->leaderless_since_ms != 0 && !service_allows(e->api->node, USE_CONNECTION, NULL);
    internal_requests_tick(&e->internal_requests);
    while (r != NULL) {
        /* The tick may close the rpc, and with a part of a pipeline also the next ones. Those have
         * ended, and keep their memory and their link for this iteration. */
        struct rpc *next = LIST_NEXT(r, execution.link);

        (void)rpc_tick(r);
        r = next;
    }
}

static void stop(void *etcd)
{
    struct etcd *e = etcd;

    internal_requests_stop(&e->internal_requests);
    while (!LIST_EMPTY(&e->clientless))
        rpc_close(LIST_FIRST(&e->clientless));
    offload_stop(e);
}

static struct request_type request_type_of(const struct rpc_method *method)
{
    static const char *const shapes[] = {
        [RPC_UNARY] = "unary", [RPC_SERVER_STREAM] = "server_stream", [RPC_BOTH_WAYS] = "bidi_stream"};

    return (struct request_type){
        .api = "etcd",
        .name = strrchr(method->grpc_path, '/') + 1,
        .kind = method->may_wait_for_ever ? REQUEST_KIND_WAIT : method->kind,
        .grpc_path = method->grpc_path,
        .grpc_type = shapes[method->shape],
        .is_stream = method->shape != RPC_UNARY,
    };
}

static void define_request_types(struct etcd *e)
{
    CHECK(e->methods->count <= REQUEST_TYPES_MAX);
    for (size_t m = 0; m < e->methods->count; m++)
        e->request_types[m] = counts_define(e->api->counts, request_type_of(&e->methods->rows[m]));
    e->other_request_type = counts_define(
        e->api->counts, (struct request_type){.api = "etcd", .name = "Other", .kind = REQUEST_KIND_OTHER});
}

struct etcd *etcd_new(struct api_context *api)
{
    static const struct loop_part part = {
        .run = run_iteration, .due_us = due_us, .flush = flush, .tick = tick, .stop = stop};
    struct etcd *e = xcalloc(1, sizeof *e);

    e->api = api;
    e->methods = &etcd_methods;
    e->http_method = &forward_http_method;
    api->forwarding.begin = forward_http_begin;
    api->forwarding.context = e;
    /* The leader may still answer requests that the last process of this member has forwarded. */
    e->last_number = clock_random();
    offload_init(e);
    internal_requests_init(&e->internal_requests);
    define_request_types(e);
    loop_add_part(api->loop, &part, e);
    return e;
}

void etcd_free(struct etcd *e)
{
    free(e);
}

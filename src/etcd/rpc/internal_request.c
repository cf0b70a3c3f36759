#include "etcd/rpc/internal_request.h"

#include <stdcountof.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/rpc/method_table.h"
#include "etcd/rpc/transport.h"
#include "wire/protobuf.h"

#define TIMED_OUT "etcdserver: request timed out"

static void set_state(struct internal_request *e, enum internal_request_state state)
{
    struct internal_requests *all = &e->etcd->internal_requests;

    if (e->state != INTERNAL_REQUEST_IDLE)
        TAILQ_REMOVE(&all->by_state[e->state], e, link);
    e->state = state;
    if (state != INTERNAL_REQUEST_IDLE)
        TAILQ_INSERT_TAIL(&all->by_state[state], e, link);
}

/* ---- for the owner ---- */

void internal_request_init(struct internal_request *e, const struct rpc *client, void *owner)
{
    *e = (struct internal_request){
        .etcd = client->etcd, .caller = client->caller, .owner = owner, .state = INTERNAL_REQUEST_IDLE};
    bytes_init(&e->request, BYTES_NO_LIMIT);
    snprintf(e->address, sizeof e->address, "%s", client->caller.address);
    e->caller.address = e->address;
}

void internal_request_begin(struct internal_request *e, const char *grpc_path, internal_request_ended *ended)
{
    CHECK(e->state == INTERNAL_REQUEST_IDLE);
    e->method = method_of_grpc_path(e->etcd->methods, view_of_text(grpc_path));
    CHECK(e->method != NULL);
    e->ended = ended;
    e->until_ms = e->etcd->api->loop->now_ms + INTERNAL_REQUEST_RETRY_LIMIT_MS;
    e->may_be_applied = false;
    atomic_fetch_add(&e->etcd->api->http->in_flight, 1); /* a stopping server waits for it */
    set_state(e, INTERNAL_REQUEST_DUE);
}

static void add_time(struct internal_request *e, const struct rpc *try)
{
    for (unsigned use = 0; use < TIME_USES; use++)
        e->spent.us[use] += try->stats.stopwatch.spent.us[use];
}

static void close_try(struct internal_request *e)
{
    if (e->rpc == NULL)
        return;
    rpc_close(e->rpc);
    if (rpc_has_ended(e->rpc)) /* else a thread of the pool still has it */
        add_time(e, e->rpc);
    e->rpc = NULL;
}

void internal_request_clear(struct internal_request *e)
{
    if (e->state != INTERNAL_REQUEST_IDLE)
        atomic_fetch_sub(&e->etcd->api->http->in_flight, 1);
    set_state(e, INTERNAL_REQUEST_IDLE);
    close_try(e);
    bytes_clear(&e->request);
}

/* ---- tries ---- */

static void on_try_ended(struct rpc *r)
{
    set_state(r->caller.connection, INTERNAL_REQUEST_DUE);
}

static void begin_try(struct internal_request *e)
{
    static const struct rpc_transport transport = {.wake = on_try_ended};

    e->rpc = rpc_new(e->etcd, &transport, e);
    e->rpc->method = e->method;
    rpc_set_client(e->rpc, e->caller.address, e->caller.ip);
    set_state(e, INTERNAL_REQUEST_RUNNING);
    rpc_submit(e->rpc, &e->caller.user, bytes_view(&e->request));
}

static bool has_error(const struct rpc *r, const char *beginning)
{
    return view_starts_with(view_of_text(r->error), view_of_text(beginning));
}

/* The error may be the leader's, of which only status and text have come here. */
static bool may_work_later(const struct rpc *r)
{
    static const char *const errors[] = {TIMED_OUT, "etcdserver: no leader", "etcdserver: leader changed",
                                         "etcdserver: too many requests"};

    for (size_t i = 0; i < countof(errors); i++)
        if (has_error(r, errors[i]))
            return true;
    return false;
}

static struct internal_request_outcome outcome_of(const struct internal_request *e, const struct rpc *r)
{
    struct internal_request_outcome outcome = {
        .status = r->status, .error = r->error, .response = bytes_view(&r->response)};
    struct etcd_empty response;

    /* The other two statuses would tell the client that nothing was applied. */
    if (e->may_be_applied && (r->status == GRPC_UNAVAILABLE || r->status == GRPC_EXHAUSTED))
        return (struct internal_request_outcome){.status = GRPC_UNAVAILABLE, .error = TIMED_OUT};
    if (r->status != GRPC_OK)
        return outcome;
    if (!pb_decode(etcd_empty, outcome.response, &response) ||
        !pb_decode(etcd_header, response.header, &outcome.header))
        return (struct internal_request_outcome){.status = GRPC_INTERNAL,
                                                 .error = "etcdserver: the leader's response is not valid"};
    outcome.index = MAX(r->read_index, (raft_index)outcome.header.revision);
    return outcome;
}

/* The internal request may be gone afterwards. */
static void end_with(struct internal_request *e, const struct internal_request_outcome *outcome)
{
    struct rpc *last_try = e->rpc; /* it has the bytes of the outcome */

    if (last_try != NULL && rpc_has_ended(last_try))
        add_time(e, last_try);
    e->rpc = NULL;
    internal_request_clear(e);
    e->ended(e->owner, outcome);
    if (last_try != NULL)
        rpc_close(last_try);
}

static void end_try(struct internal_request *e)
{
    struct internal_request_outcome outcome;

    if (e->rpc->execution.writes && has_error(e->rpc, TIMED_OUT))
        e->may_be_applied = true;
    if (may_work_later(e->rpc) && e->etcd->api->loop->now_ms < e->until_ms) {
        close_try(e);
        set_state(e, INTERNAL_REQUEST_PAUSED);
        return;
    }
    outcome = outcome_of(e, e->rpc);
    end_with(e, &outcome);
}

/* ---- as a part of the event loop ---- */

void internal_requests_init(struct internal_requests *all)
{
    for (unsigned state = 0; state < INTERNAL_REQUEST_IDLE; state++)
        TAILQ_INIT(&all->by_state[state]);
}

bool internal_requests_are_due(const struct internal_requests *all)
{
    return !TAILQ_EMPTY(&all->by_state[INTERNAL_REQUEST_DUE]);
}

bool internal_requests_need_tick(const struct internal_requests *all)
{
    return !TAILQ_EMPTY(&all->by_state[INTERNAL_REQUEST_PAUSED]);
}

void internal_requests_serve(struct internal_requests *all)
{
    for (unsigned count = 0; count < INTERNAL_REQUESTS_AT_ONCE_MAX && internal_requests_are_due(all); count++) {
        struct internal_request *e = TAILQ_FIRST(&all->by_state[INTERNAL_REQUEST_DUE]);

        if (e->rpc == NULL)
            begin_try(e);
        else
            end_try(e);
    }
}

void internal_requests_tick(struct internal_requests *all)
{
    while (internal_requests_need_tick(all))
        set_state(TAILQ_FIRST(&all->by_state[INTERNAL_REQUEST_PAUSED]), INTERNAL_REQUEST_DUE);
}

void internal_requests_stop(struct internal_requests *all)
{
    static const struct internal_request_outcome stopped = {.status = GRPC_UNAVAILABLE,
                                                            .error = "etcdserver: server stopped"};

    for (unsigned state = 0; state < INTERNAL_REQUEST_IDLE; state++)
        while (!TAILQ_EMPTY(&all->by_state[state]))
            end_with(TAILQ_FIRST(&all->by_state[state]), &stopped);
}

#include "etcd/rpc/forward_http.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/message/grpc_frame.h"
#include "etcd/rpc/forward.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_memory.h"
#include "etcd/rpc/rpc_waits.h"
#include "etcd/rpc/transport.h"
#include "front/body.h"

/* ---- at the leader ---- */

/* This struct outlives a cancelled RPC, because a worker may still be serving the request. */
struct served {
    struct http_injection injection;
    struct user user;
    struct rpc *rpc; /* NULL once it has ended */
};

static void leave_request(struct rpc *r)
{
    struct served *s = r->kept;

    s->rpc = NULL;
}

static void take_response(void *served)
{
    struct served *s = served;

    if (s->rpc != NULL) {
        if (s->injection.is_misdirected && s->rpc->caller.member != 0)
            rpc_fail(s->rpc, GRPC_NOT_LEADER, "not leader");
        s->rpc->response = bytes_move(&s->injection.response);
        rpc_resume(s->rpc);
    }
    bytes_clear(&s->injection.response);
    free(s);
}

static void serve(struct rpc *r)
{
    static const struct rpc_hooks hooks = {.end = leave_request};
    struct served *s = xmalloc(sizeof *s);

    *s = (struct served){.user = r->caller.user, .rpc = r};
    s->injection = (struct http_injection){
        .user = &s->user, .response.limit = FORWARD_HTTP_RESPONSE_MAX_BYTES, .ended = take_response, .owner = s};
    rpc_keep(r, &hooks, s);
    rpc_suspend(r);
    http_inject(r->api->http, &r->api->forwarding.listener, r->caller.ip, &r->request_bytes, &s->injection);
}

/* ---- at both ---- */

/* The wait for an election is no longer than without forwarding. Otherwise raftctl would give up
 * first, and report an unknown outcome. */
static void send_to_leader(struct rpc *r, uint64_t leader)
{
    const struct http_request *request = r->caller.connection;
    const struct forwarding *forwarding = request->forwarding;
    const bool is_overdue = r->api->loop->now_ms >= r->execution.began_us / 1000 + SERVICE_DEADLINE_MS;

    if (leader == 0 && is_overdue) {
        rpc_fail(r, GRPC_UNAVAILABLE, "no leader");
        return;
    }
    r->forwarding.is_large_change = forwarding->is_large_change;
    forward_request(r, leader);
}

static void handle(struct rpc *r)
{
    struct service_stamp stamp;

    service_stamp(r->api->node, &stamp);
    r->header.member_id = (int64_t)stamp.id;
    r->execution.writes = true;
    r->forwarding.skips_barrier = true;
    if (stamp.leader_id == stamp.id)
        serve(r);
    else if (r->caller.member == 0)
        send_to_leader(r, stamp.leader_id);
    else
        rpc_fail(r, GRPC_NOT_LEADER, "not leader");
}

/* The HTTP API checks the user. */
const struct rpc_method forward_http_method = {.grpc_path = "/raftd.Peer/Http",
                                               .handle = handle,
                                               .needs_no_token = true,
                                               .request_max = FORWARD_HTTP_BODY_MAX_BYTES + 2 * HTTP_HEAD_MAX_BYTES};

/* ---- at the follower ---- */

/* Once the leader has injected a request, it reports errors in the HTTP response. The RPC then
 * fails only if that response is dropped, with GRPC_INTERNAL. */
static enum forwarding_outcome outcome_of(const struct rpc *r)
{
    if (r->forwarding.is_unanswered)
        return FORWARDING_UNKNOWN;
    if (r->status == GRPC_OK)
        return FORWARDING_RESPONDED;
    if (r->status == GRPC_INVALID)
        return FORWARDING_BAD_BODY;
    if (r->status == GRPC_EXHAUSTED)
        return FORWARDING_NO_MEMORY;
    if (r->status == GRPC_UNAVAILABLE)
        return FORWARDING_NO_LEADER;
    return FORWARDING_UNKNOWN;
}

/* The RPC must claim memory before the body can be received. The size of a chunked body is unknown,
 * so its claim grows in steps. */
static void take_body(const struct http_request *request, struct rpc *r)
{
    const struct http_head *head = &request->head.fields;

    if (http_body_exceeds(request, FORWARD_HTTP_BODY_MAX_BYTES)) {
        rpc_fail(r, GRPC_INVALID, "invalid body");
        return;
    }
    if (http_body_is_pending(request)) {
        const uint64_t expected = head->is_chunked ? 4 * request->body.received.size : head->content_length;

        r->input.announced = MIN(expected, FORWARD_HTTP_BODY_MAX_BYTES);
        return;
    }
    if (!request->body.is_whole) {
        rpc_fail(r, GRPC_INVALID, "invalid body");
        return;
    }
    grpc_frame_begin(&r->input.frames, 0);
    http_request_encode(request, &r->input.frames);
    grpc_frame_end(&r->input.frames, 0);
    r->input.has_ended = true;
}

static void request_input(struct rpc *r)
{
    if (rpc_awaits_input(r))
        http_body_request(r->caller.connection);
}

static void wake(struct rpc *r)
{
    http_request_wake(r->caller.connection);
}

static void close_rpc(struct http_request *request)
{
    const struct forwarding *forwarding = request->forwarding;

    rpc_close(forwarding->rpc);
}

static bool advance(struct http_request *request)
{
    const struct forwarding *forwarding = request->forwarding;
    struct rpc *r = forwarding->rpc;

    if (rpc_awaits_input(r) && http_body_gather(request, r->input.announced)) {
        take_body(request, r);
        rpc_advance(r);
    }
    rpc_record_received(r, http_request_received_bytes(request));
    if (!rpc_has_ended(r))
        return false;
    forwarding->respond(request, outcome_of(r), bytes_view(&r->response));
    rpc_close(r);
    request->forwarding = NULL;
    return true;
}

void forward_http_begin(void *etcd, struct http_request *request, struct forwarding *forwarding)
{
    static const struct rpc_transport transport = {.wake = wake, .request_input = request_input};
    static const struct http_deferral for_rpc = {.advance = advance, .abandon = close_rpc};
    struct rpc *r = rpc_new(etcd, &transport, request);

    forwarding->rpc = r;
    request->forwarding = forwarding;
    rpc_set_client(r, http_request_address(request), http_request_ip(request));
    rpc_set_method(r, &forward_http_method, request->head.path);
    r->caller.user = *forwarding->user;
    r->execution.is_admitted = rpc_may_keep_input(r);
    take_body(request, r);
    stopwatch_switch_from_last(&request->stopwatch, TIME_FORWARDING);
    http_request_defer(request, &for_rpc);
    rpc_advance(r);
}

/* The course of a call: its messages, waits, errors and output. */
#include "etcd/rpc.h"
#include "wire/txn_output.h"

#include <endian.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "etcd/message_json.h"
#include "etcd/methods.h"

#define STALLED_MAX (256u << 10) /* bytes of a call that may wait for a client without end */

/* ---- beginning and end ---- */

static void call_ended(struct loop *l, struct call *call);

struct rpcs *rpcs_new(void)
{
    struct rpcs *all = xcalloc(1, sizeof *all);

    all->last_id = clock_random(); /* answers to the last process of this member may still come */
    return all;
}

struct rpc *rpc_new(struct loop *l, struct client *c)
{
    struct rpc *r = xcalloc(1, sizeof *r);

    r->loop = l;
    r->client = c;
    r->call = call_new(r, call_ended, &r->report);
    r->result = l->self->result;
    r->began_us = clock_now_us();
    r->input_ms = r->progress_ms = l->now;
    r->input.limit = 2 * rpc_request_max(l->http);
    r->request.limit = r->steps.limit = r->answer.limit = r->framed.limit = SIZE_MAX / 2;
    r->report.limit = TXN_OUTPUT_MAX;
    LIST_INSERT_HEAD(c != NULL ? &c->rpcs : &l->served, r, link);
    atomic_fetch_add(&l->http->in_flight, 1);
    return r;
}

void rpc_route(struct rpc *r, struct view path)
{
    char text[sizeof r->error];

    r->method = r->json ? method_of_gateway_path(path) : method_of_grpc_path(path);
    if (r->method != NULL)
        return;
    method_explain_missing(path, text, sizeof text);
    rpc_fail(r, GRPC_UNIMPLEMENTED, text);
}

static void stop(struct rpc *r)
{
    if (r->state == RPC_CALLING)
        call_abandon(r->loop, r->call);
    if (r->state == RPC_FORWARDED)
        LIST_REMOVE(r, same_id);
    r->state = RPC_ENDED;
    if (r->hooks != NULL)
        r->hooks->end(r);
    r->hooks = NULL;
    r->kept = NULL;
    bytes_clear(&r->input);
}

/* If a worker has the call, it is closed again when that has finished. */
void rpc_close(struct rpc *r)
{
    struct bytes *buffers[] = {&r->request, &r->steps, &r->report, &r->answer, &r->framed, &r->output};

    if (!atomic_exchange(&r->closed, true))
        LIST_REMOVE(r, link);
    if (r->state == RPC_WORKING)
        return;
    stop(r);
    for (size_t i = 0; i < sizeof buffers / sizeof buffers[0]; i++)
        bytes_clear(buffers[i]);
    call_free(r->call);
    atomic_fetch_sub(&r->loop->rpcs->held, r->held);
    atomic_fetch_sub(&r->loop->http->in_flight, 1);
    loop_free_later(r->loop, &r->watched);
}

void rpcs_close(struct rpc_list *list)
{
    while (!LIST_EMPTY(list))
        rpc_close(LIST_FIRST(list));
}

/* ---- errors ---- */

bool rpc_fail(struct rpc *r, enum grpc_status status, const char *text)
{
    if (r->status == GRPC_OK) {
        r->status = status;
        snprintf(r->error, sizeof r->error, "etcdserver: %.240s", text);
    }
    return false;
}

/* Clients compare the whole text. They repeat reads after GRPC_UNAVAILABLE, but no writes. */
bool rpc_succeeded(struct rpc *r)
{
    static const struct {
        enum grpc_status status;
        const char *text;
    } errors[SERVICE_FAILED + 1] = {
        [SERVICE_NO_LEADER] = {GRPC_UNAVAILABLE, "no leader"},
        [SERVICE_NO_QUORUM] = {GRPC_UNAVAILABLE, "no leader"},
        [SERVICE_LOST] = {GRPC_UNAVAILABLE, "leader changed"},
        [SERVICE_UNKNOWN] = {GRPC_UNAVAILABLE, "request timed out"},
        [SERVICE_BUSY] = {GRPC_EXHAUSTED, "too many requests"},
        [SERVICE_NO_SPACE] = {GRPC_EXHAUSTED, "mvcc: database space exceeded"},
        [SERVICE_STOPPING] = {GRPC_UNAVAILABLE, "server stopped"},
        [SERVICE_QUARANTINED] = {GRPC_DATA_LOSS, "corrupt cluster"},
        [SERVICE_OLD_FORMAT] = {GRPC_UNAVAILABLE, "raftd serves this API a minute after all members are upgraded"},
    };
    enum service_code code = r->result->code;

    if (code == SERVICE_OK || code == SERVICE_NOT_FOUND || code == SERVICE_CONDITION_FAILED)
        return true;
    if (r->from != 0 && (code == SERVICE_NOT_LEADER || code == SERVICE_STOPPING))
        rpc_fail(r, GRPC_RETRY, "not leader");
    else if (code == SERVICE_NOT_LEADER)
        forward_request(r);
    else if (errors[code].text != NULL)
        rpc_fail(r, errors[code].status, errors[code].text);
    else
        rpc_fail(r, GRPC_INTERNAL, r->result->text);
    return false;
}

int rpc_http_status(const struct rpc *r)
{
    static const int of_grpc[] = {200, 500, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401};

    return (size_t)r->status < sizeof of_grpc / sizeof of_grpc[0] ? of_grpc[r->status] : 500;
}

bool rpc_decode(struct rpc *r, const struct pb_field *fields, struct view in, void *message)
{
    return pb_decode(fields, in, message) || rpc_fail(r, GRPC_INTERNAL, "the request is not valid protobuf");
}

bool rpc_has_room(struct rpc *r, size_t bytes)
{
    return r->loop->rpcs->held < (bytes > SMALL_MAX ? RPC_HELD_LARGE : RPC_HELD_MAX) ||
           rpc_fail(r, GRPC_EXHAUSTED, "too many requests");
}

void rpc_authorise(struct rpc *r, struct view credentials)
{
    r->has_token = credentials.size > 0;
    (void)users_find(credentials, &r->user);
}

void rpc_log_refusal(const struct rpc *r)
{
    log_info("request refused: user=%s address=%s path=%s", r->user.name[0] != '\0' ? r->user.name : "-",
             r->client != NULL ? r->client->address : "-", r->method->grpc_path);
}

bool rpc_may(struct rpc *r, enum right right, struct view key, struct view range_end)
{
    if (range_end.size > 0 ? users_may_range(&r->user, right, key, range_end) : users_may(&r->user, right, key))
        return true;
    rpc_log_refusal(r);
    if (users_may(&r->user, RIGHT_STATUS, key))
        return rpc_fail(r, GRPC_DENIED, "permission denied");
    return r->has_token ? rpc_fail(r, GRPC_UNAUTHENTICATED, "invalid auth token")
                        : rpc_fail(r, GRPC_INVALID, "user name is empty");
}

/* ---- waits ---- */

static void call_ended(struct loop *l, struct call *call)
{
    struct rpc *r = call->owner;
    struct service_stamp *stamp = &r->result->stamp;
    rpc_step *then = r->then;

    r->index = stamp->index;
    if (stamp->old_format) /* as of the call's beginning */
        service_stamp(l->http->node, stamp);
    if (stamp->old_format && !r->writes)
        r->result->code = SERVICE_OLD_FORMAT;
    r->header = (struct etcd_header){(int64_t)stamp->cluster, r->from != 0 ? r->from : (int64_t)stamp->id,
                                     (int64_t)r->result->store_revision, (int64_t)stamp->term};
    r->state = RPC_IDLE;
    r->then = NULL;
    then(r);
    rpc_advance(r);
}

static void await_call(struct rpc *r, rpc_step *then)
{
    r->state = RPC_CALLING;
    r->then = then;
    call_begin(r->loop, r->call, &r->loop->calling);
}

void rpc_get(struct rpc *r, struct view key, enum service_consistency c, rpc_step *then)
{
    r->loop->has_read = true;
    service_call_get(r->call->service, key, c);
    await_call(r, then);
}

void rpc_barrier(struct rpc *r, enum service_consistency c, rpc_step *then)
{
    service_call_barrier(r->call->service, c);
    await_call(r, then);
}

void rpc_write(struct rpc *r, const struct service_write *w, rpc_step *then)
{
    r->writes = w->op != SERVICE_RENEW;
    service_call_write(r->call->service, w);
    await_call(r, then);
}

void rpc_write_steps(struct rpc *r, rpc_step *then)
{
    rpc_write(r, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&r->steps)}, then);
}

static bool read_succeeded(struct rpc *r)
{
    r->header.revision = (int64_t)r->result->store_revision;
    if (r->result->code == SERVICE_OK && r->result->applied.output_too_long)
        return rpc_fail(r, GRPC_EXHAUSTED,
                        "raftd reads at most 256 MiB at once: read the range in parts, with a limit");
    return rpc_succeeded(r) && rpc_has_room(r, r->report.size);
}

bool rpc_read_steps(struct rpc *r)
{
    bytes_reset(&r->report);
    service_read_steps(r->loop->http->node, r->index, bytes_view(&r->steps), &r->report, r->result);
    return read_succeeded(r);
}

bool rpc_read_leased(struct rpc *r, uint64_t lease)
{
    bytes_reset(&r->report);
    service_read_leased(r->loop->http->node, r->index, lease, &r->report, r->result);
    return read_succeeded(r);
}

bool rpc_read_hash(struct rpc *r, uint64_t *hash)
{
    bytes_reset(&r->report);
    service_read_hash(r->loop->http->node, r->index, hash, r->result);
    return read_succeeded(r);
}

/* ---- other things that handlers need ---- */

void rpc_keep(struct rpc *r, const struct rpc_hooks *hooks, void *state)
{
    CHECK(r->hooks == NULL);
    r->hooks = hooks;
    r->kept = state;
}

bool rpc_memory_is_spent(const struct rpc *r)
{
    return r->loop->rpcs->held >= RPC_HELD_MAX;
}

bool rpc_may_send(const struct rpc *r)
{
    return r->framed.size < RPC_UNSENT_MAX_BYTES && !rpc_memory_is_spent(r);
}

bool rpc_reads_are_cold(const struct rpc *r)
{
    return r->loop->now < r->loop->cold_until;
}

bool rpc_has_old_format(const struct rpc *r)
{
    return r->result->stamp.old_format;
}

uint64_t rpc_unique_number(struct rpc *r)
{
    return ++r->loop->rpcs->last_id;
}

void rpc_start_detached(const struct rpc *cause, const char *grpc_path, struct view request)
{
    struct rpc *r = rpc_new(cause->loop, NULL);

    r->user = cause->user;
    r->has_token = cause->has_token;
    rpc_route(r, view_of_text(grpc_path));
    rpc_submit(r, request);
}

/* ---- messages ---- */

static void frame(struct bytes *out, struct view message)
{
    uint32_t size = htobe32((uint32_t)message.size);

    bytes_append_char(out, 0);
    bytes_append(out, &size, sizeof size);
    bytes_append(out, message.data, message.size);
}

void rpc_submit(struct rpc *r, struct view message)
{
    frame(&r->input, message);
    r->input_ended = true;
    rpc_advance(r);
}

void rpc_answer(struct rpc *r, const void *response)
{
    pb_nest(&r->answer, etcd_empty, &r->header);
    if (response != NULL)
        pb_encode(&r->answer, r->method->response, response);
}

void rpc_send(struct rpc *r)
{
    if (r->client == NULL || r->answer.size == 0 || r->status != GRPC_OK)
        return;
    if (r->json) {
        bytes_append_text(&r->framed, r->method->shape >= RPC_SERVER_STREAM ? "{\"result\":" : "");
        message_to_json(r->method->response, bytes_view(&r->answer), &r->framed);
        bytes_append_text(&r->framed, r->method->shape >= RPC_SERVER_STREAM ? "}\n" : "\n");
    } else {
        frame(&r->framed, bytes_view(&r->answer));
    }
    bytes_clear(&r->answer);
}

/* Moves the next message to r->request. False: there is none yet, or the call has failed. */
static bool take_request(struct rpc *r)
{
    uint32_t size = 0;

    if (r->input.size - r->taken < RPC_FRAME)
        return false;
    memcpy(&size, r->input.data + r->taken + 1, sizeof size);
    size = be32toh(size);
    if (r->input.data[r->taken] != 0)
        return rpc_fail(r, GRPC_UNIMPLEMENTED, "raftd takes no compressed messages");
    if (size > rpc_request_max(r->loop->http))
        return rpc_fail(r, GRPC_INVALID, "request is too large");
    if (r->input.size - r->taken - RPC_FRAME < size)
        return false;
    bytes_reset(&r->request);
    bytes_append(&r->request, r->input.data + r->taken + RPC_FRAME, size);
    r->taken += RPC_FRAME + size;
    if (2 * r->taken >= r->input.size) { /* not each time: thousands of messages may wait */
        bytes_consume(&r->input, r->taken);
        r->taken = 0;
    }
    return true;
}

bool rpc_admit(struct rpc *r)
{
    if (!r->admitted && r->client != NULL && atomic_load(&r->loop->http->stage) == HTTP_STOPPING)
        rpc_fail(r, GRPC_UNAVAILABLE, "server stopped");
    if (!r->admitted && r->needs_leader && !service_follows(r->loop->http->node))
        rpc_fail(r, GRPC_UNAVAILABLE, "no leader");
    r->admitted = true;
    return r->status == GRPC_OK && (r->method->is_open || rpc_may(r, RIGHT_STATUS, NO_KEY, NO_KEY)) &&
           rpc_has_room(r, r->input.size);
}

static void begin(struct rpc *r)
{
    r->begun = true;
    r->began_us = clock_now_us();
    r->input_ms = r->loop->now;
    r->tries = 0;
    if (rpc_decode(r, r->method->request, bytes_view(&r->request), &r->q))
        r->method->handle(r);
}

static bool goes_on(const struct rpc *r)
{
    return r->hooks != NULL && r->hooks->goes_on != NULL && r->hooks->goes_on(r);
}

/* Returns whether the call, which is idle, has done something. */
static bool step(struct rpc *r)
{
    bool has_room = r->framed.size < SMALL_MAX;

    rpc_send(r);
    if (r->then != NULL) {
        if (has_room)
            rpc_offload(r, r->then);
    } else if (r->begun && r->method->shape != RPC_BOTH_WAYS) {
        stop(r);
    } else if (has_room && take_request(r)) {
        begin(r);
        return true;
    } else if (r->input.overflow) {
        rpc_fail(r, GRPC_EXHAUSTED, "too many requests");
    } else if (has_room && r->input_ended && !goes_on(r)) {
        if (r->input.size > 0 || r->method->shape != RPC_BOTH_WAYS)
            rpc_fail(r, GRPC_INTERNAL, "the request is incomplete");
        stop(r);
    }
    return false;
}

void rpc_count_bytes(struct rpc *r)
{
    size_t before = r->held;

    r->held = sizeof *r + r->input.capacity + r->request.size + r->report.size + r->framed.size + r->output.size;
    atomic_fetch_add(&r->loop->rpcs->held, r->held - before);
}

/* Whether more of a request is due, or waits for its turn. */
static bool is_receiving(const struct rpc *r)
{
    return r->method != NULL && r->method->shape == RPC_BOTH_WAYS ? r->input.size > 0 : !r->begun;
}

void rpc_advance(struct rpc *r)
{
    if (!r->admitted || is_receiving(r))
        (void)rpc_admit(r);
    while (r->state == RPC_IDLE && r->status == GRPC_OK && step(r))
        ;
    if (r->state == RPC_WORKING)
        return;
    if (r->status != GRPC_OK || r->state == RPC_ENDED)
        stop(r);
    rpc_count_bytes(r);
    if (r->client == NULL && r->state == RPC_ENDED) {
        forward_answer(r);
    } else if (r->client != NULL && (r->state == RPC_ENDED || r->framed.size > 0)) {
        if (!r->json)
            grpc_wake(r);
        client_wake(r->loop, r->client);
    }
}

struct view rpc_output(struct rpc *r)
{
    r->progress_ms = r->loop->now;
    if (r->sent == r->output.size && r->state != RPC_WORKING) {
        bytes_clear(&r->output);
        r->output = bytes_move(&r->framed);
        r->sent = 0;
        if (r->hooks != NULL && r->hooks->drained != NULL)
            r->hooks->drained(r);
        if (r->state == RPC_IDLE)
            rpc_advance(r);
    }
    return r->output.size > 0 ? view_of(r->output.data + r->sent, r->output.size - r->sent) : view_of("", 0);
}

/* ---- time ---- */

bool rpcs_tick(struct loop *l, const struct rpc_list *list)
{
    const struct http_limits *limits = &l->http->limits;
    bool stalled = false;

    for (struct rpc *r = LIST_FIRST(list), *next = NULL; r != NULL; r = next) {
        next = LIST_NEXT(r, link);
        if (r->state == RPC_WORKING)
            continue;
        if (r->framed.size + r->output.size - r->sent < STALLED_MAX)
            r->progress_ms = l->now;
        stalled = stalled || l->now >= r->progress_ms + limits->watch_stall_ms;
        r->input_ms = is_receiving(r) ? r->input_ms : l->now;
        stalled = stalled || l->now >= r->input_ms + limits->body_ms + r->input.size / 64;
        if (r->method == NULL || r->state == RPC_ENDED)
            continue;
        if (r->method->shape == RPC_BOTH_WAYS && r->client != NULL && atomic_load(&l->http->stage) != HTTP_SERVING)
            rpc_fail(r, GRPC_UNAVAILABLE, "server stopped");
        else if (r->needs_leader && !r->writes && l->now >= l->followed_at + limits->leaderless_ms)
            rpc_fail(r, GRPC_UNAVAILABLE, "no leader");
        else
            forward_tick(r);
        if (r->hooks != NULL && r->hooks->tick != NULL)
            r->hooks->tick(r);
        if (r->begun || r->status != GRPC_OK)
            rpc_advance(r);
    }
    return !stalled;
}

/* The course of an rpc: its requests in turn, its output, and its end. The files that make it
 * wait are above this one, which knows them only as a struct rpc_wait. */
#include "etcd/rpc/rpc.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "etcd/limits.h"
#include "etcd/message/grpc_frame.h"
#include "etcd/message/message_json.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_memory.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_private.h"
#include "etcd/rpc/rpc_rate_limits.h"
#include "etcd/rpc/rpc_stats.h"
#include "etcd/rpc/transport.h"
#include "wire/protobuf.h"

static bool is_counted(const struct rpc *r)
{
    return rpc_has_client(r) && r->method != NULL;
}

static uint64_t now_ms(const struct rpc *r)
{
    return r->api->loop->now_ms;
}

static enum http_stage server_stage(const struct rpc *r)
{
    return atomic_load(&r->api->http->stage);
}

bool rpc_takes_many_requests(const struct rpc *r)
{
    return r->method != NULL && r->method->shape == RPC_BOTH_WAYS;
}

bool rpc_is_cut_off(const struct rpc *r)
{
    const uint64_t since_ms = r->etcd->leaderless_since_ms;

    return since_ms != 0 && now_ms(r) >= since_ms + r->api->http->limits.leaderless_ms;
}

/* ---- a new rpc; rpc_begin.c goes on with it ---- */

size_t rpc_request_max(const struct etcd *e)
{
    const struct api_options *options = &e->api->options;
    const size_t txn_max = MIN((size_t)options->max_txn_ops * ETCD_REQUEST_BYTES_AN_ITEM, OPTIONS_VALUE_SIZE_MAX);
    const size_t max = MAX((size_t)options->max_value_size, txn_max);

    if (max > ETCD_REQUEST_BYTES)
        return max + ETCD_REQUEST_MARGIN_BYTES;
    return ETCD_REQUEST_BYTES + ETCD_REQUEST_KEYS_BYTES;
}

static size_t request_max(const struct rpc *r)
{
    if (r->method != NULL && r->method->request_max != 0)
        return r->method->request_max;
    return rpc_request_max(r->etcd);
}

/* Flow control lets one request and a window wait. Before them take_request leaves as many bytes
 * that it has taken. */
static size_t input_max(const struct etcd *e)
{
    return 2 * (FRAME_BYTES + rpc_request_max(e) + HTTP2_WINDOW_BYTES);
}

struct rpc *rpc_new(struct etcd *e, const struct rpc_transport *transport, void *connection)
{
    struct rpc *r = xcalloc(1, sizeof *r);

    r->api = e->api;
    r->etcd = e;
    r->caller = (struct rpc_caller){.transport = transport, .connection = connection, .address = "-"};
    r->result = &r->api->scratch->result;
    bytes_init(&r->request_bytes, BYTES_NO_LIMIT);
    bytes_init(&r->txn_steps, BYTES_NO_LIMIT);
    bytes_init(&r->lease_check.owner, BYTES_NO_LIMIT);
    bytes_init(&r->lease_check.others, BYTES_NO_LIMIT);
    bytes_init(&r->fetched, TXN_OUTPUT_MAX);
    bytes_init(&r->response, BYTES_NO_LIMIT);
    r->execution.began_us = clock_now_us();
    stopwatch_start(&r->stats.stopwatch, TIME_RECEIVING, r->execution.began_us);
    bytes_init(&r->stats.unknown_path, BYTES_NO_LIMIT);
    request_notes_init(&r->stats.notes);
    bytes_init(&r->input.frames, input_max(e));
    r->input.since_ms = now_ms(r);
    bytes_init(&r->output.queued, BYTES_NO_LIMIT);
    r->output.progress_ms = now_ms(r);
    if (!rpc_has_client(r))
        LIST_INSERT_HEAD(&e->clientless, r, execution.link);
    atomic_fetch_add(&r->api->http->in_flight, 1);
    return r;
}

void rpc_keep(struct rpc *r, const struct rpc_hooks *hooks, void *state)
{
    CHECK(r->hooks == NULL);
    CHECK(hooks->end != NULL);
    r->hooks = hooks;
    r->kept = state;
}

uint64_t rpc_unique_number(struct rpc *r)
{
    CHECK(!rpc_is_offloaded(r));
    return ++r->etcd->last_number;
}

/* ---- the end ---- */

void rpc_switch_time(struct rpc *r, enum time_use use)
{
    stopwatch_switch(&r->stats.stopwatch, use, clock_now_us());
}

static void note_end(struct rpc *r)
{
    rpc_switch_time(r, TIME_SENDING);
    rpc_stats_record_status(r);
}

/* Gives up all that the rpc waits for or keeps, except for its output. */
static void end(struct rpc *r)
{
    const struct rpc_hooks *hooks = r->hooks;

    CHECK(!rpc_is_offloaded(r));
    if (r->execution.state == RPC_WAITING && r->execution.wait->cancel != NULL)
        r->execution.wait->cancel(r);
    if (!rpc_has_ended(r))
        note_end(r);
    r->execution.state = RPC_ENDED;
    if (hooks != NULL)
        hooks->end(r);
    r->hooks = NULL;
    r->kept = NULL;
    bytes_clear(&r->input.frames);
    r->input.taken = 0;
}

static void keep_address(struct rpc *r)
{
    snprintf(r->stats.address, sizeof r->stats.address, "%s", r->caller.address);
    r->caller.address = r->stats.address;
}

/* If a callback is offloaded, offload.c closes the rpc once more when that has returned. */
void rpc_close(struct rpc *r)
{
    const bool was_closed = atomic_exchange(&r->execution.is_closed, true);

    if (!was_closed && !rpc_has_client(r))
        LIST_REMOVE(r, execution.link);
    if (rpc_is_offloaded(r)) {
        if (!was_closed)
            keep_address(r);
        return;
    }
    end(r);
    rpc_stats_record_end(r);
    bytes_clear(&r->stats.unknown_path);
    request_notes_clear(&r->stats.notes);
    bytes_clear(&r->request_bytes);
    bytes_clear(&r->txn_steps);
    bytes_clear(&r->lease_check.owner);
    bytes_clear(&r->lease_check.others);
    bytes_clear(&r->fetched);
    bytes_clear(&r->response);
    bytes_clear(&r->output.queued);
    bytes_clear(&r->output.sending);
    json_writer_free(r->parts.writer);
    call_free(r->execution.call);
    memory_release(&r->api->http->memory, &r->execution.claim);
    atomic_fetch_sub(&r->etcd->held_bytes, r->execution.held_bytes);
    atomic_fetch_sub(&r->api->http->in_flight, 1);
    loop_free_later(r->api->loop, &r->garbage, r);
}

/* ---- input ---- */

void rpc_record_received(struct rpc *r, uint64_t bytes)
{
    if (bytes > r->input.received)
        r->input.progress_ms = now_ms(r);
    r->input.received = bytes;
}

void rpc_add_input(struct rpc *r, struct view frames)
{
    if (rpc_has_ended(r) || (r->execution.has_request && !rpc_takes_many_requests(r)))
        return;
    bytes_append(&r->input.frames, frames.data, frames.size);
    rpc_record_received(r, r->input.received + frames.size);
}

/* Such a request is there at once, so none of its time is for receiving. */
void rpc_add_request(struct rpc *r, struct view request)
{
    stopwatch_switch_from_last(&r->stats.stopwatch, TIME_STORE);
    grpc_frame_append(&r->input.frames, request);
}

/* Whether a request has come in part, is due, or waits for its turn. */
static bool is_receiving(const struct rpc *r)
{
    if (rpc_takes_many_requests(r))
        return r->input.frames.size > 0;
    return !r->execution.has_request;
}

/* Whether a request has come whole, and waits for its turn. */
static bool has_backlog(const struct rpc *r)
{
    const struct rpc_input *input = &r->input;
    const size_t left = input->frames.size - input->taken;
    size_t size;

    if (left < FRAME_BYTES)
        return false;
    size = grpc_frame_size(input->frames.data + input->taken);
    /* One that is too large will be refused, so the rest of it is not asked for. */
    return size > request_max(r) || left >= FRAME_BYTES + size;
}

/* Moves the next request to r->request_bytes. False: none has come whole, or the rpc has failed. */
static bool take_request(struct rpc *r)
{
    struct rpc_input *input = &r->input;
    const size_t left = input->frames.size - input->taken;
    const uint8_t *frame;
    size_t size;

    if (left < FRAME_BYTES)
        return false;
    frame = input->frames.data + input->taken;
    size = grpc_frame_size(frame);
    if (grpc_frame_is_compressed(frame)) {
        rpc_fail(r, GRPC_UNIMPLEMENTED, "raftd does not support compressed messages");
        return false;
    }
    if (size > request_max(r)) {
        rpc_fail(r, GRPC_INVALID, "request is too large");
        return false;
    }
    if (left < FRAME_BYTES + size)
        return false;
    /* The only request takes over the buffer, unless that has more than the request. */
    if (!rpc_takes_many_requests(r) && input->frames.size == FRAME_BYTES + size) {
        bytes_clear(&r->request_bytes);
        r->request_bytes = bytes_move(&input->frames);
        bytes_consume(&r->request_bytes, FRAME_BYTES);
        return true;
    }
    bytes_reset(&r->request_bytes);
    bytes_append(&r->request_bytes, frame + FRAME_BYTES, size);
    input->taken += FRAME_BYTES + size;
    input->is_marked = input->marked >= FRAME_BYTES + size;
    input->marked = input->is_marked ? input->marked - (FRAME_BYTES + size) : 0;
    /* Thousands of requests may wait, so the rest is not moved to the front each time. */
    if (input->taken >= input->frames.size - input->taken) {
        bytes_consume(&input->frames, input->taken);
        input->taken = 0;
    }
    return true;
}

void rpc_mark_input(struct rpc *r)
{
    r->input.marked = r->input.frames.size - r->input.taken;
}

bool rpc_request_is_marked(const struct rpc *r)
{
    return r->input.is_marked;
}

/* ---- output ---- */

bool rpc_has_output(const struct rpc *r)
{
    if (r->output.sent < r->output.sending.size)
        return true;
    return !rpc_is_offloaded(r) && r->output.queued.size > 0;
}

/* All of `sending` is sent, so the queued responses take its place, and there is room for more. */
static void refill_output(struct rpc *r)
{
    bytes_clear(&r->output.sending);
    r->output.sending = bytes_move(&r->output.queued);
    r->output.sent = 0;
    if (r->hooks != NULL && r->hooks->drained != NULL)
        r->hooks->drained(r);
    if (r->execution.state == RPC_IDLE)
        rpc_advance(r);
}

struct view rpc_peek_output(struct rpc *r)
{
    struct rpc_output *output = &r->output;

    output->progress_ms = now_ms(r);
    if (output->sent == output->sending.size && !rpc_is_offloaded(r))
        refill_output(r);
    if (output->sending.size == 0)
        return view_of_text("");
    return view_of(output->sending.data + output->sent, output->sending.size - output->sent);
}

void rpc_consume_output(struct rpc *r, size_t size)
{
    CHECK(size <= r->output.sending.size - r->output.sent);
    r->output.sent += size;
    r->stats.bytes_out += size;
}

/* ---- the wait for memory ---- */

static void release_claim(struct rpc *r)
{
    memory_release(&r->api->http->memory, &r->execution.claim);
}

static const struct rpc_wait for_memory = {.cancel = release_claim};

static void end_wait_for_memory(void *rpc, enum memory_verdict verdict)
{
    struct rpc *r = rpc;

    rpc_end_wait(r, &for_memory);
    rpc_switch_time(r, TIME_RECEIVING);
    r->input.progress_ms = clock_now_ms();
    if (verdict == MEMORY_REFUSED)
        rpc_fail(r, GRPC_EXHAUSTED, "too many requests");
    else if (r->execution.with_memory != NULL)
        r->execution.with_memory(r);
    rpc_advance(r);
}

void rpc_await_memory(struct rpc *r, uint64_t bytes, rpc_callback *next)
{
    const uint64_t until_ms = clock_now_ms() + (rpc_has_client(r) ? MEMORY_WAIT_MS : FORWARD_MEMORY_WAIT_MS);

    rpc_begin_wait(r, &for_memory);
    rpc_switch_time(r, TIME_QUEUE);
    r->execution.with_memory = next;
    memory_await(&r->api->http->memory, &r->execution.claim,
                 (struct memory_wait){.bytes = bytes, .until_ms = until_ms, .ended = end_wait_for_memory, .owner = r});
}

/* 0: it is not known yet, or will be refused. A stream of gRPC has only its flow control. */
static size_t size_of_request(const struct rpc *r)
{
    size_t size;

    if (r->input.announced > 0)
        return r->input.announced;
    if (rpc_takes_many_requests(r) || r->input.frames.size < FRAME_BYTES)
        return 0;
    size = grpc_frame_size(r->input.frames.data);
    return size <= request_max(r) ? size : 0;
}

/* False: the rpc waits. */
static bool claim_request(struct rpc *r)
{
    const size_t size = size_of_request(r);

    if (size <= MEMORY_SMALL_BYTES || rpc_is_internal(r))
        return true;
    if (memory_try(&r->api->http->memory, &r->execution.claim, MEMORY_REQUEST_COPIES * size))
        return true;
    rpc_await_memory(r, MEMORY_REQUEST_COPIES * size, NULL);
    return false;
}

/* ---- from one request to the next ---- */

/* A token that was admitted before authentication was enabled lacks the name of its user, which
 * determines the ownership of leases. */
static void resolve_token(struct rpc *r)
{
    struct user *user = &r->caller.user;

    if (user->has_token && (user->name[0] == '\0' || user->is_certified))
        (void)users_record_use(r->api->users, user);
}

static void rpc_handle(struct rpc *r)
{
    CHECK(loop_is_this_thread(r->api->loop));
    CHECK(r->execution.state == RPC_IDLE);
    bytes_reset(&r->txn_steps);
    r->execution.users_version = users_version(r->api->users);
    resolve_token(r);
    if (r->stats.exceeded_limit.kind != LIMIT_NONE)
        r->method->handle_beyond_limit(r);
    else
        r->method->handle(r);
}

bool rpc_can_handle_again(const struct rpc *r)
{
    const bool is_stream = rpc_takes_many_requests(r) && rpc_has_client(r);

    return r->stats.is_decoded && r->hooks == NULL && !r->execution.writes && !is_stream;
}

void rpc_handle_again(struct rpc *r)
{
    bytes_reset(&r->fetched);
    bytes_reset(&r->response);
    if (users_record_use(r->api->users, &r->caller.user) || r->method->needs_no_token || rpc_admits_monitor(r))
        rpc_handle(r);
    else
        rpc_refuse_unauthenticated(r);
}

void rpc_rewrite(struct rpc *r, const void *request)
{
    struct bytes encoded = {.limit = BYTES_NO_LIMIT};

    CHECK(!rpc_takes_many_requests(r));
    pb_encode(&encoded, r->method->request, request);
    bytes_clear(&r->request_bytes);
    r->request_bytes = encoded;
    r->is_rewritten = true;
    CHECK(pb_decode(r->method->request, bytes_view(&r->request_bytes), &r->request));
    rpc_handle(r);
}

/* The memory of all rpcs together is limited, so a flood must not hold any of it. */
static void await_refusal(struct rpc *r)
{
    bytes_clear(&r->request_bytes);
    release_claim(r);
    rpc_switch_time(r, TIME_QUEUE);
    rpc_begin_wait(r, &rpc_rate_limits_wait);
}

static void handle_taken(struct rpc *r)
{
    if (!rpc_takes_many_requests(r)) {
        bytes_clear(&r->input.frames);
        r->input.taken = 0;
    }
    r->execution.has_request = true;
    r->execution.began_us = clock_now_us();
    stopwatch_switch(&r->stats.stopwatch, TIME_STORE, r->execution.began_us);
    r->stats.bytes_in += r->request_bytes.size;
    r->input.since_ms = now_ms(r);
    r->forwarding = (struct rpc_forwarding){};
    if (is_counted(r))
        rpc_stats_record_request(r);
    if (r->method->pipeline != NULL && rpc_has_client(r)) {
        r->method->pipeline(r);
        return;
    }
    if (!rpc_takes_many_requests(r) && !rpc_rate_limits_admit(r)) {
        await_refusal(r);
        return;
    }
    if (r->method->request != NULL)
        r->stats.is_decoded = rpc_decode(r, r->method->request, bytes_view(&r->request_bytes), &r->request);
    if (r->status == GRPC_OK)
        rpc_handle(r);
}

static bool handler_goes_on(const struct rpc *r)
{
    return r->hooks != NULL && r->hooks->goes_on != NULL && r->hooks->goes_on(r);
}

static bool handler_is_full(const struct rpc *r)
{
    return r->hooks != NULL && r->hooks->is_full != NULL && r->hooks->is_full(r);
}

static bool waits_for_limit(struct rpc *r)
{
    if (!rpc_takes_many_requests(r) || !has_backlog(r) || r->input.frames.overflow)
        return false;
    return !rpc_rate_limits_admit_next(r);
}

/* The client sends no more, and no whole request is left. */
static void end_with_input(struct rpc *r)
{
    if (r->input.frames.size > 0 || !rpc_takes_many_requests(r))
        rpc_fail(r, GRPC_INTERNAL, "the request is incomplete");
    end(r);
}

/* Sends the response of the last callback, and does the next thing that an idle rpc can. Returns
 * whether that was a request, after which there may be more to do. */
static bool proceed(struct rpc *r)
{
    const bool had_room = rpc_output_has_space(r);

    rpc_send(r);
    if (r->execution.when_sent != NULL) {
        if (had_room)
            r->execution.when_sent(r);
        return false;
    }
    if (r->execution.has_request && !rpc_takes_many_requests(r)) {
        end(r);
        return false;
    }
    if (!r->execution.has_request && !claim_request(r))
        return false;
    if (had_room && !handler_is_full(r)) {
        if (waits_for_limit(r))
            return false;
        if (take_request(r)) {
            handle_taken(r);
            return true;
        }
    }
    if (r->input.frames.overflow)
        rpc_fail(r, GRPC_EXHAUSTED, "too many requests");
    else if (had_room && r->input.has_ended && !handler_goes_on(r))
        end_with_input(r);
    return false;
}

/* Input may come long after the rpc was admitted. Meanwhile its user may have been removed, and
 * other rpcs may have taken the memory. */
static void check_input(struct rpc *r)
{
    const bool needs_user = r->execution.is_admitted && !r->method->needs_no_token;
    const bool is_unauthenticated = needs_user && !users_may(r->api->users, &r->caller.user, PERMISSION_STATUS, NO_KEY);

    if (is_unauthenticated && rpc_end_for_login(r))
        return;
    if (is_unauthenticated && !rpc_admits_unauthenticated(r))
        rpc_refuse_unauthenticated(r);
    else
        (void)rpc_may_keep_input(r);
}

void rpc_advance(struct rpc *r)
{
    bool has_more = true;

    CHECK(loop_is_this_thread(r->api->loop));
    CHECK(r->execution.is_admitted || r->execution.state == RPC_WAITING || r->status != GRPC_OK);
    /* In this order, since an offloaded callback owns the status. Its request has come whole. */
    if (is_receiving(r) && r->status == GRPC_OK)
        check_input(r);
    while (has_more && r->execution.state == RPC_IDLE && r->status == GRPC_OK)
        has_more = proceed(r);
    if (rpc_is_offloaded(r))
        return;
    if (r->status != GRPC_OK || rpc_has_ended(r))
        end(r);
    rpc_count_bytes(r);
    if (r->caller.transport->request_input != NULL && !has_backlog(r))
        r->caller.transport->request_input(r);
    if (rpc_has_ended(r) || r->output.queued.size > 0)
        r->caller.transport->wake(r);
}

/* ---- waits ---- */

void rpc_begin_wait(struct rpc *r, const struct rpc_wait *wait)
{
    CHECK(r->execution.state == RPC_IDLE);
    r->execution.state = RPC_WAITING;
    r->execution.wait = wait;
}

void rpc_end_wait(struct rpc *r, const struct rpc_wait *wait)
{
    CHECK(r->execution.state == RPC_WAITING);
    CHECK(r->execution.wait == wait);
    r->execution.state = RPC_IDLE;
}

/* ---- time ---- */

uint64_t rpc_forwarded_time_left(const struct rpc *r)
{
    const uint64_t deadline_ms = r->execution.began_us / 1000 + r->forwarding.allowed_ms;

    if (r->forwarding.allowed_ms == 0)
        return UINT64_MAX;
    return deadline_ms > now_ms(r) ? deadline_ms - now_ms(r) : 0;
}

/* Whether others wait for the memory of a write's large response. */
static bool has_contended_response(const struct rpc *r)
{
    if (!r->execution.writes || !rpc_has_output(r) || rpc_response_bytes(r) <= MEMORY_SMALL_BYTES)
        return false;
    return memory_is_contended(&r->api->http->memory, &r->execution.claim);
}

static bool reads_too_slowly(struct rpc *r)
{
    struct rpc_output *output = &r->output;
    const size_t unread = output->queued.size + output->sending.size - output->sent;
    const bool holds_up_input = has_backlog(r) && !rpc_output_has_space(r);

    if (unread < RPC_UNREAD_BYTES && !holds_up_input && !has_contended_response(r))
        output->progress_ms = now_ms(r);
    return now_ms(r) >= output->progress_ms + r->api->http->limits.stream_stall_ms;
}

static bool sends_too_slowly(struct rpc *r)
{
    const uint64_t bytes = r->execution.has_request ? r->input.frames.size : r->input.received;
    const uint64_t allowed_ms = r->api->http->limits.body_ms + bytes / HTTP_BYTES_A_MS;

    if (!is_receiving(r) || has_backlog(r))
        r->input.since_ms = now_ms(r);
    return now_ms(r) >= r->input.since_ms + allowed_ms;
}

static bool sender_holds_up_memory(struct rpc *r)
{
    const struct http *h = r->api->http;
    struct memory_claim *claim = &r->execution.claim;

    if (r->execution.has_request)
        return false;
    if (memory_is_overdue(&h->memory, claim, h->limits.stall_ms + r->input.received / MEMORY_BYTES_A_MS, now_ms(r)))
        return true;
    return memory_is_contended(&h->memory, claim) && now_ms(r) >= r->input.progress_ms + h->limits.pressed_ms;
}

static bool reader_holds_up_memory(struct rpc *r)
{
    const struct http *h = r->api->http;
    const uint64_t allowed_ms =
        h->limits.stream_stall_ms + (r->input.received + r->stats.bytes_out) / MEMORY_BYTES_A_MS;
    /* The streams of a connection take turns, so one may pause although its client reads. */
    const uint64_t stalled_ms = MAX(r->output.progress_ms + h->limits.pressed_ms, r->output.reading_until_ms);

    if (has_contended_response(r) && now_ms(r) >= stalled_ms)
        return true;
    return rpc_has_output(r) && memory_is_overdue(&h->memory, &r->execution.claim, allowed_ms, now_ms(r));
}

bool rpc_is_endless(const struct rpc *r)
{
    if (r->method == NULL)
        return false;
    return rpc_takes_many_requests(r) || r->method->may_wait_for_ever;
}

bool rpc_awaits_request(const struct rpc *r)
{
    if (r->method == NULL)
        return !rpc_has_ended(r);
    if (rpc_takes_many_requests(r) || r->execution.has_request)
        return false;
    return rpc_is_idle(r) && !r->input.has_ended && !r->execution.claim.is_waiting;
}

/* A stopping server cannot wait for an endless RPC. */
static bool must_yield_to_stop(const struct rpc *r)
{
    return rpc_is_endless(r) && rpc_has_client(r) && server_stage(r) != HTTP_SERVING;
}

/* A write is left to its own deadline, because "no leader" would say that it was not applied. */
static bool has_lost_leader(const struct rpc *r)
{
    const bool needs_leader = r->caller.needs_leader || r->etcd->is_outside_cluster;

    return needs_leader && !r->execution.writes && rpc_is_cut_off(r);
}

static void tick_running(struct rpc *r)
{
    if (!rpc_check_deadline(r)) {
        rpc_advance(r);
        return;
    }
    if (must_yield_to_stop(r))
        rpc_fail(r, GRPC_UNAVAILABLE, "server stopped");
    else if (has_lost_leader(r))
        rpc_fail(r, GRPC_UNAVAILABLE, "no leader");
    else if (sender_holds_up_memory(r))
        rpc_fail(r, GRPC_EXHAUSTED, "too many requests");
    else if (r->execution.state == RPC_WAITING && r->execution.wait->tick != NULL)
        r->execution.wait->tick(r);
    if (r->hooks != NULL && r->hooks->tick != NULL)
        r->hooks->tick(r);
    if (r->execution.has_request || has_backlog(r) || r->status != GRPC_OK)
        rpc_advance(r);
}

bool rpc_tick(struct rpc *r)
{
    bool is_slow_reader, is_slow_sender;

    if (rpc_is_offloaded(r)) {
        r->execution.wait->tick(r);
        return true;
    }
    is_slow_reader = reads_too_slowly(r) || reader_holds_up_memory(r);
    is_slow_sender = sends_too_slowly(r);
    if (r->method != NULL && !rpc_has_ended(r))
        tick_running(r);
    return !is_slow_reader && !is_slow_sender;
}

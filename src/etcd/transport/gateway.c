/* etcd's JSON gateway, in HTTP/1.1: POST /v3/SERVICE/METHOD is one rpc, with all its requests in
 * the body. A stream of responses is a line of JSON for each. All of it runs in the event loop.
 *
 * /version and /health are here, too, and the refusal of gRPC's own paths. */
#include <stdcountof.h>
#include <sys/param.h>

#include "api_common/cors.h"
#include "api_common/request_end.h"
#include "api_common/response.h"
#include "api_common/screening.h"
#include "base/check.h"
#include "base/etcd_release.h"
#include "base/text.h"
#include "etcd/admin/health.h"
#include "etcd/etcd.h"
#include "etcd/limits.h"
#include "etcd/message/grpc_frame.h"
#include "etcd/message/message_json.h"
#include "etcd/rpc/method_table.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/transport.h"
#include "etcd/transport/grpc.h"
#include "front/body.h"
#include "front/http_response.h"

static bool is_stream(const struct rpc *r)
{
    return r->method->shape != RPC_UNARY;
}

static bool has_parts(const struct rpc *r)
{
    return r->parts.size > 0;
}

/* ---- the response ---- */

static void encode_part(struct rpc *r, struct bytes *out)
{
    message_part_to_json(r->method->response, bytes_view(&r->response), &r->parts.last_field, out);
    if (!r->parts.is_last)
        return;
    message_end_json(r->method->response, r->parts.last_field, out);
    bytes_append_char(out, '\n');
}

static void continue_object(struct rpc *r)
{
    if (!json_writer_write(r->parts.writer, GATEWAY_PART_BYTES, &r->output.queued)) {
        rpc_offload_when_sent(r, continue_object);
        return;
    }
    bytes_append_char(&r->output.queued, '\n');
    json_writer_free(r->parts.writer);
    r->parts.writer = NULL;
}

static void begin_object(struct rpc *r)
{
    CHECK(r->execution.next == NULL);
    rpc_begin_parts(r, r->response.size);
    r->parts.writer = json_writer_new(r->method->response, &r->response);
    continue_object(r);
}

static void encode_line(struct rpc *r, struct bytes *out)
{
    const size_t frame = out->size;

    grpc_frame_begin(out, 0);
    bytes_append_text(out, JSON_LINE_BEGIN);
    message_to_json(r->method->response, bytes_view(&r->response), out);
    bytes_append_text(out, JSON_LINE_END);
    grpc_frame_end(out, frame);
}

static void encode(struct rpc *r, struct bytes *out)
{
    if (has_parts(r)) {
        encode_part(r, out);
    } else if (is_stream(r)) {
        encode_line(r, out);
    } else if (r->response.size > GATEWAY_WHOLE_MAX_BYTES) {
        begin_object(r);
    } else {
        message_to_json(r->method->response, bytes_view(&r->response), out);
        bytes_append_char(out, '\n');
    }
}

static void wake(struct rpc *r)
{
    http_request_wake(r->caller.connection);
}

static void append_code_and_message(const struct rpc *r, struct bytes *out)
{
    bytes_printf(out, "\"code\":%d,\"message\":\"", r->status);
    text_json_escape(out, view_of_text(r->error));
    bytes_append_char(out, '"');
}

/* Clients of etcd 3.4 look for "error", and those of 3.5 for "message". */
static void append_error(const struct rpc *r, struct bytes *out)
{
    bytes_append_text(out, "{\"error\":\"");
    text_json_escape(out, view_of_text(r->error));
    bytes_append_text(out, "\",");
    append_code_and_message(r, out);
    bytes_append_text(out, "}\n");
}

/* The last line of a stream, with the fields of both versions. */
static void append_error_line(const struct rpc *r, struct bytes *out)
{
    const int status = rpc_http_status(r);

    bytes_printf(out, "{\"error\":{\"grpc_code\":%d,\"http_code\":%d,\"http_status\":\"%s\",", r->status, status,
                 http_status_reason(status));
    append_code_and_message(r, out);
    bytes_append_text(out, "}}\n");
}

static bool has_begun(const struct http_request *request)
{
    return http_response_status(request) != 0;
}

static void begin_pieces(struct http_request *request, const struct rpc *r, struct view output)
{
    response_add_headers(request, TYPE_JSON, NULL);
    response_add_no_buffering(request);
    if (is_stream(r) || has_parts(r))
        http_response_begin(request, 200);
    else
        http_response_begin_sized(request, 200, output.size);
}

/* Each line of a stream is one chunk, because some clients parse chunk by chunk. Its frame has the
 * size. Both return how much of the output they have taken. */
static size_t send_piece_of_line(struct http_request *request, struct view output)
{
    const size_t frame_bytes = request->response.chunk_left == 0 ? FRAME_BYTES : 0;
    const uint64_t left = frame_bytes > 0 ? grpc_frame_size(output.data) : request->response.chunk_left;
    const size_t size = MIN(MIN(output.size - frame_bytes, RESPONSE_PIECE_BYTES), left);

    http_response_write_part(request, view_of(output.data + frame_bytes, size), left);
    return frame_bytes + size;
}

static size_t send_piece_of_object(struct http_request *request, struct view output)
{
    const size_t size = MIN(output.size, RESPONSE_PIECE_BYTES);

    (void)http_response_write(request, view_of(output.data, size));
    return size;
}

/* Sends as much as the client takes. Returns a short response that is left to be sent whole. */
static struct view send_pieces(struct http_request *request, struct rpc *r)
{
    while (http_response_flush(request)) {
        const struct view output = rpc_peek_output(r);

        if (output.size == 0)
            break;
        if (!has_begun(request) && !is_stream(r) && output.size <= RESPONSE_SMALL_BYTES)
            return output;
        if (!has_begun(request))
            begin_pieces(request, r, output);
        rpc_consume_output(r,
                           is_stream(r) ? send_piece_of_line(request, output) : send_piece_of_object(request, output));
    }
    return view_of_text("");
}

static void end_pieces(struct http_request *request, const struct rpc *r)
{
    const bool is_within_object = has_parts(r) || request->response.chunk_left > 0;
    struct bytes *line = &scratch_of(request)->text;

    /* An object that has begun has no place for an error. */
    if (r->status != GRPC_OK && is_within_object) {
        http_response_break_off(request);
        return;
    }
    bytes_reset(line);
    if (r->status != GRPC_OK)
        append_error_line(r, line);
    (void)http_response_write(request, bytes_view(line));
    http_response_end(request);
}

static void send_whole(struct http_request *request, const struct rpc *r, struct view response)
{
    struct bytes *error = &scratch_of(request)->text;
    struct response a = {.status = rpc_http_status(r), .type = TYPE_JSON, .body = response};

    if (response.size == 0 && r->status != GRPC_OK) {
        bytes_reset(error);
        append_error(r, error);
        a.body = bytes_view(error);
    }
    if (r->stats.exceeded_limit.kind != LIMIT_NONE)
        http_response_number(request, "Retry-After", r->stats.exceeded_limit.retry_after_s);
    response_send(request, &a);
}

static void close_rpc(struct http_request *request)
{
    rpc_close(request->state);
    request->state = NULL;
}

static bool send_response(struct http_request *request)
{
    struct rpc *r = request->state;
    const struct view short_response = send_pieces(request, r);

    if (!rpc_has_ended(r))
        return false;
    if (short_response.size == 0 && rpc_has_output(r)) /* the client has to read first */
        return false;
    if (has_begun(request))
        end_pieces(request, r);
    else
        send_whole(request, r, short_response);
    return true;
}

static bool tick(struct http_request *request)
{
    struct rpc *r = request->state;

    if (rpc_is_offloaded(r) && !has_begun(request)) /* a long read ends if its client has gone */
        http_response_probe(request);
    r->output.reading_until_ms = http_request_reading_until_ms(request);
    return rpc_tick(r);
}

/* ---- the request ---- */

/* Values are in base64, and names and quotes take more than the tags of protobuf. */
static uint64_t body_max(const struct http_request *request)
{
    if (grpc_is_path(request->head.path)) /* it is refused, and the body of a stream has no end */
        return 0;
    return 2 * rpc_request_max(request->context);
}

static void check_body(const struct http_request *request, struct rpc *r)
{
    if (http_body_exceeds(request, body_max(request)))
        rpc_fail(r, GRPC_INVALID, "request is too large");
    else if (!request->body.is_whole && !http_body_is_pending(request))
        rpc_fail(r, GRPC_INVALID, "the request is incomplete");
}

static size_t values_max(const struct rpc *r)
{
    return MAX(GATEWAY_VALUES_MIN, GATEWAY_VALUES_AN_ITEM * r->api->options.max_txn_ops);
}

static enum err add_one_request(struct rpc *r, struct view json, struct why *why)
{
    bytes_auto_t message = {.limit = BYTES_NO_LIMIT};
    const enum err err = message_from_json(r->method->request, json, values_max(r), &message, why);

    if (err == 0)
        rpc_add_request(r, bytes_view(&message));
    return err;
}

static enum err add_many_requests(struct rpc *r, struct view json, struct why *why)
{
    bytes_auto_t list = {.limit = BYTES_NO_LIMIT};
    const enum err err = message_list_from_json(r->method->request, json, values_max(r), &list, why);
    struct view rest = bytes_view(&list), message;

    while (err == 0 && pb_take(&rest, &message))
        rpc_add_request(r, message);
    return err;
}

/* Gives the rpc its requests, or fails it. */
static void convert_body(struct http_request *request, struct rpc *r)
{
    struct why why;
    enum err err = 0;

    if (r->method->shape == RPC_BOTH_WAYS)
        err = add_many_requests(r, request->body.received, &why);
    else
        err = add_one_request(r, request->body.received, &why);
    if (err != 0)
        rpc_fail(r, GRPC_INVALID, why.text);
}

/* Converts the body if it is whole. Otherwise the rpc claims its memory, and then asks for it. */
static void take_body(struct http_request *request, struct rpc *r)
{
    if (r->status != GRPC_OK) /* a client that is refused causes no parsing */
        return;
    if (request->body.is_whole) {
        r->input.announced = request->body.received.size;
        r->input.has_ended = true;
        convert_body(request, r);
    } else if (http_body_exceeds(request, MEMORY_SMALL_BYTES)) {
        r->input.announced = request->head.fields.is_chunked ? body_max(request) : request->head.fields.content_length;
    }
}

static void request_input(struct rpc *r)
{
    if (rpc_awaits_input(r))
        http_body_request(r->caller.connection);
}

static bool advance(struct http_request *request)
{
    struct rpc *r = request->state;

    if (rpc_awaits_input(r) && http_body_gather(request, MAX(r->input.announced, MEMORY_SMALL_BYTES))) {
        check_body(request, r);
        take_body(request, r);
        rpc_advance(r);
    }
    rpc_record_received(r, http_request_received_bytes(request));
    return send_response(request);
}

static struct view credentials_of(const struct http_request *request)
{
    static const enum http_header with_token[] = {HEADER_AUTHORIZATION, HEADER_METADATA_TOKEN,
                                                  HEADER_METADATA_AUTHORIZATION};
    struct view credentials = view_of_text("");

    for (size_t i = 0; i < countof(with_token) && credentials.size == 0; i++)
        credentials = request->head.fields.headers[with_token[i]];
    return credentials;
}

static void begin(const struct http_request *request, struct rpc *r)
{
    const struct view *headers = request->head.fields.headers;

    r->caller.needs_leader = view_equal(headers[HEADER_METADATA_HASLEADER], view_of_text("true"));
    rpc_set_timeout(r, headers[HEADER_GRPC_TIMEOUT]);
    rpc_begin(r, (struct new_request){.credentials = credentials_of(request),
                                      .certificate = http_request_certificate(request),
                                      .is_local = http_request_is_local(request)});
}

static void set_user(struct rpc *r, const char *user)
{
    http_request_set_user(r->caller.connection, user);
}

/* An RPC that a pool thread is using cannot fail now, so it ends with its connection. */
static void shed(struct http_request *request)
{
    struct rpc *r = request->state;

    if (rpc_is_offloaded(r) || rpc_has_ended(r))
        return;
    rpc_fail(r, GRPC_UNAVAILABLE, "too many connections");
    rpc_advance(r);
}

static void start_rpc(struct http_request *request, struct view method_path)
{
    static const struct rpc_transport transport = {
        .encode = encode, .wake = wake, .request_input = request_input, .set_user = set_user, .has_json = true};
    static const struct http_deferral for_rpc = {.advance = advance, .tick = tick, .is_stream = true};
    static const struct http_deferral for_waiting = {
        .advance = advance, .tick = tick, .shed = shed, .is_stream = true, .ends_with_input = true};
    struct rpc *r = rpc_new(request->context, &transport, request);
    bool may_wait_for_ever;

    request->state = r;
    rpc_set_client(r, http_request_address(request), http_request_ip(request));
    rpc_set_method(r, method_of_gateway_path(r->etcd->methods, method_path), method_path);
    check_body(request, r);
    begin(request, r);
    take_body(request, r);
    if (rpc_needs_new_connection(r))
        request->response.closes = true;
    may_wait_for_ever = r->method != NULL && r->method->may_wait_for_ever;
    if (may_wait_for_ever && http_request_is_half_closed(request))
        rpc_fail(r, GRPC_INVALID, "a blocking call cannot use a half-closed connection");
    http_request_defer(request, may_wait_for_ever ? &for_waiting : &for_rpc);
    rpc_advance(r);
}

/* ---- paths ---- */

/* Sets *rest to what follows the version. False: the path is not that of a method. */
static bool split_method_path(struct view path, struct view *rest)
{
    static const char *const versions[] = {"/v3/", "/v3beta/", "/v3alpha/"};

    for (size_t i = 0; i < countof(versions); i++) {
        const struct view version = view_of_text(versions[i]);

        if (path.size > version.size && view_starts_with(path, version)) {
            *rest = view_of(path.data + version.size, path.size - version.size);
            return true;
        }
    }
    return false;
}

static bool is_version_path(struct view path)
{
    return view_equal(path, view_of_text("/version"));
}

static bool is_health_path(struct view path)
{
    return view_equal(path, view_of_text("/health"));
}

static bool claims(struct view path)
{
    struct view rest;

    if (split_method_path(path, &rest) || grpc_is_path(path))
        return true;
    return is_version_path(path) || is_health_path(path);
}

static void respond_with_version(struct http_request *request)
{
    const struct etcd *e = request->context;
    const struct etcd_release *release = etcd_release_of(e->api->options.etcd.series);
    const char *storage = release->storage[0] != '\0' ? release->storage : NULL;
    json_t *body = json_pack("{s:s, s:s, s:s*}", "etcdserver", release->server, "etcdcluster", release->cluster,
                             "storage", storage);

    response_send_json(request, 200, body, NULL);
}

static void respond_with_health(struct http_request *request)
{
    const struct etcd *e = request->context;
    struct why why = {};
    const bool passes = health_passes(e->api, request->head.query, &why);
    json_t *body = json_pack("{s:s, s:o*}", "health", passes ? "true" : "false", "reason", json_string(why.text));

    response_send_json(request, passes ? 200 : 503, body, NULL);
}

static void serve_probe(struct http_request *request)
{
    if (!screen_stopping(request))
        return;
    if (!http_request_reads(request))
        response_send_other_method(request, "GET, HEAD, OPTIONS");
    else if (is_version_path(request->head.path))
        respond_with_version(request);
    else
        respond_with_health(request);
}

/* While the server stops, the rpc fails with an error that etcd's clients know. */
static void serve_method(struct http_request *request, struct view method_path)
{
    if (request->head.method != METHOD_POST)
        response_send_other_method(request, "POST, OPTIONS");
    else if (screen_site(request))
        start_rpc(request, method_path);
}

static void serve(struct http_request *request)
{
    struct view method_path;

    cors_add_headers(request);
    if (!screen_head(request))
        return;
    if (split_method_path(request->head.path, &method_path))
        serve_method(request, method_path);
    else if (grpc_is_path(request->head.path))
        grpc_refuse_http1(request);
    else
        serve_probe(request);
}

/* An rpc is counted when it is closed, which also ends all that it waits for. */
static void end_request(struct http_request *request)
{
    const struct etcd *e = request->context;
    struct rpc *r = request->state;

    if (r == NULL) {
        struct request_notes notes;

        request_notes_init(&notes);
        const struct ended_request ended = ended_request_of_http1(request, e->other_request_type, &notes);
        request_ended(e->api, &ended);
        request_notes_clear(&notes);
        return;
    }
    r->stats.is_response_sent = http_request_has_client(request);
    r->stats.bytes_in = http_request_received_bytes(request);
    r->stats.bytes_out = request->response.bytes;
    close_rpc(request);
}

const struct http_protocol etcd_gateway_protocol = {
    .claims = claims,
    .body_max = body_max,
    .serve = serve,
    .responded = scratch_trim,
    .ended = end_request,
};

const struct http_protocol etcd_health_protocol = {
    .claims = is_health_path,
    .body_max = body_max,
    .serve = serve,
    .responded = scratch_trim,
    .ended = end_request,
};

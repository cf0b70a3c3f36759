/* gRPC: each stream of HTTP/2 is one rpc. Its path names the method, its body has the messages in
 * frames, and its trailers have the status. A request that is not of gRPC is told to use HTTP/1.1,
 * where the HTTP API is. */
#include "etcd/transport/grpc.h"

#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "api_common/response.h"
#include "base/check.h"
#include "base/text.h"
#include "etcd/etcd.h"
#include "etcd/message/grpc_frame.h"
#include "etcd/rpc/method_table.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/transport.h"
#include "front/http2.h"
#include "front/http_response.h"

#define CONTENT_TYPE "application/grpc"
#define HEAD_FIELDS  2

struct grpc_stream {
    struct http2_stream *stream;
    struct rpc *rpc;
    bool has_begun; /* its head has come whole */

    /* From the head. */
    struct bytes credentials; /* the first that are not empty; kept until the rpc begins */
    bool is_post;
    bool has_content_type; /* that of gRPC */
};

/* Other subtypes, such as +json and -web, have other bytes in their bodies. */
static bool is_content_type(struct view value)
{
    if (view_equal(value, view_of_text(CONTENT_TYPE))) /* what nearly all clients send */
        return true;

    const struct view type = text_trim(text_cut(&value, ';'), " \t");

    return text_equals_in_any_case(type, CONTENT_TYPE) || text_equals_in_any_case(type, CONTENT_TYPE "+proto");
}

/* ---- the response ---- */

static void encode(struct rpc *r, struct bytes *out)
{
    if (r->parts.sent == 0 || r->method->is_chunked) {
        (void)bytes_reserve(out, FRAME_BYTES + r->response.size); /* one allocation */
        grpc_frame_begin(out, r->parts.size > 0 ? r->parts.size : r->response.size);
    }
    if (out->size == 0) { /* a later part needs no copy */
        bytes_clear(out);
        *out = bytes_move(&r->response);
    } else if (r->parts.size > 0 || r->method->is_chunked) {
        /* A part is short, and the next one would have to fault its pages in again. */
        bytes_append(out, r->response.data, r->response.size);
    } else {
        bytes_append_and_discard(out, bytes_view(&r->response));
    }
}

static void fill_head(struct http2_field fields[HEAD_FIELDS])
{
    fields[0] = (struct http2_field){":status", view_of_text("200")}; /* also for an error */
    fields[1] = (struct http2_field){"content-type", view_of_text(CONTENT_TYPE)};
}

/* grpc-message has only printable ASCII; other bytes are percent-encoded. */
static struct view encode_error(const char *error, struct bytes *out)
{
    bytes_reset(out);
    for (const char *p = error; *p != '\0'; p++) {
        if (*p >= ' ' && *p <= '~' && *p != '%')
            bytes_append_char(out, *p);
        else
            bytes_printf(out, "%%%02X", (uint8_t)*p);
    }
    return bytes_view(out);
}

/* Sends the status, which closes the stream and the rpc. An rpc without a response has it in its
 * head, and any other in its trailers. */
static void finish(struct grpc_stream *s)
{
    struct rpc *r = s->rpc;
    struct http2_field fields[HTTP2_FIELDS_MAX];
    size_t count = 0;
    char status[12] = "0";

    if (!http2_has_responded(s->stream)) {
        fill_head(fields);
        count = HEAD_FIELDS;
    }
    if (r->status != GRPC_OK)
        snprintf(status, sizeof status, "%d", r->status);
    fields[count++] = (struct http2_field){"grpc-status", view_of_text(status)};
    if (r->error[0] != '\0')
        fields[count++] = (struct http2_field){"grpc-message", encode_error(r->error, &r->api->scratch->text)};
    r->stats.is_response_sent = true;
    if (rpc_needs_new_connection(r))
        http2_request_reconnect(s->stream);
    http2_finish(s->stream, fields, count);
}

static void wake(struct rpc *r)
{
    struct grpc_stream *s = r->caller.connection;
    struct http2_field head[HEAD_FIELDS];

    if (http2_has_responded(s->stream)) {
        http2_resume(s->stream);
    } else if (rpc_has_output(r)) {
        fill_head(head);
        http2_respond(s->stream, head, HEAD_FIELDS);
    } else {
        finish(s);
    }
}

/* If trailers interrupt a message, Go's client reports "unexpected EOF" instead of their status. An
 * expired deadline therefore resets the stream, which clients report as DEADLINE_EXCEEDED. Other
 * errors still end with trailers, because a reset cannot carry their text. */
static bool needs_reset(const struct rpc *r)
{
    const bool is_inside_message = r->parts.sent > 0 && r->parts.sent < r->parts.size;

    return is_inside_message && r->status == GRPC_DEADLINE;
}

static enum http2_body end_body(struct grpc_stream *s)
{
    struct rpc *r = s->rpc;

    if (!needs_reset(r)) {
        finish(s);
        return HTTP2_BODY_ENDS;
    }
    r->stats.is_response_sent = true;
    http2_reset(s->stream, HTTP2_CANCEL);
    return HTTP2_BODY_FAILS;
}

static enum http2_body on_read(void *state, uint8_t *buffer, size_t size, size_t *written)
{
    struct grpc_stream *s = state;
    const struct view output = rpc_peek_output(s->rpc);

    *written = MIN(size, output.size);
    memcpy(buffer, output.data, *written);
    rpc_consume_output(s->rpc, *written);
    if (rpc_has_output(s->rpc))
        return HTTP2_BODY_GOES_ON;
    if (rpc_has_ended(s->rpc))
        return end_body(s);
    return *written > 0 ? HTTP2_BODY_GOES_ON : HTTP2_BODY_PAUSES;
}

/* ---- the request ---- */

static void request_input(struct rpc *r)
{
    struct grpc_stream *s = r->caller.connection;

    if (r->execution.claim.is_waiting || r->input.has_ended)
        return;
    if (r->execution.claim.bytes > 0 || (r->execution.is_admitted && r->method->shape == RPC_BOTH_WAYS))
        http2_widen_window(s->stream);
    http2_request_input(s->stream);
}

/* gRPC clients spread their calls over all connected endpoints, and do not retry a failed write. */
static bool accepts(void *etcd)
{
    struct etcd *e = etcd;

    e->is_outside_cluster = !service_allows(e->api->node, USE_CONNECTION, NULL);
    return !e->is_outside_cluster;
}

/* etcd's clients send some calls without their token, such as Authenticate. */
static void set_user(struct rpc *r, const char *user)
{
    const struct grpc_stream *s = r->caller.connection;

    if (user[0] != '\0')
        http2_set_user(s->stream, user);
}

static void *on_open(void *etcd, struct http2_stream *stream)
{
    static const struct rpc_transport transport = {
        .encode = encode, .wake = wake, .request_input = request_input, .set_user = set_user};
    struct grpc_stream *s = xmalloc(sizeof *s);

    *s = (struct grpc_stream){.stream = stream};
    s->rpc = rpc_new(etcd, &transport, s);
    rpc_set_client(s->rpc, http2_address(stream), http2_ip(stream));
    bytes_init(&s->credentials, BYTES_NO_LIMIT);
    return s;
}

/* Its path has named a method, or has made the rpc fail. */
static bool has_path(const struct rpc *r)
{
    return r->method != NULL || r->status != GRPC_OK;
}

static void on_header(void *state, struct view name, struct view value)
{
    struct grpc_stream *s = state;
    struct rpc *r = s->rpc;
    /* etcd's own clients use the first name. */
    const bool names_token = view_equal(name, view_of_text("token")) || view_equal(name, view_of_text("authorization"));

    if (view_equal(name, view_of_text(":path")) && !has_path(r))
        rpc_set_method(r, method_of_grpc_path(r->etcd->methods, value), value);
    else if (view_equal(name, view_of_text(":method")))
        s->is_post = view_equal(value, view_of_text("POST"));
    else if (view_equal(name, view_of_text("content-type")))
        s->has_content_type = is_content_type(value);
    else if (names_token && s->credentials.size == 0)
        bytes_append(&s->credentials, value.data, value.size);
    else if (view_equal(name, view_of_text("grpc-timeout")))
        rpc_set_timeout(r, value);
    else if (view_equal(name, view_of_text("hasleader")))
        r->caller.needs_leader = view_equal(value, view_of_text("true"));
}

static void on_data(void *state, struct view data)
{
    struct grpc_stream *s = state;

    rpc_add_input(s->rpc, data);
}

/* False: it is no request of gRPC, and the stream is freed. */
static bool begin(struct grpc_stream *s)
{
    const bool is_of_grpc = s->is_post && s->has_content_type && has_path(s->rpc);

    if (!is_of_grpc)
        rpc_fail(s->rpc, GRPC_UNIMPLEMENTED, "not a gRPC request"); /* for the counts */
    rpc_begin(s->rpc, (struct new_request){.credentials = bytes_view(&s->credentials),
                                           .certificate = http2_certificate(s->stream),
                                           .is_local = http2_is_local(s->stream)});
    bytes_clear(&s->credentials);
    s->has_begun = true;
    if (s->rpc->etcd->is_outside_cluster)
        http2_request_reconnect(s->stream);
    if (is_of_grpc)
        return true;
    s->rpc->stats.is_reset = true;
    http2_reset(s->stream, HTTP2_HTTP_1_1_REQUIRED);
    return false;
}

static void on_received(void *state, bool request_has_ended)
{
    struct grpc_stream *s = state;

    if (!s->has_begun && !begin(s))
        return;
    s->rpc->input.has_ended = request_has_ended;
    rpc_advance(s->rpc);
}

static bool on_tick(void *state)
{
    struct grpc_stream *s = state;

    if (s->rpc->etcd->is_outside_cluster)
        http2_request_reconnect(s->stream);
    s->rpc->output.reading_until_ms = http2_reading_until_ms(s->stream);
    return rpc_tick(s->rpc);
}

static bool is_waiting(const void *state)
{
    const struct grpc_stream *s = state;

    return rpc_is_endless(s->rpc);
}

static bool awaits_request(const void *state)
{
    const struct grpc_stream *s = state;

    return rpc_awaits_request(s->rpc);
}

static void on_close(void *state)
{
    struct grpc_stream *s = state;

    rpc_close(s->rpc);
    bytes_clear(&s->credentials);
    free(s);
}

const struct http2_protocol etcd_grpc_protocol = {
    .accepts = accepts,
    .open = on_open,
    .header = on_header,
    .data = on_data,
    .received = on_received,
    .read = on_read,
    .tick = on_tick,
    .is_waiting = is_waiting,
    .awaits_request = awaits_request,
    .close = on_close,
};

/* ---- in HTTP/1.1 ---- */

#define NEEDS_HTTP2 "gRPC needs HTTP/2, but this call used HTTP/1.1: configure the proxy to offer only h2 (ALPN)"

bool grpc_is_path(struct view path)
{
    static const char *const packages[] = {"/etcdserverpb.", "/grpc.health.", "/v3lockpb.", "/v3electionpb."};

    for (size_t i = 0; i < countof(packages); i++)
        if (view_starts_with(path, view_of_text(packages[i])))
            return true;
    return false;
}

/* With TLS raftd chooses HTTP/1.1 if it is offered, because the HTTP API needs that. So a proxy
 * that offers both protocols sends its calls here. */
void grpc_refuse_http1(struct http_request *request)
{
    const struct view *headers = request->head.fields.headers;

    if (request->head.method != METHOD_POST || !is_content_type(headers[HEADER_CONTENT_TYPE])) {
        response_send_error(request, 404, "no_such_path",
                            "no such path: gRPC paths accept only a POST of " CONTENT_TYPE " over HTTP/2");
        return;
    }
    http_response_number(request, "grpc-status", GRPC_UNIMPLEMENTED);
    http_response_header(request, "grpc-message", "raftd: " NEEDS_HTTP2);
    /* Libraries of gRPC send this header. They show the message only for 200 without a body. */
    if (headers[HEADER_TE].data != NULL)
        response_send(request, &(struct response){.status = 200, .type = CONTENT_TYPE});
    else
        response_send_error(request, 505, "bad_request", NEEDS_HTTP2);
}

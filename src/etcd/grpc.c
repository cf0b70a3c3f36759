/* gRPC: a client's connection in HTTP/2, by nghttp2. Each stream has a struct rpc until its last
 * frame is submitted. Other requests than those of gRPC are told to use HTTP/1.1. */
#include <nghttp2/nghttp2.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "etcd/rpc.h"

#define UNUSED          __attribute__((unused))
#define STREAMS_MAX     4096
#define WINDOW_BYTES    (4 << 20) /* input is limited for each call, not by flow control */
#define RESETS_A_SECOND 10000     /* programs cancel thousands of calls when they shut down */
#define PIECES_MAX      4         /* of 64 KB each way; then other clients have their turn */

/* ---- answers ---- */

static nghttp2_nv field(const char *name, struct view value)
{
    nghttp2_nv f = {.namelen = strlen(name), .valuelen = value.size};

    memcpy(&f.name, &name, sizeof name); /* nghttp2 copies both, but does not say const */
    memcpy(&f.value, &value.data, sizeof value.data);
    return f;
}

static void detach(struct rpc *r)
{
    nghttp2_session_set_stream_user_data(r->client->session, (int32_t)r->stream, NULL);
    rpc_close(r);
}

static ssize_t read_output(nghttp2_session *session, int32_t stream, uint8_t *buffer, size_t size, uint32_t *flags,
                           nghttp2_data_source *source, void *client);

/* Submits the head, or the trailers, or both in one for a call that ends without a message. */
static void submit(struct rpc *r)
{
    const char digits[] = {(char)('0' + r->status / 10), (char)('0' + r->status % 10)};
    struct bytes *message = &r->loop->self->extra;
    nghttp2_nv fields[4] = {field(":status", view_of_text("200")),
                            field("content-type", view_of_text("application/grpc"))};

    if (!r->responding && r->framed.size > 0) {
        r->responding = true;
        nghttp2_submit_response(r->client->session, (int32_t)r->stream, fields, 2,
                                &(nghttp2_data_provider){.read_callback = read_output});
        return;
    }
    bytes_reset(message);
    for (const char *p = r->error; *p != '\0'; p++)
        bytes_printf(message, *p >= ' ' && *p <= '~' && *p != '%' ? "%c" : "%%%02X", (uint8_t)*p);
    fields[2] = field("grpc-status", r->status < 10 ? view_of(digits + 1, 1) : view_of(digits, 2));
    fields[3] = field("grpc-message", bytes_view(message));
    if (r->responding)
        nghttp2_submit_trailer(r->client->session, (int32_t)r->stream, fields + 2, message->size > 0 ? 2 : 1);
    else
        nghttp2_submit_response(r->client->session, (int32_t)r->stream, fields, message->size > 0 ? 4 : 3, NULL);
    metrics_count(&r->loop->self->counts, METHOD_POST, rpc_http_status(r),
                  r->method != NULL && r->method->shape < RPC_SERVER_STREAM ? clock_now_us() - r->began_us : 0);
    detach(r);
}

static ssize_t read_output(nghttp2_session *session, int32_t stream, uint8_t *buffer, size_t size, uint32_t *flags,
                           UNUSED nghttp2_data_source *source, UNUSED void *client)
{
    struct rpc *r = nghttp2_session_get_stream_user_data(session, stream);
    struct view out = rpc_output(r);

    size = MIN(size, out.size);
    memcpy(buffer, out.data, size);
    r->sent += size;
    if (r->state != RPC_ENDED || size < out.size || r->framed.size > 0)
        return size > 0 || (r->state != RPC_WORKING && r->framed.size > 0) ? (ssize_t)size : NGHTTP2_ERR_DEFERRED;
    *flags = NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
    submit(r);
    return (ssize_t)size;
}

void grpc_wake(struct rpc *r)
{
    if (r->responding)
        (void)nghttp2_session_resume_data(r->client->session, (int32_t)r->stream);
    else
        submit(r);
}

/* ---- requests ---- */

static int on_begin(nghttp2_session *session, const nghttp2_frame *frame, void *client)
{
    struct client *c = client;

    if (frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
        struct rpc *r = rpc_new(c->loop, c);

        r->stream = frame->hd.stream_id;
        nghttp2_session_set_stream_user_data(session, frame->hd.stream_id, r);
    }
    return 0;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, UNUSED size_t name_size,
                     const uint8_t *data, size_t size, UNUSED uint8_t flags, UNUSED void *client)
{
    struct rpc *r = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    const char *text = r != NULL && frame->headers.cat == NGHTTP2_HCAT_REQUEST ? (const char *)name : NULL;

    if (text == NULL)
        return 0;
    if (strcmp(text, ":path") == 0 && r->status == GRPC_OK)
        rpc_route(r, view_of(data, size));
    else if (strcmp(text, "content-type") == 0)
        r->is_grpc = view_starts_with(view_of(data, size), view_of_text("application/grpc"));
    else if (!r->has_token && (strcmp(text, "token") == 0 || strcmp(text, "authorization") == 0))
        rpc_authorise(r, view_of(data, size));
    else if (strcmp(text, "hasleader") == 0)
        r->needs_leader = view_equal(view_of(data, size), view_of_text("true"));
    return 0;
}

static int on_data(nghttp2_session *session, UNUSED uint8_t flags, int32_t stream, const uint8_t *data, size_t size,
                   UNUSED void *client)
{
    struct rpc *r = nghttp2_session_get_stream_user_data(session, stream);

    if (r != NULL && r->state != RPC_ENDED && (!r->begun || r->method->shape == RPC_BOTH_WAYS))
        bytes_append(&r->input, data, size);
    return 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, UNUSED void *client)
{
    struct rpc *r = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);

    if (r == NULL || frame->hd.type > NGHTTP2_HEADERS)
        return 0;
    r->input_ended = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (r->is_grpc && (r->method != NULL || r->status != GRPC_OK)) {
        rpc_advance(r);
        return 0;
    }
    detach(r);
    return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_HTTP_1_1_REQUIRED);
}

static int on_close(nghttp2_session *session, int32_t stream, UNUSED uint32_t error, UNUSED void *client)
{
    struct rpc *r = nghttp2_session_get_stream_user_data(session, stream);

    if (r != NULL)
        detach(r);
    return 0;
}

/* ---- the connection ---- */

bool grpc_begin(struct client *c, struct view input)
{
    const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, STREAMS_MAX},
                                               {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_BYTES}};
    nghttp2_session_callbacks *on = NULL;
    nghttp2_option *option = NULL;

    if (nghttp2_session_callbacks_new(&on) != 0 || nghttp2_option_new(&option) != 0)
        DIE("out of memory");
    nghttp2_session_callbacks_set_on_begin_headers_callback(on, on_begin);
    nghttp2_session_callbacks_set_on_header_callback(on, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(on, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(on, on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(on, on_close);
    nghttp2_option_set_no_closed_streams(option, 1);
    nghttp2_option_set_no_http_messaging(option, 1); /* etcdctl sends a URL as its :authority */
    nghttp2_option_set_stream_reset_rate_limit(option, RESETS_A_SECOND, RESETS_A_SECOND);
    if (nghttp2_session_server_new2(&c->session, on, c, option) != 0)
        DIE("out of memory");
    nghttp2_session_callbacks_del(on);
    nghttp2_option_del(option);
    return nghttp2_submit_settings(c->session, NGHTTP2_FLAG_NONE, settings, 2) == 0 &&
           nghttp2_session_set_local_window_size(c->session, NGHTTP2_FLAG_NONE, 0, WINDOW_BYTES) == 0 &&
           nghttp2_session_mem_recv(c->session, input.data, input.size) >= 0;
}

bool grpc_advance(struct loop *l, struct client *c)
{
    struct bytes *out = &l->self->out;
    const uint8_t *frame = NULL;
    ssize_t n = 1;

    /* While the socket takes nothing, more input would only queue more frames. */
    for (unsigned i = 0; i < PIECES_MAX && n > 0 && client_flush(l, c); i++)
        if ((n = client_receive(l, c, l->room, sizeof l->room)) > 0)
            n = nghttp2_session_mem_recv(c->session, l->room, (size_t)n);
    for (unsigned i = 0; i < PIECES_MAX && n >= 0 && c->output.size == 0 && nghttp2_session_want_write(c->session);
         i++) {
        bytes_reset(out);
        while (out->size < GATHERED_MAX && (n = nghttp2_session_mem_send(c->session, &frame)) > 0)
            bytes_append(out, frame, (size_t)n);
        if (out->size > 0)
            client_write(l, c, out->data, out->size);
    }
    if (n < 0 || !client_flush(l, c))
        return n >= 0;
    if (c->readable || nghttp2_session_want_write(c->session))
        return loop_watch(l, c->fd, &c->watched); /* goes on in the next turn */
    return nghttp2_session_want_read(c->session) && !(c->going_away && LIST_EMPTY(&c->rpcs));
}

/* GOAWAY tells the client which calls it may repeat on another connection. */
void grpc_go_away(struct loop *l, struct client *c)
{
    if (!c->going_away)
        nghttp2_submit_goaway(c->session, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(c->session),
                              NGHTTP2_NO_ERROR, NULL, 0);
    c->going_away = true;
    client_wake(l, c);
}

void grpc_end(struct client *c)
{
    rpcs_close(&c->rpcs);
    nghttp2_session_del(c->session);
    c->session = NULL;
}

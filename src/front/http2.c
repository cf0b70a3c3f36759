#include "front/http2.h"

#include <nghttp2/nghttp2.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "front/client.h"
#include "front/http2_private.h"
#include "front/limits.h"

struct http2 {
    struct client *client;
    const struct http2_protocol *protocol;
    nghttp2_session *session;
    LIST_HEAD(http2_stream_list, http2_stream) streams;
    uint64_t notified_ms; /* when the client was told of a shutdown; 0: not yet */
    bool is_going_away;
};

/* It lives until the last frame of its response is submitted. nghttp2's stream may last longer. */
struct http2_stream {
    struct http2 *connection;
    int32_t id;
    void *state;
    bool has_responded;
    bool has_wide_window;
    size_t held_bytes; /* of the request's body: they count against the stream's window */
    LIST_ENTRY(http2_stream) link;
};

/* NULL: the stream has been closed. */
static struct http2_stream *stream_of(nghttp2_session *session, int32_t id)
{
    return nghttp2_session_get_stream_user_data(session, id);
}

static void close_stream(struct http2_stream *s)
{
    nghttp2_session_set_stream_user_data(s->connection->session, s->id, NULL);
    LIST_REMOVE(s, link);
    s->connection->protocol->close(s->state);
    free(s);
}

/* ---- responses ---- */

const char *http2_address(const struct http2_stream *s)
{
    return s->connection->client->peer.address;
}

uint64_t http2_reading_until_ms(const struct http2_stream *s)
{
    return s->connection->client->socket.reading_until_ms;
}

const char *http2_ip(const struct http2_stream *s)
{
    return s->connection->client->peer.ip;
}

bool http2_is_local(const struct http2_stream *s)
{
    return s->connection->client->peer.is_local;
}

const struct certificate *http2_certificate(const struct http2_stream *s)
{
    return s->connection->client->certificate;
}

void http2_set_user(struct http2_stream *s, const char *user)
{
    struct client *c = s->connection->client;

    tenants_assign(&c->loop->clients->tenants, c, user);
}

void http2_request_reconnect(struct http2_stream *s)
{
    http2_go_away(s->connection->client);
}

/* nghttp2 only reads the fields, but its pointers are not const. memcpy drops the qualifier
 * without a warning. */
static void convert_fields(const struct http2_field *fields, size_t count, nghttp2_nv out[HTTP2_FIELDS_MAX])
{
    CHECK(count <= HTTP2_FIELDS_MAX);
    for (size_t i = 0; i < count; i++) {
        out[i] = (nghttp2_nv){
            .namelen = strlen(fields[i].name), .valuelen = fields[i].value.size, .flags = NGHTTP2_NV_FLAG_NO_COPY_NAME};
        memcpy(&out[i].name, &fields[i].name, sizeof out[i].name);
        memcpy(&out[i].value, &fields[i].value.data, sizeof out[i].value);
    }
}

static ssize_t on_read(nghttp2_session *session, int32_t id, uint8_t *buffer, size_t size, uint32_t *flags,
                       nghttp2_data_source *, void *connection)
{
    const struct http2 *h = connection;
    size_t written = 0;

    switch (h->protocol->read(stream_of(session, id)->state, buffer, size, &written)) {
    case HTTP2_BODY_PAUSES:
        CHECK(written == 0);
        return NGHTTP2_ERR_DEFERRED;
    case HTTP2_BODY_FAILS:
        return NGHTTP2_ERR_DEFERRED; /* until the reset is sent */
    case HTTP2_BODY_ENDS:
        *flags = NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM; /* the trailers end it */
        break;
    case HTTP2_BODY_GOES_ON:
        break;
    }
    return (ssize_t)written;
}

void http2_respond(struct http2_stream *s, const struct http2_field *fields, size_t count)
{
    const nghttp2_data_provider body = {.read_callback = on_read};
    nghttp2_nv head[HTTP2_FIELDS_MAX];

    CHECK(!s->has_responded);
    s->has_responded = true;
    convert_fields(fields, count, head);
    nghttp2_submit_response(s->connection->session, s->id, head, count, &body);
    client_wake(s->connection->client);
}

bool http2_has_responded(const struct http2_stream *s)
{
    return s->has_responded;
}

void http2_resume(struct http2_stream *s)
{
    (void)nghttp2_session_resume_data(s->connection->session, s->id); /* it fails unless paused */
    client_wake(s->connection->client);
}

static void release_input(struct http2_stream *s)
{
    (void)nghttp2_session_consume_stream(s->connection->session, s->id, s->held_bytes);
    s->held_bytes = 0;
}

void http2_widen_window(struct http2_stream *s)
{
    if (s->has_wide_window)
        return;
    s->has_wide_window = true;
    (void)nghttp2_session_set_local_window_size(s->connection->session, NGHTTP2_FLAG_NONE, s->id, HTTP2_WINDOW_BYTES);
    client_wake(s->connection->client);
}

/* nghttp2 itself tells the client only of half a window at a time. So the client always has room
 * for a quarter, and short requests cost nothing here. */
void http2_request_input(struct http2_stream *s)
{
    if (s->held_bytes < (s->has_wide_window ? HTTP2_WINDOW_BYTES : HTTP2_FIRST_WINDOW_BYTES) / 4)
        return;
    release_input(s);
    client_wake(s->connection->client);
}

void http2_finish(struct http2_stream *s, const struct http2_field *fields, size_t count)
{
    nghttp2_nv converted[HTTP2_FIELDS_MAX];

    release_input(s); /* some clients send their whole request before they look at the response */
    convert_fields(fields, count, converted);
    if (s->has_responded) {
        nghttp2_submit_trailer(s->connection->session, s->id, converted, count);
    } else {
        nghttp2_submit_response(s->connection->session, s->id, converted, count, NULL);
        client_wake(s->connection->client);
    }
    close_stream(s);
}

void http2_reset(struct http2_stream *s, enum http2_error error)
{
    nghttp2_submit_rst_stream(s->connection->session, NGHTTP2_FLAG_NONE, s->id, error);
    close_stream(s);
}

/* ---- requests ---- */

static int on_begin_headers(nghttp2_session *session, const nghttp2_frame *frame, void *connection)
{
    struct http2 *h = connection;
    struct http2_stream *s;

    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST) /* trailers */
        return 0;
    if (h->is_going_away) /* the GOAWAY refuses this stream, even if it is not sent yet */
        return 0;
    s = xmalloc(sizeof *s); /* calloc bypasses the thread's cache */
    *s = (struct http2_stream){.connection = h, .id = frame->hd.stream_id};
    LIST_INSERT_HEAD(&h->streams, s, link);
    h->client->awaited_ms = h->client->loop->now_ms;
    nghttp2_session_set_stream_user_data(session, s->id, s);
    s->state = h->protocol->open(h->client->listener->http2.context, s);
    return 0;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_size,
                     const uint8_t *value, size_t value_size, uint8_t, void *)
{
    struct http2_stream *s = stream_of(session, frame->hd.stream_id);

    if (s != NULL && frame->headers.cat == NGHTTP2_HCAT_REQUEST)
        s->connection->protocol->header(s->state, view_of(name, name_size), view_of(value, value_size));
    return 0;
}

static int on_data(nghttp2_session *session, uint8_t, int32_t id, const uint8_t *data, size_t size, void *)
{
    struct http2_stream *s = stream_of(session, id);

    if (s == NULL) {
        (void)nghttp2_session_consume(session, id, size);
        return 0;
    }
    /* The window of the connection opens at once, so that one stream holds no other back. */
    (void)nghttp2_session_consume_connection(session, size);
    s->held_bytes += size;
    s->connection->protocol->data(s->state, view_of(data, size));
    return 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *)
{
    struct http2_stream *s = stream_of(session, frame->hd.stream_id);
    const bool is_of_request = frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA;

    if (s != NULL && is_of_request)
        s->connection->protocol->received(s->state, (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0);
    return 0;
}

static int on_stream_close(nghttp2_session *session, int32_t id, uint32_t, void *)
{
    struct http2_stream *s = stream_of(session, id);

    if (s != NULL)
        close_stream(s);
    return 0;
}

/* ---- the connection ---- */

static nghttp2_session *session_new(struct http2 *h)
{
    nghttp2_session_callbacks *callbacks = NULL;
    nghttp2_option *options = NULL;
    nghttp2_session *session = NULL;

    if (nghttp2_session_callbacks_new(&callbacks) != 0 || nghttp2_option_new(&options) != 0)
        DIE("out of memory");
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_close);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_option_set_no_closed_streams(options, 1);
    nghttp2_option_set_no_http_messaging(options, 1); /* etcdctl sends a URL as its :authority */
    nghttp2_option_set_stream_reset_rate_limit(options, HTTP2_RESETS_A_SECOND, HTTP2_RESETS_A_SECOND);
    if (nghttp2_session_server_new2(&session, callbacks, h, options) != 0)
        DIE("out of memory");
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_option_del(options);
    return session;
}

bool http2_begin(struct client *c, struct view input)
{
    const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, HTTP2_STREAMS_MAX},
                                               {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, HTTP2_FIRST_WINDOW_BYTES}};
    const int32_t whole_connection = 0; /* in the place of a stream's id */
    struct http2 *h = xcalloc(1, sizeof *h);

    c->http2 = h;
    h->client = c;
    h->protocol = c->listener->http2.protocol;
    h->session = session_new(h);
    if (nghttp2_submit_settings(h->session, NGHTTP2_FLAG_NONE, settings, countof(settings)) != 0)
        return false;
    if (nghttp2_session_set_local_window_size(h->session, NGHTTP2_FLAG_NONE, whole_connection, HTTP2_WINDOW_BYTES) != 0)
        return false;
    return nghttp2_session_mem_recv(h->session, input.data, input.size) >= 0;
}

/* False: the connection has ended, or the client has broken the protocol. */
static bool receive_frames(struct client *c)
{
    struct clients *all = c->loop->clients;

    /* While the socket takes no output, more input would only queue more frames. */
    for (unsigned piece = 0; piece < HTTP2_RECEIVED_PIECES_MAX && client_flush(c); piece++) {
        int received = client_receive(c, all->scratch, sizeof all->scratch);

        if (received == 0)
            break;
        if (received < 0 || nghttp2_session_mem_recv(c->http2->session, all->scratch, (size_t)received) < 0)
            return false;
    }
    return true;
}

/* Sends many frames with one system call. False: nghttp2 has failed. */
static bool send_frames(struct client *c)
{
    struct bytes *out = &c->loop->http->threads[0].out;
    ssize_t size = 0;

    if (c->socket.output.size > 0)
        return true;
    bytes_reset(out);
    while (out->size < HTTP2_SENT_BYTES_MAX) {
        const uint8_t *frame = NULL;

        size = nghttp2_session_mem_send(c->http2->session, &frame);
        if (size <= 0)
            break;
        bytes_append(out, frame, (size_t)size);
    }
    if (out->size > 0)
        client_write(c, bytes_view(out));
    return size >= 0;
}

bool http2_advance(struct client *c)
{
    struct http2 *h = c->http2;

    CHECK(c->state == CLIENT_HTTP2);
    if (!receive_frames(c) || !send_frames(c))
        return false;
    if (!client_flush(c))
        return true; /* an event will tell of room */
    if (c->socket.may_read || nghttp2_session_want_write(h->session))
        return loop_poll(c->loop, c->socket.fd, &c->source); /* it goes on in the next iteration */
    if (h->is_going_away && !http2_has_streams(c))
        return false;
    return nghttp2_session_want_read(h->session);
}

bool http2_has_streams(const struct client *c)
{
    return !LIST_EMPTY(&c->http2->streams);
}

bool http2_only_waits(const struct client *c)
{
    for (const struct http2_stream *s = LIST_FIRST(&c->http2->streams); s != NULL; s = LIST_NEXT(s, link)) {
        if (!c->http2->protocol->is_waiting(s->state))
            return false;
    }
    return http2_has_streams(c);
}

bool http2_awaits_request(const struct client *c)
{
    const struct http2_protocol *protocol = c->http2->protocol;
    bool awaits = false;

    for (const struct http2_stream *s = LIST_FIRST(&c->http2->streams); s != NULL; s = LIST_NEXT(s, link)) {
        if (protocol->awaits_request(s->state))
            awaits = true;
        else if (!protocol->is_waiting(s->state))
            return false;
    }
    return awaits;
}

bool http2_tick(struct client *c)
{
    struct http2_stream *s = LIST_FIRST(&c->http2->streams);
    bool keeps_up = true;

    while (s != NULL) {
        struct http2_stream *next = LIST_NEXT(s, link); /* the tick may finish the stream */

        if (!c->http2->protocol->tick(s->state))
            keeps_up = false;
        s = next;
    }
    return keeps_up;
}

/* GOAWAY names the last stream that was taken, so the client may repeat later ones elsewhere. */
void http2_go_away(struct client *c)
{
    struct http2 *h = c->http2;

    if (!h->is_going_away)
        nghttp2_submit_goaway(h->session, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(h->session),
                              NGHTTP2_NO_ERROR, NULL, 0);
    h->is_going_away = true;
    client_wake(c);
}

/* The first GOAWAY refuses no stream [RFC 9113 6.8], since not all clients repeat refused ones. */
void http2_retire(struct client *c)
{
    struct http2 *h = c->http2;

    if (h->is_going_away)
        return;
    if (h->notified_ms == 0) {
        h->notified_ms = c->loop->now_ms;
        (void)nghttp2_submit_shutdown_notice(h->session);
        client_wake(c);
    } else if (c->loop->now_ms >= h->notified_ms + HTTP_PARTING_MS) {
        http2_go_away(c);
    }
}

void http2_end(struct client *c)
{
    struct http2_stream *s = LIST_FIRST(&c->http2->streams);

    while (s != NULL) {
        struct http2_stream *next = LIST_NEXT(s, link);

        close_stream(s);
        s = next;
    }
    nghttp2_session_del(c->http2->session);
    free(c->http2);
    c->http2 = NULL;
}

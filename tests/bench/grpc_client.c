#include "grpc_client.h"

#include <arpa/inet.h>
#include <err.h>
#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <stdcountof.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "transport.h"

#define CHANNELS_MAX      16u
#define FRAME_HEADER_SIZE 5u /* u8 compressed, u32 size in big-endian order */
#define TURN_US           100000u
/* Go's client enlarges its windows up to 16 MB by itself. */
#define STREAM_WINDOW     (16 << 20)
#define CONNECTION_WINDOW (64 << 20)

struct grpc_channel {
    struct transport transport;
    nghttp2_session *session;
    struct bytes unsent;
};

static struct grpc_channel channels[CHANNELS_MAX];
static unsigned channel_count;

/* ---- callbacks of nghttp2 ---- */

static ssize_t give_data(nghttp2_session *, int32_t, uint8_t *out, size_t room, uint32_t *flags,
                         nghttp2_data_source *source, void *)
{
    struct grpc_call *call = source->ptr;
    const size_t size = MIN(room, call->out.size - call->sent);

    if (size == 0 && call->is_stream)
        return NGHTTP2_ERR_DEFERRED;
    memcpy(out, call->out.data + call->sent, size);
    call->sent += size;
    if (call->sent == call->out.size && !call->is_stream)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)size;
}

static int on_data(nghttp2_session *session, uint8_t, int32_t stream, const uint8_t *data, size_t size, void *)
{
    struct grpc_call *call = nghttp2_session_get_stream_user_data(session, stream);
    size_t taken = 0;

    bytes_append(&call->in, data, size);
    while (call->in.size - taken >= FRAME_HEADER_SIZE) {
        uint32_t message_size = 0;

        memcpy(&message_size, call->in.data + taken + 1, sizeof message_size);
        message_size = ntohl(message_size);
        if (call->in.size - taken - FRAME_HEADER_SIZE < message_size)
            break;
        call->received(call, view_of(call->in.data + taken + FRAME_HEADER_SIZE, message_size));
        taken += FRAME_HEADER_SIZE + message_size;
    }
    if (taken > 0)
        bytes_consume(&call->in, taken);
    return 0;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_size,
                     const uint8_t *value, size_t value_size, uint8_t, void *)
{
    struct grpc_call *call = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);

    if (view_equal(view_of(name, name_size), view_of_text("grpc-status")))
        call->has_status_ok = view_equal(view_of(value, value_size), view_of_text("0"));
    if (view_equal(view_of(name, name_size), view_of_text("grpc-message")))
        snprintf(call->status_text, sizeof call->status_text, "%.*s", (int)value_size, (const char *)value);
    return 0;
}

static int on_close(nghttp2_session *session, int32_t stream, uint32_t, void *)
{
    struct grpc_call *call = nghttp2_session_get_stream_user_data(session, stream);

    bytes_reset(&call->out);
    call->ended(call, call->has_status_ok);
    return 0;
}

/* ---- channels ---- */

struct grpc_channel *grpc_connect(unsigned port)
{
    const nghttp2_settings_entry window = {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, STREAM_WINDOW};
    nghttp2_session_callbacks *callbacks = NULL;
    struct grpc_channel *c = NULL;

    CHECK(channel_count < CHANNELS_MAX);
    c = &channels[channel_count++];
    bytes_init(&c->unsent, BYTES_NO_LIMIT);
    c->transport = transport_open(port);

    CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    CHECK(nghttp2_session_client_new(&c->session, callbacks, NULL) == 0);
    nghttp2_session_callbacks_del(callbacks);
    CHECK(nghttp2_submit_settings(c->session, NGHTTP2_FLAG_NONE, &window, 1) == 0);
    CHECK(nghttp2_session_set_local_window_size(c->session, NGHTTP2_FLAG_NONE, 0, CONNECTION_WINDOW) == 0);
    return c;
}

static void channel_send(struct grpc_channel *c)
{
    const uint8_t *frames = NULL;
    ssize_t size = 0;

    while ((size = nghttp2_session_mem_send(c->session, &frames)) > 0)
        bytes_append(&c->unsent, frames, (size_t)size);
    if (c->unsent.size > 0)
        bytes_consume(&c->unsent, transport_send(&c->transport, bytes_view(&c->unsent)));
}

static void channel_receive(struct grpc_channel *c)
{
    struct view data;

    do {
        data = transport_receive(&c->transport);
        if (nghttp2_session_mem_recv(c->session, data.data, data.size) < 0)
            errx(1, "the server does not speak HTTP/2");
    } while (data.size > 0 && transport_has_buffered(&c->transport));
}

void grpc_turn(uint64_t latest_us)
{
    const uint64_t now_us = clock_now_us();
    const struct timespec timeout = clock_timespec(latest_us > now_us ? MIN(latest_us - now_us, TURN_US) : 0);
    struct pollfd fds[CHANNELS_MAX];

    for (unsigned i = 0; i < channel_count; i++) {
        channel_send(&channels[i]);
        fds[i] = (struct pollfd){.fd = channels[i].transport.fd, .events = POLLIN};
        if (channels[i].unsent.size > 0)
            fds[i].events |= POLLOUT;
    }
    if (ppoll(fds, channel_count, &timeout, NULL) < 0)
        err(1, "poll");
    for (unsigned i = 0; i < channel_count; i++)
        if ((fds[i].revents & ~POLLOUT) != 0)
            channel_receive(&channels[i]);
}

/* ---- calls ---- */

void grpc_add_message(struct grpc_call *call, struct view message)
{
    const uint32_t size = htonl((uint32_t)message.size);

    call->out.limit = BYTES_NO_LIMIT;
    bytes_append_char(&call->out, 0);
    bytes_append(&call->out, &size, sizeof size);
    bytes_append(&call->out, message.data, message.size);
}

/* nghttp2 copies the texts and does not change them, although its pointers are not const. */
static nghttp2_nv header(const char *name, const char *value)
{
    nghttp2_nv pair = {.namelen = strlen(name), .valuelen = strlen(value)};

    memcpy(&pair.name, &name, sizeof name);
    memcpy(&pair.value, &value, sizeof value);
    return pair;
}

static const char *own_token = "";

void grpc_set_token(const char *token)
{
    own_token = token;
}

void grpc_begin(struct grpc_call *call, const char *path)
{
    const nghttp2_data_provider body = {.source.ptr = call, .read_callback = give_data};
    const nghttp2_nv head[] = {
        header(":method", "POST"),
        header(":scheme", call->channel->transport.tls != NULL ? "https" : "http"),
        header(":path", path),
        header(":authority", "localhost"),
        header("content-type", "application/grpc"),
        header("te", "trailers"),
        header("token", own_token), /* last, so that it can be left out */
    };
    const size_t head_count = countof(head) - (own_token[0] == '\0' ? 1 : 0);

    call->in.limit = BYTES_NO_LIMIT;
    bytes_reset(&call->in);
    call->sent = 0;
    call->has_status_ok = false;
    call->status_text[0] = '\0';
    CHECK(nghttp2_submit_request(call->channel->session, NULL, head, head_count, &body, call) > 0);
}

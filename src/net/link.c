/* link.c -- the frames of a link, in both directions. link_handshake.c opens its connection. */
#include "net/link.h"

#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "net/limits.h"
#include "net/link_private.h"
#include "net/secret.h"
#include "net/socket.h"
#include "net/tls.h"
#include "wire/frame.h"

#define BUFFER_GREETING (FRAME_MAC_HEADER_SIZE + FRAME_GREETING_MAX)

struct link *link_new(void)
{
    struct link *l = xcalloc(1, sizeof *l);

    l->fd = -1;
    l->late.fd = -1;
    l->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    atomic_init(&l->interrupted, false);
    l->checksum = checksum_stream_new(0);
    return l;
}

void link_close(struct link *l)
{
    tls_free(l->tls);
    l->tls = NULL;
    socket_close(l->fd);
    l->fd = -1;
    free(l->data);
    l->data = NULL;
    l->capacity = 0;
    l->begin = 0;
    l->end = 0;
    l->accepted = false;
    l->drained = false;
    l->authenticated = false;
    l->progress = (struct link_progress){};
}

void link_free(struct link *l)
{
    if (l == NULL)
        return;
    link_close(l);
    socket_clear_attempt(&l->late);
    socket_close(l->wake);
    checksum_stream_free(l->checksum);
    tls_context_free(l->context);
    explicit_bzero(l, sizeof *l); /* the keys */
    free(l);
}

void link_set_secret(struct link *l, const struct secret *secret)
{
    l->secret = *secret;
}

void link_report_progress(struct link *l, struct link_progress progress)
{
    l->progress = progress;
}

bool link_is_open(const struct link *l)
{
    return l->fd >= 0;
}

struct round_trip link_round_trip(const struct link *l)
{
    return link_is_open(l) ? socket_round_trip(l->fd) : (struct round_trip){};
}

void link_interrupt(struct link *l)
{
    atomic_store(&l->interrupted, true);
    /* It fails only if nothing waits for it: `wake` is missing, or already readable with a full
     * counter. */
    (void)eventfd_write(l->wake, 1);
}

void link_reset(struct link *l)
{
    uint64_t count;

    link_close(l);
    if (l->wake < 0)
        l->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    (void)eventfd_read(l->wake, &count);
    atomic_store(&l->interrupted, false);
}

bool link_is_usable(struct link *l)
{
    return link_is_open(l) && !atomic_load(&l->interrupted);
}

struct socket_wait link_wait(const struct link *l, int timeout_ms)
{
    return socket_wait_for(timeout_ms, l->wake);
}

/* Adds the time that a payload takes on a slow connection, so that a large entry can be sent. */
static struct socket_wait allow_for(struct socket_wait w, size_t size)
{
    if (w.until_ms != SOCKET_FOREVER)
        w.until_ms += size / LINK_RATE_MIN;
    return w;
}

enum err link_close_on_error(struct link *l, enum err err)
{
    if (err != 0)
        link_close(l);
    return err;
}

enum err link_io_error(const struct link *l, enum err err)
{
    if (l->tls == NULL)
        return err;
    if (err == ERR_IO)
        return ERR_CLOSED; /* the connection ended without close_notify */
    if (err == ERR_REFUSED || err == ERR_MALFORMED)
        return ERR_IN_TRANSIT; /* an alert, or a record that does not parse or decrypt */
    return err;
}

static bool has_mac(const struct link *l, enum frame_type type)
{
    return l->authenticated && type != FRAME_UNAUTHENTICATED;
}

static size_t header_size(const struct link *l, enum frame_type type)
{
    return has_mac(l, type) ? FRAME_MAC_HEADER_SIZE : FRAME_HEADER_SIZE;
}

/* ---- receiving frames ---- */

/* Makes space for a frame of `size` bytes from `begin` on. The memory of a large frame is freed
 * once nothing is left in the buffer and nothing more is waiting, so that several large frames in a
 * row share it. */
static void reserve(struct link *l, size_t size)
{
    const size_t have = l->end - l->begin;
    /* A connection that has not been accepted yet may be anyone's, so it gets little memory. */
    const size_t min = l->accepted ? LINK_BUFFER_BYTES : BUFFER_GREETING;
    const size_t wanted = MAX(size, min);
    const bool idle = have == 0 && l->drained;

    if (l->begin > 0 && have > 0)
        memmove(l->data, l->data + l->begin, have);
    l->begin = 0;
    l->end = have;
    if (l->capacity < wanted || (l->capacity > wanted && idle)) {
        l->data = xrealloc(l->data, wanted);
        l->capacity = wanted;
    }
}

static bool tls_has_bytes(const struct link *l)
{
    return l->tls != NULL && tls_pending(l->tls) != 0;
}

/* Reads what has arrived, at least one byte. `size`: that of the frame at l->begin. */
static enum err fill(struct link *l, size_t size, struct socket_wait w)
{
    size_t got = 0;
    enum err err = 0;

    reserve(l, size);
    if (l->drained)
        err = socket_await(l->fd, POLLIN, w);
    if (err == 0)
        err = tls_read_some(l->tls, l->fd, l->data + l->end, l->capacity - l->end, w, &got);
    if (err != 0)
        return link_io_error(l, err);
    l->end += got;
    l->drained = l->end < l->capacity && !tls_has_bytes(l);
    l->has_read = true;
    return 0;
}

/* Bytes also count if they cannot be read yet: those of an incomplete TLS record, and those behind
 * a lost segment, whose retransmission waits in the queue of the slow link. */
static void end_period(struct link *l)
{
    const uint32_t segments = socket_segments_received(l->fd);

    if (l->has_read || segments != l->segments)
        l->progress.report(l->progress.context);
    l->segments = segments;
    l->has_read = false;
    l->progress_at = clock_now_ms() + l->progress.period_ms;
}

/* As fill, but it may return without a byte at the end of a period. */
static enum err fill_and_report(struct link *l, size_t size, struct socket_wait w)
{
    enum err err;

    if (l->progress.report == NULL || w.until_ms <= l->progress_at)
        return fill(l, size, w);
    if (clock_now_ms() >= l->progress_at)
        end_period(l);
    w.until_ms = l->progress_at;
    err = fill(l, size, w);
    return err == ERR_TIMEOUT ? 0 : err;
}

/* Waits for the first byte of a frame without reading it, which would wait for a whole TLS
 * record. */
static enum err await_first_byte(struct link *l, int timeout_ms)
{
    if (l->begin < l->end || tls_has_bytes(l))
        return 0;
    reserve(l, FRAME_HEADER_SIZE);
    l->drained = false;
    return socket_await(l->fd, POLLIN, link_wait(l, timeout_ms));
}

/* Whether the MAC or else the checksum of the complete frame at l->begin is right. */
static bool is_intact(struct link *l, const struct frame_header *h)
{
    uint8_t *header = l->data + l->begin;
    uint8_t *payload = header + header_size(l, h->type);
    const struct iovec covered[] = {{header, FRAME_FIELDS_SIZE}, {payload, h->size}};

    if (has_mac(l, h->type))
        return mac_matches(&l->in_mac, covered, 2, header + FRAME_FIELDS_SIZE);
    return frame_verify(header, view_of(payload, h->size)) == 0;
}

enum err link_take_frame(struct link *l, const struct frame_header *h, struct view *payload)
{
    const size_t size = header_size(l, h->type);

    if (!is_intact(l, h))
        return ERR_IN_TRANSIT;
    *payload = view_of(l->data + l->begin + size, h->size);
    l->begin += size + h->size;
    return 0;
}

enum err link_await_frame(struct link *l, uint32_t limit, struct socket_wait w, struct frame_header *h)
{
    enum err err = 0;

    while (err == 0 && l->end - l->begin < FRAME_HEADER_SIZE)
        err = fill_and_report(l, FRAME_HEADER_SIZE, w);
    if (err == 0)
        err = frame_header_decode(l->data + l->begin, limit, h);
    while (err == 0 && l->end - l->begin < header_size(l, h->type) + h->size)
        err = fill_and_report(l, header_size(l, h->type) + h->size, allow_for(w, h->size));
    return err;
}

enum err link_receive(struct link *l, int timeout_ms, enum frame_type *type, struct view *payload)
{
    struct frame_header h = {};
    enum err err = link_is_usable(l) ? 0 : ERR_CLOSED;

    if (err == 0)
        err = await_first_byte(l, timeout_ms);
    l->progress_at = clock_now_ms() + l->progress.period_ms;
    if (err == 0)
        err = link_await_frame(l, FRAME_PAYLOAD_MAX, link_wait(l, LINK_FRAME_TIMEOUT_MS), &h);
    if (err == ERR_MALFORMED) /* the handshake has shown that the other end speaks this protocol */
        err = ERR_IN_TRANSIT;
    if (err == 0)
        err = link_take_frame(l, &h, payload);
    if (err == 0)
        *type = h.type;
    return link_close_on_error(l, err);
}

/* Whether a frame of this type may carry this refusal while the connecting end waits for a frame
 * of the type `expected`. */
static bool may_refuse(enum frame_type type, const struct refusal *r, enum frame_type expected)
{
    const bool greeting_is_over = expected == FRAME_REFUSED;

    /* A frame without MAC may come from anyone, so it has one meaning, and only in the greeting. */
    if (type == FRAME_UNAUTHENTICATED)
        return r->reason == REFUSAL_SECRET && !greeting_is_over;
    /* No frame has a MAC before the nonces are exchanged. */
    return expected != FRAME_CHALLENGE;
}

enum err link_read_response(struct link *l, enum frame_type expected, struct socket_wait w, struct view *payload,
                            struct refusal *refusal)
{
    struct frame_header h = {};
    struct refusal found;
    enum err err = link_await_frame(l, FRAME_GREETING_MAX, w, &h);

    if (err == 0)
        err = link_take_frame(l, &h, payload);
    if (err != 0)
        return err;
    if (h.type != FRAME_REFUSED && h.type != FRAME_UNAUTHENTICATED)
        return h.type == expected ? 0 : ERR_MALFORMED;
    if (refusal_decode(*payload, &found) != 0 || !may_refuse(h.type, &found, expected))
        return ERR_MALFORMED;
    *refusal = found;
    return ERR_REFUSED;
}

/* ---- sending frames ---- */

/* Prepares a frame. Header and parts are sent by one system call; checksum or MAC are computed over
 * the parts in place. */
static void begin_frame(struct link *l, enum frame_type type, const struct iovec *parts, int count)
{
    CHECK(count >= 0);
    CHECK(count <= LINK_PARTS_MAX);
    l->size = 0;
    l->parts[0] = (struct iovec){.iov_base = l->header, .iov_len = FRAME_FIELDS_SIZE};
    for (int i = 0; i < count; i++) {
        CHECK(parts[i].iov_len <= FRAME_PAYLOAD_MAX - l->size);
        l->size += parts[i].iov_len;
        l->parts[i + 1] = parts[i];
    }
    if (!has_mac(l, type)) {
        checksum_stream_reset(l->checksum, 0);
        for (int i = 0; i < count; i++)
            checksum_stream_add(l->checksum, parts[i].iov_base, parts[i].iov_len);
        frame_header_encode(type, (uint32_t)l->size, checksum_stream_value(l->checksum), l->header);
    } else {
        frame_fields_encode(type, (uint32_t)l->size, l->header);
        mac_make(&l->out_mac, l->parts, count + 1, l->header + FRAME_FIELDS_SIZE);
    }
    l->parts[0].iov_len = header_size(l, type);
    l->rest = l->parts;
    l->rest_count = count + 1;
}

static enum err send_rest(struct link *l, struct socket_wait w)
{
    return link_io_error(l, tls_write_all(l->tls, l->fd, l->rest, l->rest_count, allow_for(w, l->size)));
}

enum err link_send_frame(struct link *l, enum frame_type type, struct iovec payload, struct socket_wait w)
{
    begin_frame(l, type, &payload, 1);
    return send_rest(l, w);
}

/* Checks, without waiting, whether the other end has sent a refusal. After its welcome it may send
 * nothing else. */
static enum err look_for_refusal(struct link *l, struct refusal *refusal)
{
    const struct socket_wait long_past = {.until_ms = 0, .wake = l->wake};
    struct view payload;
    enum err err;

    if (!link_is_usable(l))
        return ERR_CLOSED;
    err = link_read_response(l, FRAME_REFUSED, long_past, &payload, refusal);

    return err == ERR_TIMEOUT ? 0 : err;
}

/* Turns ERR_CLOSED into ERR_REFUSED if the other end sent a refusal before it closed. */
static enum err finish_send(struct link *l, enum err err, struct refusal *refusal)
{
    if (err == ERR_CLOSED && look_for_refusal(l, refusal) == ERR_REFUSED)
        err = ERR_REFUSED;
    return link_close_on_error(l, err);
}

enum err link_check(struct link *l, struct refusal *refusal)
{
    return link_close_on_error(l, look_for_refusal(l, refusal));
}

int link_send_now(struct link *l, enum frame_type type, struct iovec *parts, int count, struct refusal *refusal)
{
    enum err err = link_check(l, refusal);

    if (err != 0)
        return err;
    begin_frame(l, type, parts, count);
    err = link_io_error(l, tls_write_now(l->tls, l->fd, &l->rest, &l->rest_count));
    if (err == ERR_TIMEOUT)
        return LINK_UNSENT;
    return finish_send(l, err, refusal);
}

/* A full socket accepts even a short frame only after much of its queue has left. */
enum err link_send_rest(struct link *l, int timeout_ms, struct refusal *refusal)
{
    const struct socket_wait w = allow_for(link_wait(l, timeout_ms), socket_queued_bytes(l->fd));

    return finish_send(l, send_rest(l, w), refusal);
}

enum err link_send(struct link *l, enum frame_type type, struct iovec *parts, int count, int timeout_ms,
                   struct refusal *refusal)
{
    int err = link_send_now(l, type, parts, count, refusal);

    if (err != LINK_UNSENT)
        return err;
    return link_send_rest(l, timeout_ms, refusal);
}

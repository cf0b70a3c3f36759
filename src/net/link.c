#include "net/link_private.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "base/check.h"

#define DRAIN_MS    500 /* limits in time and bytes for reading on before a close */
#define DRAIN_BYTES (1u << 20)

struct link *link_new(void)
{
    struct link *l = xcalloc(1, sizeof *l);

    l->fd = -1;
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
    l->capacity = l->begin = l->end = l->in_use = 0;
    l->drained = false;
    l->authenticated = false;
}

void link_free(struct link *l)
{
    if (l == NULL)
        return;
    link_close(l);
    socket_close(l->wake);
    checksum_stream_free(l->checksum);
    mac_free(l->in_mac);
    mac_free(l->out_mac);
    tls_context_free(l->context);
    free(l);
}

void link_set_secret(struct link *l, const struct secret *secret)
{
    l->secret = *secret;
}

bool link_is_open(const struct link *l)
{
    return l->fd >= 0;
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
    if (w.until_ms != UINT64_MAX)
        w.until_ms += size / LINK_RATE_MIN;
    return w;
}

int link_close_on_error(struct link *l, int err)
{
    if (err != 0)
        link_close(l);
    return err;
}

int link_error_of_tls(int err)
{
    return err == ERR_IO ? ERR_CLOSED : err == ERR_REFUSED ? ERR_CORRUPT : err;
}

static int io_error(const struct link *l, int err)
{
    return l->tls != NULL ? link_error_of_tls(err) : err;
}

static size_t header_size(const struct link *l, enum frame_type type)
{
    return l->authenticated && type != FRAME_UNAUTHENTICATED ? FRAME_MAC_HEADER_SIZE : FRAME_HEADER_SIZE;
}

/* ---- receiving frames ---- */

/* Makes space for a frame of `size` bytes from `begin` on. The memory of a large frame is freed
 * once nothing is left in the buffer and nothing more is waiting, so that several large frames in a
 * row share it. */
static void reserve(struct link *l, size_t size)
{
    size_t have = l->end - l->begin;
    size_t wanted = size > l->min_capacity ? size : l->min_capacity;

    if (l->begin > 0 && have > 0)
        memmove(l->data, l->data + l->begin, have);
    l->begin = 0;
    l->end = have;
    if (l->capacity >= wanted && (l->capacity == wanted || have > 0 || !l->drained))
        return;
    l->data = xrealloc(l->data, wanted);
    l->capacity = wanted;
}

int link_fill(struct link *l, size_t size, struct socket_wait w)
{
    size_t got = 0;
    int err = 0;

    reserve(l, size);
    if (l->drained)
        err = socket_await(l->fd, POLLIN, w);
    if (err == 0)
        err = tls_read_some(l->tls, l->fd, l->data + l->end, l->capacity - l->end, w, &got);
    if (err != 0)
        return io_error(l, err);
    l->end += got;
    l->drained = l->end < l->capacity && (l->tls == NULL || tls_pending(l->tls) == 0);
    return 0;
}

static int verify(struct link *l, const uint8_t *header, enum frame_type type, struct view payload)
{
    if (header_size(l, type) == FRAME_HEADER_SIZE)
        return frame_verify(header, payload);
    mac_next(l->in_mac);
    mac_add(l->in_mac, header, FRAME_FIELDS_SIZE);
    mac_add(l->in_mac, payload.data, payload.size);
    return mac_matches(l->in_mac, header + FRAME_FIELDS_SIZE) ? 0 : ERR_CORRUPT;
}

int link_take_frame(struct link *l, const struct frame_header *h, enum frame_type *type, struct view *payload)
{
    const uint8_t *header = l->data + l->begin;
    struct view found = view_of(header + header_size(l, h->type), h->size);
    int err = verify(l, header, h->type, found);

    if (err != 0)
        return err;
    l->in_use = header_size(l, h->type) + (size_t)h->size;
    *type = h->type;
    *payload = found;
    return 0;
}

void link_release_frame(struct link *l)
{
    l->begin += l->in_use;
    l->in_use = 0;
}

int link_await_frame(struct link *l, uint32_t limit, struct socket_wait w, struct frame_header *h)
{
    int err = 0;

    while (err == 0 && l->end - l->begin < FRAME_HEADER_SIZE)
        err = link_fill(l, FRAME_HEADER_SIZE, w);
    if (err == 0)
        err = frame_header_decode(l->data + l->begin, limit, h);
    while (err == 0 && l->end - l->begin < header_size(l, h->type) + h->size)
        err = link_fill(l, header_size(l, h->type) + h->size, allow_for(w, h->size));
    return err;
}

int link_read_frame(struct link *l, uint32_t limit, struct socket_wait w, enum frame_type *type, struct view *payload)
{
    struct frame_header h = {0};
    int err = link_await_frame(l, limit, w, &h);

    return err == 0 ? link_take_frame(l, &h, type, payload) : err;
}

int link_receive(struct link *l, int timeout_ms, enum frame_type *type, struct view *payload)
{
    int err = 0;

    if (!link_is_usable(l))
        return link_close_on_error(l, ERR_CLOSED);
    link_release_frame(l);
    if (l->begin == l->end)
        err = link_fill(l, FRAME_HEADER_SIZE, link_wait(l, timeout_ms));
    if (err == 0)
        err = link_read_frame(l, FRAME_PAYLOAD_MAX, link_wait(l, LINK_FRAME_TIMEOUT_MS), type, payload);
    return link_close_on_error(l, err);
}

/* ---- sending frames ---- */

/* This function and the next cover l->parts[1] .. l->parts[count]. */
static void end_with_checksum(struct link *l, enum frame_type type, int count)
{
    checksum_stream_reset(l->checksum, 0);
    for (int i = 1; i <= count; i++)
        checksum_stream_add(l->checksum, l->parts[i].iov_base, l->parts[i].iov_len);
    frame_header_encode(type, (uint32_t)l->size, checksum_stream_value(l->checksum), l->header);
}

static void end_with_mac(struct link *l, enum frame_type type, int count)
{
    frame_fields_encode(type, (uint32_t)l->size, l->header);
    mac_next(l->out_mac);
    mac_add(l->out_mac, l->header, FRAME_FIELDS_SIZE);
    for (int i = 1; i <= count; i++)
        mac_add(l->out_mac, l->parts[i].iov_base, l->parts[i].iov_len);
    mac_make(l->out_mac, l->header + FRAME_FIELDS_SIZE);
}

/* Prepares a frame. Header and parts are sent by one system call; checksum or MAC are computed over
 * the parts in place. */
static void begin_frame(struct link *l, enum frame_type type, const struct iovec *parts, int count)
{
    CHECK(count >= 0);
    CHECK(count <= LINK_PARTS_MAX);
    l->size = 0;
    l->parts[0] = (struct iovec){.iov_base = l->header, .iov_len = header_size(l, type)};
    for (int i = 0; i < count; i++) {
        CHECK(parts[i].iov_len <= FRAME_PAYLOAD_MAX - l->size);
        l->size += parts[i].iov_len;
        l->parts[i + 1] = parts[i];
    }
    if (header_size(l, type) == FRAME_HEADER_SIZE)
        end_with_checksum(l, type, count);
    else
        end_with_mac(l, type, count);
    l->rest = l->parts;
    l->rest_count = count + 1;
}

static int send_rest(struct link *l, struct socket_wait w)
{
    return io_error(l, tls_write_all(l->tls, l->fd, l->rest, l->rest_count, allow_for(w, l->size)));
}

int link_send_frame(struct link *l, enum frame_type type, const struct iovec *parts, int count, struct socket_wait w)
{
    begin_frame(l, type, parts, count);
    return send_rest(l, w);
}

/* ---- refusals, sending and closing ---- */

int link_decode_refusal(struct view payload, struct refusal *out)
{
    int err = refusal_decode(payload, out);

    return err == 0 ? ERR_REFUSED : err;
}

/* Checks, without waiting, whether the other end has sent a refusal. After its welcome it may send
 * nothing else. */
static int look_for_refusal(struct link *l, struct refusal *refusal)
{
    const struct socket_wait long_past = {.until_ms = 0, .wake = l->wake};
    enum frame_type type;
    struct view payload;
    int err = link_read_frame(l, FRAME_GREETING_MAX, long_past, &type, &payload);

    if (err != 0)
        return err == ERR_TIMEOUT ? 0 : err;
    return type == FRAME_REFUSED ? link_decode_refusal(payload, refusal) : ERR_MALFORMED;
}

const struct welcome *link_welcomed(const struct link *l)
{
    return &l->welcomed;
}

/* Turns ERR_CLOSED into ERR_REFUSED if the other end sent a refusal before it closed. */
static int finish_send(struct link *l, int err, struct refusal *refusal)
{
    if (err == ERR_CLOSED && look_for_refusal(l, refusal) == ERR_REFUSED)
        err = ERR_REFUSED;
    return link_close_on_error(l, err);
}

int link_send_now(struct link *l, enum frame_type type, struct iovec *parts, int count, struct refusal *refusal)
{
    int err = link_is_usable(l) ? look_for_refusal(l, refusal) : ERR_CLOSED;

    if (err != 0)
        return link_close_on_error(l, err);
    begin_frame(l, type, parts, count);
    err = io_error(l, tls_write_now(l->tls, l->fd, &l->rest, &l->rest_count));
    return err == ERR_TIMEOUT ? LINK_UNSENT : finish_send(l, err, refusal);
}

int link_send_rest(struct link *l, int timeout_ms, struct refusal *refusal)
{
    return finish_send(l, send_rest(l, link_wait(l, timeout_ms)), refusal);
}

int link_send(struct link *l, enum frame_type type, struct iovec *parts, int count, int timeout_ms,
              struct refusal *refusal)
{
    int err = link_send_now(l, type, parts, count, refusal);

    return err == LINK_UNSENT ? link_send_rest(l, timeout_ms, refusal) : err;
}

bool link_is_dead(struct link *l, struct refusal *refusal)
{
    int err = ERR_CLOSED;

    memset(refusal, 0, sizeof *refusal);
    if (link_is_usable(l))
        err = look_for_refusal(l, refusal);
    return link_close_on_error(l, err) != 0;
}

/* Closing a socket with unread input sends a reset, which can destroy data that the other end has
 * not read yet. */
void link_close_gracefully(struct link *l)
{
    struct socket_wait w = link_wait(l, DRAIN_MS);
    size_t total = 0;
    size_t got = 0;

    socket_finish(l->fd);
    link_release_frame(l);
    l->begin = l->end = 0;
    reserve(l, FRAME_HEADER_SIZE);
    while (total < DRAIN_BYTES && socket_read_some(l->fd, l->data, l->capacity, w, &got) == 0)
        total += got;
    link_close(l);
}

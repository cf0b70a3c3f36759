#include "net/link.h"

#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "net/tls.h"

#define BUFFER_GREETING (FRAME_MAC_HEADER_SIZE + FRAME_GREETING_MAX)
#define BUFFER_MESSAGES 65536

/* Only the owner's thread uses the fields, except `wake` and `interrupted`. link_interrupt, called
 * by another thread, must not use the descriptor, which the owner may be closing or opening at that
 * moment. It sets a flag for later calls and makes `wake` readable for good, which every wait polls
 * together with the socket. So no lock is needed. */
struct link {
    int fd;   /* -1: closed */
    int wake; /* -1: no descriptor was available */
    atomic_bool interrupted;

    uint8_t *data; /* received, not yet used: data[begin] .. data[end - 1] */
    size_t capacity, begin, end;
    size_t min_capacity; /* least capacity to keep: small until the greeting was accepted */
    bool drained;        /* the last read left nothing in the socket: wait before the next one */

    struct welcome welcomed;
    struct checksum_stream *checksum;
    struct secret secret; /* for the next connection */
    unsigned key;         /* changes after each refusal, so that all keys are tried */
    struct mac in_mac, out_mac;
    bool authenticated;          /* this connection uses them */
    struct tls_psk psk;          /* of this connection, if it is authenticated */
    struct tls_context *context; /* of `psk`; NULL: not needed yet */
    struct tls *tls;             /* NULL: not encrypted */

    uint8_t header[FRAME_MAC_HEADER_SIZE]; /* of the frame being sent */
    struct iovec parts[LINK_PARTS_MAX + 1];
    size_t size;        /* of its payload */
    struct iovec *rest; /* what the socket has not accepted yet: rest_count elements of parts */
    int rest_count;
};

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
    l->capacity = l->begin = l->end = 0;
    l->min_capacity = BUFFER_GREETING;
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
    tls_context_free(l->context);
    explicit_bzero(l, sizeof *l); /* the keys */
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

static bool is_usable(struct link *l)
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

static int close_on_error(struct link *l, int err)
{
    if (err != 0)
        link_close(l);
    return err;
}

/* An error of TLS as that of a socket. */
static int io_error(const struct link *l, int err)
{
    return l->tls == NULL ? err : err == ERR_IO ? ERR_CLOSED : err == ERR_REFUSED ? ERR_CORRUPT : err;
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

/* Reads what has arrived, at least one byte. `size`: that of the frame at l->begin. */
static int fill(struct link *l, size_t size, struct socket_wait w)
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

/* Verifies the complete frame at l->begin and moves on. *payload is valid until the next fill. */
static int take_frame(struct link *l, const struct frame_header *h, struct view *payload)
{
    const size_t size = header_size(l, h->type);
    uint8_t *header = l->data + l->begin;
    const struct iovec covered[] = {{header, FRAME_FIELDS_SIZE}, {header + size, h->size}};

    if (size == FRAME_HEADER_SIZE ? frame_verify(header, view_of(header + size, h->size)) != 0
                                  : !mac_matches(&l->in_mac, covered, 2, header + FRAME_FIELDS_SIZE))
        return ERR_CORRUPT;
    l->begin += size + h->size;
    *payload = view_of(header + size, h->size);
    return 0;
}

/* Reads until the frame at l->begin is complete. */
static int await_frame(struct link *l, uint32_t limit, struct socket_wait w, struct frame_header *h)
{
    int err = 0;

    while (err == 0 && l->end - l->begin < FRAME_HEADER_SIZE)
        err = fill(l, FRAME_HEADER_SIZE, w);
    if (err == 0)
        err = frame_header_decode(l->data + l->begin, limit, h);
    while (err == 0 && l->end - l->begin < header_size(l, h->type) + h->size)
        err = fill(l, header_size(l, h->type) + h->size, allow_for(w, h->size));
    return err;
}

int link_receive(struct link *l, int timeout_ms, enum frame_type *type, struct view *payload)
{
    struct frame_header h = {0};
    int err = is_usable(l) ? 0 : ERR_CLOSED;

    if (err == 0 && l->begin == l->end)
        err = fill(l, FRAME_HEADER_SIZE, link_wait(l, timeout_ms));
    if (err == 0)
        err = await_frame(l, FRAME_PAYLOAD_MAX, link_wait(l, LINK_FRAME_TIMEOUT_MS), &h);
    if (err == 0)
        err = take_frame(l, &h, payload);
    if (err == 0)
        *type = h.type;
    return close_on_error(l, err);
}

/* Reads a frame from the accepting end: one of the type `expected`, or a refusal (ERR_REFUSED). */
static int read_reply(struct link *l, enum frame_type expected, struct socket_wait w, struct view *payload,
                      struct refusal *refusal)
{
    struct frame_header h = {0};
    struct refusal found;
    int err = await_frame(l, FRAME_GREETING_MAX, w, &h);

    if (err == 0)
        err = take_frame(l, &h, payload);
    if (err != 0 || (h.type == expected && h.type != FRAME_REFUSED))
        return err;
    if ((h.type != FRAME_REFUSED && h.type != FRAME_UNAUTHENTICATED) || refusal_decode(*payload, &found) != 0)
        return ERR_MALFORMED;
    /* A frame without MAC may come from anyone, so it has one meaning, and only in the greeting.
     * No frame has a MAC before the nonces are exchanged. */
    if (h.type == FRAME_UNAUTHENTICATED && (found.reason != REFUSAL_SECRET || expected == FRAME_REFUSED))
        return ERR_MALFORMED;
    if (h.type == FRAME_REFUSED && expected == FRAME_CHALLENGE)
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
    if (header_size(l, type) == FRAME_HEADER_SIZE) {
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

static int send_rest(struct link *l, struct socket_wait w)
{
    return io_error(l, tls_write_all(l->tls, l->fd, l->rest, l->rest_count, allow_for(w, l->size)));
}

/* Checks, without waiting, whether the other end has sent a refusal. After its welcome it may send
 * nothing else. */
static int look_for_refusal(struct link *l, struct refusal *refusal)
{
    const struct socket_wait long_past = {.until_ms = 0, .wake = l->wake};
    struct view payload;
    int err = is_usable(l) ? read_reply(l, FRAME_REFUSED, long_past, &payload, refusal) : ERR_CLOSED;

    return err == ERR_TIMEOUT ? 0 : err;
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
    return close_on_error(l, err);
}

int link_send_now(struct link *l, enum frame_type type, struct iovec *parts, int count, struct refusal *refusal)
{
    int err = look_for_refusal(l, refusal);

    if (err != 0)
        return close_on_error(l, err);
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

/* ---- how a link begins: nonces, if there is a secret, then hello, and welcome or refusal ---- */

/* Ends the present connection; 0 if a new one may begin. */
static int make_free(struct link *l)
{
    link_close(l);
    if (atomic_load(&l->interrupted))
        return ERR_CLOSED;
    return l->wake < 0 ? ERR_NO_RESOURCES : 0;
}

/* `ours`: this end of the connection. */
static void begin_macs(struct link *l, const uint8_t key[SECRET_KEY_SIZE], const struct nonces *n, enum mac_side ours)
{
    mac_begin(&l->in_mac, key, n, ours == MAC_CALLER ? MAC_CALLED : MAC_CALLER);
    mac_begin(&l->out_mac, key, n, ours);
    l->authenticated = true;
    memcpy(l->psk.key, key, sizeof l->psk.key);
    memcpy(l->psk.identity, n, sizeof l->psk.identity);
}

/* Encrypts an authenticated link if both ends can. The MACs of hello and welcome cover the
 * version, so nobody in between can lower it. */
static int begin_tls(struct link *l, enum mac_side ours, uint16_t version, struct socket_wait w)
{
    int err;

    if (!l->authenticated || version < PROTOCOL_VERSION_TLS)
        return 0;
    if (l->begin != l->end) /* these would pass for bytes that were encrypted */
        return ERR_MALFORMED;
    if (l->context == NULL)
        l->context = tls_context_psk(&l->psk);
    l->tls = ours == MAC_CALLER ? tls_connect(l->context, l->fd, NULL) : tls_accept(l->context, l->fd);
    l->authenticated = false;
    while ((err = tls_handshake(l->tls)) == ERR_TIMEOUT && (err = socket_await(l->fd, tls_awaits(l->tls), w)) == 0)
        ;
    l->drained = tls_pending(l->tls) == 0; /* the handshake may have read more */
    return io_error(l, err);
}

/* Sends an encoded greeting, and frees it. */
static int send_greeting(struct link *l, enum frame_type type, struct bytes *greeting, struct socket_wait w)
{
    int err;

    CHECK(!greeting->overflow);
    begin_frame(l, type, &(struct iovec){greeting->data, greeting->size}, 1);
    err = is_usable(l) ? send_rest(l, w) : ERR_CLOSED;
    bytes_clear(greeting);
    return err;
}

/* ---- connecting side ---- */

/* Exchanges nonces; all later frames have a MAC. */
static int challenge(struct link *l, struct socket_wait w, struct refusal *refusal)
{
    struct nonces nonces;
    struct view payload = {NULL, 0};
    int err;

    nonce_make(nonces.caller);
    begin_frame(l, FRAME_CHALLENGE, &(struct iovec){nonces.caller, sizeof nonces.caller}, 1);
    err = send_rest(l, w);
    if (err == 0)
        err = read_reply(l, FRAME_CHALLENGE, w, &payload, refusal);
    if (err != 0 || payload.size != sizeof nonces.called)
        return err != 0 ? err : ERR_MALFORMED;
    memcpy(nonces.called, payload.data, sizeof nonces.called);
    begin_macs(l, l->secret.keys[l->key % l->secret.count], &nonces, MAC_CALLER);
    return 0;
}

/* Sends the hello and reads the reply. */
static int greet(struct link *l, const struct hello *hello, struct socket_wait w, struct refusal *refusal)
{
    struct bytes out = {.limit = FRAME_GREETING_MAX};
    struct view payload = {NULL, 0};
    struct welcome welcome;
    int err;

    hello_encode(hello, &out);
    err = send_greeting(l, FRAME_HELLO, &out, w);
    if (err == 0)
        err = read_reply(l, FRAME_WELCOME, w, &payload, refusal);
    if (err == 0)
        err = welcome_decode(payload, &welcome);
    if (err != 0)
        return err;
    if (welcome.version < hello->version_min || welcome.version > hello->version_max)
        return ERR_MALFORMED;
    if (hello->to != 0 && welcome.id != hello->to)
        return ERR_MALFORMED;
    l->welcomed = welcome;
    return begin_tls(l, MAC_CALLER, welcome.version, w);
}

int link_open(struct link *l, const struct address *to, const struct hello *hello, int timeout_ms,
              struct refusal *refusal)
{
    struct socket_wait w = link_wait(l, timeout_ms);
    int err = make_free(l);

    if (err == 0)
        err = socket_connect(to, w, &l->fd);
    if (err == 0 && l->secret.count > 0)
        err = challenge(l, w, refusal);
    if (err == 0)
        err = greet(l, hello, w, refusal);
    l->key += err == ERR_REFUSED && refusal->reason == REFUSAL_SECRET;
    return close_on_error(l, err);
}

/* ---- accepting side ---- */

/* Sends the reason in a frame without MAC, which the other end could not verify. */
static int refuse_unverified(struct link *l, const char *text, struct socket_wait w)
{
    struct refusal refusal = {.reason = REFUSAL_SECRET};
    struct bytes out = {.limit = FRAME_GREETING_MAX};

    snprintf(refusal.text, sizeof refusal.text, "%s", text);
    refusal_encode(&refusal, &out);
    (void)send_greeting(l, FRAME_UNAUTHENTICATED, &out, w);
    return ERR_PERMISSION;
}

static int read_hello(struct link *l, const struct nonces *nonces, struct socket_wait w, struct hello *hello)
{
    struct frame_header h = {0};
    struct view payload = {NULL, 0};
    int err;

    l->authenticated = nonces != NULL;
    err = await_frame(l, FRAME_GREETING_MAX, w, &h);
    if (err != 0)
        return err;
    if (h.type == FRAME_CHALLENGE && l->secret.count == 0)
        return refuse_unverified(l, "this member was started without -secret", w);
    if (h.type != FRAME_HELLO)
        return ERR_MALFORMED;
    if (nonces == NULL && l->secret.count > 0)
        return refuse_unverified(l, "the members here share a secret: start this one with -secret, too", w);
    if (nonces == NULL)
        return take_frame(l, &h, &payload) == 0 ? hello_decode(payload, hello) : ERR_CORRUPT;
    for (unsigned i = 0; i < l->secret.count; i++) {
        begin_macs(l, l->secret.keys[i], nonces, MAC_CALLED);
        if (take_frame(l, &h, &payload) == 0)
            return hello_decode(payload, hello);
    }
    return refuse_unverified(l, "the members here share another secret: compare the files of -secret", w);
}

int link_accept(struct link *l, int fd, const struct nonces *nonces, int timeout_ms, struct hello *hello)
{
    int err = make_free(l);

    l->fd = fd;
    return close_on_error(l, err == 0 ? read_hello(l, nonces, link_wait(l, timeout_ms), hello) : err);
}

int link_welcome(struct link *l, const struct welcome *w, int timeout_ms)
{
    struct socket_wait wait = link_wait(l, timeout_ms);
    struct bytes out = {.limit = FRAME_GREETING_MAX};
    int err;

    welcome_encode(w, &out);
    err = send_greeting(l, FRAME_WELCOME, &out, wait);
    if (err == 0)
        err = begin_tls(l, MAC_CALLED, w->version, wait);
    l->min_capacity = BUFFER_MESSAGES;
    return close_on_error(l, err);
}

void link_refuse(struct link *l, const struct refusal *r, int timeout_ms)
{
    struct bytes out = {.limit = FRAME_GREETING_MAX};

    refusal_encode(r, &out);
    /* A member sends nothing between hello and reply: there is no unread input, and no need to
     * wait. */
    if (send_greeting(l, FRAME_REFUSED, &out, link_wait(l, timeout_ms)) == 0 && l->min_capacity == BUFFER_MESSAGES)
        socket_drain(l->fd, l->wake);
    link_close(l);
}

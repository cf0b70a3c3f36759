/* link_handshake.c -- how a link begins: nonces if there is a secret, then hello, then welcome or
 * refusal, then TLS. The accept queue (accept_queue.h) answers the nonce at the accepting end.
 * With peer certificates, TLS comes first and there are no nonces. */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/address.h"
#include "base/advice.h"
#include "base/bytes.h"
#include "base/check.h"
#include "net/dev_channel.h"
#include "net/link.h"
#include "net/link_private.h"
#include "net/peer_tls.h"
#include "net/secret.h"
#include "net/socket.h"
#include "net/tls.h"
#include "wire/frame.h"

/* Ends the present connection; 0 if a new one may begin. */
static enum err make_free(struct link *l)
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

/* Encrypts an authenticated link. */
static enum err begin_tls(struct link *l, enum mac_side ours, struct socket_wait w)
{
    enum err err;

    if (!l->authenticated)
        return 0;
    if (l->begin != l->end) /* these would pass for bytes that were encrypted */
        return ERR_MALFORMED;
    if (l->context == NULL)
        l->context = tls_context_psk(&l->psk);
    if (ours == MAC_CALLER)
        l->tls = tls_connect(l->context, l->fd, NULL);
    else
        l->tls = tls_accept(l->context, l->fd);
    l->authenticated = false; /* TLS protects the frames from here on, so they have no MAC */
    err = tls_handshake_all(l->tls, l->fd, w);
    l->drained = tls_pending(l->tls) == 0; /* the handshake may have read more */
    return link_io_error(l, err);
}

/* Sends an encoded greeting, and frees it. */
static enum err send_greeting(struct link *l, enum frame_type type, struct bytes *greeting, struct socket_wait w)
{
    enum err err = ERR_CLOSED;

    CHECK(!greeting->overflow);
    if (link_is_usable(l))
        err = link_send_frame(l, type, (struct iovec){greeting->data, greeting->size}, w);
    bytes_clear(greeting);
    return err;
}

/* ---- connecting side ---- */

/* Exchanges nonces; all later frames have a MAC. */
static enum err challenge(struct link *l, struct socket_wait w, struct refusal *refusal)
{
    struct nonces nonces;
    struct view payload = {NULL, 0};
    enum err err;

    nonce_make(nonces.caller);
    err = link_send_frame(l, FRAME_CHALLENGE, (struct iovec){nonces.caller, sizeof nonces.caller}, w);
    if (err == 0)
        err = link_read_response(l, FRAME_CHALLENGE, w, &payload, refusal);
    if (err != 0)
        return err;
    if (payload.size != sizeof nonces.called)
        return ERR_MALFORMED;
    memcpy(nonces.called, payload.data, sizeof nonces.called);
    begin_macs(l, l->secret.keys[l->keys_refused % l->secret.count], &nonces, MAC_CALLER);
    return 0;
}

/* Sends the hello and reads the response. */
static enum err greet(struct link *l, const struct hello *hello, struct socket_wait w, struct refusal *refusal)
{
    struct bytes out = {.limit = FRAME_GREETING_MAX};
    struct view payload = {NULL, 0};
    struct welcome welcome;
    enum err err;

    hello_encode(hello, &out);
    err = send_greeting(l, FRAME_HELLO, &out, w);
    if (err == 0)
        err = link_read_response(l, FRAME_WELCOME, w, &payload, refusal);
    if (err == 0)
        err = welcome_decode(payload, &welcome);
    if (err != 0)
        return err;
    if (welcome.version < hello->version_min || welcome.version > hello->version_max)
        return ERR_MALFORMED;
    if (hello->to != 0 && welcome.id != hello->to)
        return ERR_MALFORMED;
    l->welcomed = welcome;
    return begin_tls(l, MAC_CALLER, w);
}

/* In TLS 1.3 the rejection of this end's certificate arrives only instead of the welcome. */
static enum err greet_over_tls(struct link *l, const char *host, const struct hello *hello, struct socket_wait w,
                               struct refusal *refusal)
{
    l->tls = peer_tls_connect(l->fd, host);
    const enum err err = greet(l, hello, w, refusal);
    const char *failure = peer_tls_failure(l->tls);

    if (failure == NULL)
        return err;
    *refusal = (struct refusal){.reason = REFUSAL_SECRET};
    snprintf(refusal->text, sizeof refusal->text, "%s", failure);
    return ERR_REFUSED;
}

void link_set_expectation(struct link *l, const struct expectation *e)
{
    l->expectation = e;
}

static void describe_expected_member(struct link *l, struct socket_wait w)
{
    struct bytes out = {.limit = FRAME_GREETING_MAX};

    if (l->expectation == NULL || l->expectation->name[0] == '\0')
        return;
    expectation_encode(l->expectation, &out);
    (void)send_greeting(l, FRAME_EXPECTATION, &out, w);
}

enum err link_open(struct link *l, const struct address *to, const struct hello *hello, int timeout_ms,
                   struct refusal *refusal)
{
    struct socket_wait w = link_wait(l, timeout_ms);
    enum err err = make_free(l);

    if (err == 0)
        err = socket_reconnect(to, w, &l->late, &l->fd);
    if (err == 0)
        w = socket_allow_for_distance(l->fd, w);
    if (err == 0 && dev_channel_is_attached())
        err = dev_channel_divert(&l->fd, to->port);
    if (err == 0 && l->secret.count > 0)
        err = challenge(l, w, refusal);
    if (err == 0)
        err = peer_tls_is_enabled() ? greet_over_tls(l, to->host, hello, w, refusal) : greet(l, hello, w, refusal);
    if (err == ERR_REFUSED && refusal->reason == REFUSAL_SECRET)
        l->keys_refused++;
    if (err == ERR_REFUSED && refusal->reason == REFUSAL_CLUSTER)
        describe_expected_member(l, w);
    return link_close_on_error(l, err);
}

enum err link_probe(const struct secret *secret, const struct address *to, const struct hello *hello, int timeout_ms,
                    struct refusal *refusal)
{
    struct link *l = link_new();
    const unsigned tries = secret->count > 0 ? secret->count : 1;
    enum err err = 0;

    link_set_secret(l, secret);
    for (unsigned i = 0; i < tries; i++) { /* each refusal makes the link use the next key */
        refusal->reason = 0;
        err = link_open(l, to, hello, timeout_ms, refusal);
        if (refusal->reason != REFUSAL_SECRET)
            break;
    }
    link_free(l);
    if (err == ERR_REFUSED && refusal->reason != REFUSAL_SECRET)
        return 0;
    return err;
}

const struct welcome *link_welcomed(const struct link *l)
{
    return &l->welcomed;
}

/* ---- accepting side ---- */

/* Sends the reason in a frame without MAC, which the other end could not verify. */
static enum err refuse_unverified(struct link *l, const char *text, struct socket_wait w)
{
    struct refusal refusal = {.reason = REFUSAL_SECRET};
    struct bytes out = {.limit = FRAME_GREETING_MAX};

    snprintf(refusal.text, sizeof refusal.text, "%.*s", (int)sizeof refusal.text - 1, text);
    refusal_encode(&refusal, &out);
    (void)send_greeting(l, FRAME_UNAUTHENTICATED, &out, w);
    return ERR_PERMISSION;
}

static enum err read_hello(struct link *l, const struct nonces *nonces, struct socket_wait w, struct hello *hello)
{
    struct frame_header h = {};
    struct view payload = {NULL, 0};
    enum err err;

    l->authenticated = nonces != NULL;
    err = link_await_frame(l, FRAME_GREETING_MAX, w, &h);
    if (err != 0)
        return err;
    if (h.type == FRAME_CHALLENGE && l->secret.count == 0)
        return refuse_unverified(l, advice("this member was started without -secret"), w);
    if (h.type != FRAME_HELLO)
        return ERR_MALFORMED;
    if (nonces == NULL && l->secret.count > 0)
        return refuse_unverified(l, advice("this cluster requires a cluster secret: start every member with -secret"),
                                 w);
    if (nonces == NULL) {
        err = link_take_frame(l, &h, &payload);
        return err != 0 ? err : hello_decode(payload, hello);
    }
    /* The hello does not say which key made its MAC, so each one is tried. */
    for (unsigned i = 0; i < l->secret.count; i++) {
        begin_macs(l, l->secret.keys[i], nonces, MAC_CALLED);
        if (link_take_frame(l, &h, &payload) == 0)
            return hello_decode(payload, hello);
    }
    return refuse_unverified(l, advice("this cluster uses a different cluster secret: compare the -secret files"), w);
}

enum err link_accept(struct link *l, int fd, const struct nonces *nonces, int timeout_ms, struct hello *hello)
{
    enum err err = make_free(l);

    l->fd = fd; /* also after an error, so that it is closed */
    if (err == 0)
        err = read_hello(l, nonces, link_wait(l, timeout_ms), hello);
    return link_close_on_error(l, err);
}

enum err link_accept_tls(struct link *l, int fd, struct tls *tls, int timeout_ms, struct hello *hello, struct why *why)
{
    const struct socket_wait w = link_wait(l, timeout_ms);
    enum err err = make_free(l);

    l->fd = fd;
    l->tls = tls;
    if (err == 0)
        err = read_hello(l, NULL, w, hello);
    if (err == 0 && peer_tls_check_address(tls, hello->peer, why) != 0)
        err = refuse_unverified(l, why->text, w);
    return link_close_on_error(l, err);
}

enum err link_welcome(struct link *l, const struct welcome *w, int timeout_ms)
{
    struct socket_wait wait = socket_allow_for_distance(l->fd, link_wait(l, timeout_ms));
    struct bytes out = {.limit = FRAME_GREETING_MAX};
    enum err err;

    welcome_encode(w, &out);
    err = send_greeting(l, FRAME_WELCOME, &out, wait);
    if (err == 0)
        err = begin_tls(l, MAC_CALLED, wait);
    l->accepted = true;
    return link_close_on_error(l, err);
}

static enum err send_refusal(struct link *l, const struct refusal *r, struct socket_wait w)
{
    struct bytes out = {.limit = FRAME_GREETING_MAX};

    refusal_encode(r, &out);
    return send_greeting(l, FRAME_REFUSED, &out, w);
}

static enum err read_expectation(struct link *l, struct socket_wait w, struct expectation *out)
{
    struct view payload = {NULL, 0};
    struct frame_header h = {};
    enum err err = link_await_frame(l, FRAME_GREETING_MAX, w, &h);

    if (err != 0)
        return err;
    if (h.type != FRAME_EXPECTATION)
        return ERR_MALFORMED;
    err = link_take_frame(l, &h, &payload);
    if (err != 0)
        return err;
    return expectation_decode(payload, out);
}

void link_refuse_cluster(struct link *l, const struct refusal *r, int timeout_ms, struct expectation *out)
{
    const struct socket_wait w = socket_allow_for_distance(l->fd, link_wait(l, timeout_ms));
    enum err err = send_refusal(l, r, w);

    if (err == 0)
        err = read_expectation(l, w, out);
    if (err == ERR_MALFORMED) /* a member of 0.9.0 first sends a form without the peer address */
        (void)read_expectation(l, w, out);
    link_close(l);
}

void link_refuse(struct link *l, const struct refusal *r, int timeout_ms)
{
    const enum err err = send_refusal(l, r, link_wait(l, timeout_ms));

    /* A close with unread input could destroy the refusal. Before the welcome there is none, for a
     * member sends nothing between its hello and the response. */
    if (err == 0 && l->accepted)
        socket_drain(l->fd, l->wake);
    link_close(l);
}

/* tls.h -- TLS over a connected, non-blocking socket, with OpenSSL.
 *
 * OpenSSL writes with write(2), so SIGPIPE must be blocked or ignored, as main.c does. */
#ifndef NET_TLS_H
#define NET_TLS_H

#include "base/options.h"
#include "net/certificate.h"
#include "net/socket.h"

/* Certificates and keys, shared by connections. A connection keeps those it was opened with, so the
 * context may be freed or replaced while it lives. */
struct tls_context;
struct tls_files {
    const char *certificate; /* PEM, followed by its chain; NULL: this side has none */
    const char *key;         /* NULL: it is in `certificate` */
    const char *ca;          /* tls_connect trusts these, roots or not; NULL: the system's */
    /* In the place of `ca`, for tls_accept: clients are asked for a certificate of one of these
     * CAs, roots or not. NULL: they are not asked. */
    const char *client_ca;
    struct tls_policy policy; /* for tls_accept */
};
/* ERR_INVALID, ERR_PERMISSION (others can read the key): *why names the file and the reason. An
 * expired certificate is no error. */
int tls_context_new(const struct tls_files *f, struct tls_context **out, struct why *why);
void tls_context_free(struct tls_context *c); /* NULL is fine */
/* When the first certificate of the chain ends that has no renewed form in it, in seconds since
 * 1970; 0: there is none. */
int64_t tls_context_expiry(struct tls_context *c);
/* Whether there is a certificate, and it names `host`: a name or an address. */
bool tls_context_is_for(const struct tls_context *c, const char *host);
/* When the last certificate of the chain begins. There must be a certificate. */
int64_t tls_context_begin(struct tls_context *c);
/* When the CAs of `ca` or `client_ca` end (net/validity.h); 0: there is none. */
struct tls_ca_validity {
    int64_t first_end_s, last_end_s;
    struct shown_name first_name;
};
struct tls_ca_validity tls_context_ca_validity(const struct tls_context *c);
/* Whether the CA of this valid certificate is one of `client_ca`. */
bool tls_context_trusts(const struct tls_context *c, const struct certificate *client);

/* For members: both ends prove that they have `key`, and show no certificates. TLS 1.3 alone. */
struct tls_psk {
    uint8_t key[32];
    uint8_t identity[32]; /* of the connection; both ends must name the same */
};
/* *psk must stay until the handshakes are done. */
struct tls_context *tls_context_psk(struct tls_psk *psk);

/* One connection, for one thread at a time. The socket stays the caller's, who closes it after
 * tls_free. */
struct tls;
struct tls *tls_accept(struct tls_context *c, int fd);
/* The other end's certificate must be valid, and for `host`: a name or an address; NULL: with a
 * shared key. */
struct tls *tls_connect(struct tls_context *c, int fd, const char *host);
void tls_free(struct tls *t); /* NULL is fine */

/* Return at once: the number of bytes (at least 1), or
 *
 * ERR_TIMEOUT   the socket has to become ready first, for tls_awaits: POLLIN or POLLOUT. Repeat a
 *               write with the same bytes, which may have moved, and maybe more after them
 * ERR_CLOSED    the other end has said that nothing follows (close_notify)
 * ERR_IO        the connection ended without that
 * ERR_MALFORMED the other end does not speak TLS
 * ERR_REFUSED   a certificate that is not accepted, or an alert
 *
 * tls_fault has the reason of the last three. The first calls make the handshake. A read takes at
 * most one record (16 KB): read until ERR_TIMEOUT, or until tls_pending is 0, before waiting.
 * `size` is below 2 GB. */
int tls_read(struct tls *t, void *data, size_t size);
int tls_peek(struct tls *t, void *data, size_t size); /* leaves the bytes for the next read */
int tls_write(struct tls *t, const void *data, size_t size);
int tls_handshake(struct tls *t); /* without data: 0 when it is done */
/* Makes the whole handshake, and waits for the socket `fd` as long as `w` allows. */
int tls_handshake_all(struct tls *t, int fd, struct socket_wait w);
/* Once the handshake is done: the certificate of the client, which the caller frees. NULL: it has
 * shown none, or it has been taken. */
struct certificate *tls_take_certificate(struct tls *t);
short tls_awaits(const struct tls *t);
/* After a read: 0 if the socket was emptied, too, so that it announces what comes next. */
size_t tls_pending(const struct tls *t);
/* Sends close_notify, without waiting. The other end may still send. */
void tls_finish(struct tls *t);
const char *tls_fault(const struct tls *t); /* a static text; NULL: there was none */

/* As socket_read_some and socket_write_now on `fd`, with TLS unless t is NULL. tls_write_all waits
 * until everything is written, and changes the iovecs. */
int tls_read_some(struct tls *t, int fd, void *data, size_t size, struct socket_wait w, size_t *got);
int tls_write_now(struct tls *t, int fd, struct iovec **parts, int *count);
int tls_write_all(struct tls *t, int fd, struct iovec *parts, int count, struct socket_wait w);

#endif

/* tls.h -- TLS over a connected, non-blocking socket, with OpenSSL.
 *
 * OpenSSL writes with write(2), so SIGPIPE must be blocked or ignored, as main.c does. */
#ifndef NET_TLS_H
#define NET_TLS_H

#include "base/err.h"
#include "base/options.h"
#include "net/certificate.h"
#include "net/socket.h"

/* A context holds the certificates and keys that connections share. Each connection keeps the
 * certificates and keys that it was opened with, so a context may be freed or replaced while its
 * connections exist. */
struct tls_context;
struct tls_files {
    /* A PEM certificate followed by its chain; NULL if this end has none. */
    const char *certificate;
    const char *key; /* NULL if the key is in the `certificate` file */
    bool allows_exposed_key;
    /* The CAs, root or intermediate, that tls_connect trusts. NULL selects the system's CAs. */
    const char *ca;
    /* The CAs, root or intermediate, that tls_accept trusts for client certificates. It requests a
     * certificate from each client. If NULL, no client certificate is requested. */
    const char *client_ca;
    /* The TLS versions, cipher suites and client certificate rules that tls_accept enforces. */
    struct tls_policy policy;
};
/* Returns whether other users can read or change a key file. Its group may read it. */
bool tls_key_is_exposed(const char *path);
const char *tls_system_ca_file(void);
/* Loads the files that *f names into a new context, *out. Returns ERR_INVALID, or ERR_PERMISSION if
 * the key is exposed, and *why then gives the file and the reason. An expired certificate is not an
 * error. */
enum err tls_context_new(const struct tls_files *f, struct tls_context **out, struct why *why);
void tls_context_free(struct tls_context *c); /* `c` may be NULL */
/* Returns the earliest expiry time in the certificate chain, in seconds since 1970, or 0 if there
 * is no certificate. If the chain has both an old and a renewed version of a certificate, only the
 * renewed version counts. */
int64_t tls_context_expiry(struct tls_context *c);
/* Returns whether the context has a certificate that names `host`, which is a name or an
 * address. */
bool tls_context_is_for(const struct tls_context *c, const char *host);
/* Returns the time from which all certificates of the chain are valid. The context must have a
 * certificate. */
int64_t tls_context_begin(struct tls_context *c);
/* The expiry times of a context's CAs, from `ca` or `client_ca`: the earliest time, the latest
 * time, and the name of the CA that expires first. The times are 0 if there is no CA. A CA with
 * several certificates expires with the last of them (net/validity.h). */
struct tls_ca_validity {
    int64_t first_end_s, last_end_s;
    struct formatted_name first_name;
};
struct tls_ca_validity tls_context_ca_validity(const struct tls_context *c);
/* Returns whether the CA of a valid client certificate is in `client_ca`. */
bool tls_context_trusts(const struct tls_context *c, const struct certificate *client);
/* Returns whether the context would accept its own certificate from a client. */
bool tls_context_admits_itself(struct tls_context *c);

/* A pre-shared key for connections between members, which requires TLS 1.3. Both ends prove that
 * they have `key`, and present no certificates. */
struct tls_psk {
    uint8_t key[32];
    uint8_t identity[32]; /* identifies the connection; must be the same at both ends */
};
/* Creates a context for a pre-shared key. *psk must stay valid until the handshakes have
 * finished. */
struct tls_context *tls_context_psk(struct tls_psk *psk);

/* One TLS connection, for use by one thread at a time. The caller still owns the socket, and closes
 * it after tls_free. */
struct tls;
struct tls *tls_accept(struct tls_context *c, int fd);
/* Starts a client connection. The other end's certificate must be valid for `host`, which is a name
 * or an address. With a pre-shared key, `host` is NULL. */
struct tls *tls_connect(struct tls_context *c, int fd, const char *host);
void tls_free(struct tls *t); /* `t` may be NULL */

/* tls_read, tls_peek and tls_write do not block. They return the number of bytes (at least 1), or
 * an error:
 *
 * ERR_TIMEOUT   the call would block. Wait until the socket is ready (POLLIN or
 *               POLLOUT), and call again. A write must be repeated with the same bytes, but they
 *               may be at another address, and more bytes may follow them
 * ERR_CLOSED    the other end has sent close_notify
 * ERR_IO        the connection ended without close_notify
 * ERR_MALFORMED the other end does not use TLS
 * ERR_REFUSED   a certificate was rejected, or an alert was received
 *
 * tls_error_text gives the reason for the last three errors. The first calls perform the handshake.
 * A read returns at most one record (16 KB), so before waiting, read until ERR_TIMEOUT or until
 * tls_pending is 0. `size` must be below 2 GB. */
int tls_read(struct tls *t, void *data, size_t size);
int tls_peek(struct tls *t, void *data, size_t size); /* leaves the bytes for the next read */
int tls_write(struct tls *t, const void *data, size_t size);
enum err tls_handshake(struct tls *t); /* only performs the handshake; returns 0 when it is done */
/* Performs the whole handshake, waiting for the socket `fd` as long as `w` allows. */
enum err tls_handshake_all(struct tls *t, int fd, struct socket_wait w);
/* Returns the client's certificate after the handshake, and the caller frees it. Returns NULL if
 * the client presented none, or if it has already been taken. */
struct certificate *tls_take_certificate(struct tls *t);
/* Reads only the revocation list again. After an error, the old list stays in use. */
enum err tls_context_reload_revocations(const struct tls_context *c, struct why *why);
/* Returns whether the rules of `c`, which may be newer than the connection, reject the certificate
 * of its client. */
bool tls_context_revokes(const struct tls_context *c, const struct tls *t);
/* Returns nonzero if OpenSSL has buffered input. poll(2) does not report such input, so read it
 * before waiting for the socket. */
size_t tls_pending(const struct tls *t);
/* Sends close_notify without blocking. The other end may still send. */
void tls_finish(struct tls *t);
const char *tls_error_text(const struct tls *t); /* a static error message, or NULL */

/* These read and write `fd`, through TLS unless `t` is NULL. tls_read_some waits for at least one
 * byte. tls_write_now does not block, and on ERR_TIMEOUT leaves the unwritten rest in *parts and
 * *count. tls_write_all waits until everything is written, and modifies the iovecs. */
enum err tls_read_some(struct tls *t, int fd, void *data, size_t size, struct socket_wait w, size_t *got);
enum err tls_write_now(struct tls *t, int fd, struct iovec **parts, int *count);
enum err tls_write_all(struct tls *t, int fd, struct iovec *parts, int count, struct socket_wait w);

#endif

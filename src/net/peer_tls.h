/* peer_tls.h -- mutual TLS 1.3 on the peer port (-peer-cert, -peer-key, -peer-ca).
 *
 * A member presents the same certificate whether it connects or accepts. Both ends require a
 * certificate that is valid for servers. One CA often signs the certificates of both members and
 * clients, so without this rule a client could pose as a member.
 *
 * The credentials are global to the process. Once they are set, every connection between members
 * uses them, and none falls back to plaintext. Any thread may call these functions. */
#ifndef NET_PEER_TLS_H
#define NET_PEER_TLS_H

#include "base/err.h"
#include "base/options.h"
#include "net/tls.h"
#include "net/validity.h"

/* The HTTP status with which a peer port that uses TLS rejects a plaintext request. */
#define PEER_TLS_REQUIRED_STATUS 426

/* Loads the files that o->peer_tls names into a new context, *out. *o must outlive all connections.
 * On failure, sets *why and returns ERR_INVALID or ERR_PERMISSION. */
enum err peer_tls_load(const struct options *o, struct tls_context **out, struct why *why);
/* Returns an error if other members with the same settings would reject the certificate of `c` for
 * o->peer: ERR_REFUSED if it is revoked, and otherwise ERR_INVALID. The validity period is not
 * checked. Instead, *dates receives the period in which the whole chain is valid, including the CA
 * if that is known. */
enum err peer_tls_check_own(struct tls_context *c, const struct options *o, struct validity *dates, struct why *why);
/* Returns a context that only encrypts (--peer-auto-tls). It accepts any peer at any address. */
struct tls_context *peer_tls_generate(void);
/* Makes new connections use `c`, and takes ownership of it. Passing NULL disables peer TLS. Do that
 * only while no other thread uses peer TLS. */
void peer_tls_use(struct tls_context *c);
/* As tls_context_reload_revocations, in the thread that calls peer_tls_use. */
enum err peer_tls_reload_revocations(struct why *why);
bool peer_tls_is_enabled(void);

/* These functions start TLS on `fd` with the peer credentials, as the connecting or the accepting
 * end. The accepting end learns the peer's host only from the peer's first message, and must then
 * call peer_tls_check_address. */
struct tls *peer_tls_connect(int fd, const char *host);
struct tls *peer_tls_accept(int fd);
/* Returns ERR_PERMISSION unless the other end's certificate names the host of `address`
 * (HOST:PORT). */
enum err peer_tls_check_address(const struct tls *t, const char *address, struct why *why);
/* Returns a static string with the cause and the remedy if the connection failed during
 * authentication, and otherwise NULL. */
const char *peer_tls_failure(const struct tls *t);

#endif

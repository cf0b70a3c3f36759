/* tls_private.h -- the parts of tls.c that peer_tls.c uses. A struct tls_context is an SSL_CTX. */
#ifndef NET_TLS_PRIVATE_H
#define NET_TLS_PRIVATE_H

#include <openssl/ssl.h>

#include "net/tls.h"

struct tls {
    SSL *ssl;
    short awaits;
    uint32_t written; /* records */
    const char *fault;
    int reason;                      /* OpenSSL's SSL_R_* for the fault, or 0 */
    struct certificate *certificate; /* of the client, until it is taken */
};

SSL_CTX *tls_new_ssl_context(int lowest_version);
/* Error messages call the key file `key_label`. */
int tls_load_pair(SSL_CTX *ssl, const struct tls_files *f, const char *key_label, struct why *why);
int tls_load_failed(const char *what, const char *path, struct why *why); /* returns ERR_INVALID */
bool tls_has_revocation_list(const SSL_CTX *ssl);

#endif

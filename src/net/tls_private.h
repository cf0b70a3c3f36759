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
struct tls_ca_option {
    const char *label, *how_to_revoke; /* for error messages */
};
/* ERR_INVALID, also if the file contains a revocation list. */
int tls_load_ca(SSL_CTX *ssl, const char *path, struct tls_ca_option option, struct why *why);

#endif

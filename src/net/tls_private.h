/* tls_private.h -- the parts of tls.c that peer_tls.c uses. A struct tls_context is an SSL_CTX. */
#ifndef NET_TLS_PRIVATE_H
#define NET_TLS_PRIVATE_H

#include <openssl/ssl.h>

#include "base/err.h"
#include "net/tls.h"

struct tls {
    SSL *ssl;
    short awaits;
    uint32_t written; /* the number of records written */
    const char *error;
    int reason;                      /* OpenSSL's SSL_R_* code for `error`, or 0 */
    struct certificate *certificate; /* the client's certificate, until tls_take_certificate */
};

SSL_CTX *tls_new_ssl_context(int lowest_version);
/* Loads the certificate and its key. Error messages refer to the key file as `key_label`. */
enum err tls_load_pair(SSL_CTX *ssl, const struct tls_files *f, const char *key_label, struct why *why);
/* Prepares the verification of the context's own certificate. The caller frees the result. */
X509_STORE_CTX *tls_new_own_chain(SSL_CTX *ssl);
struct tls_ca_option {
    /* Two phrases for error messages. `label` names the CA file, and `how_to_revoke` tells the
     * operator how to revoke certificates. */
    const char *label, *how_to_revoke;
};
/* Loads a CA file. Returns ERR_INVALID if the file is unusable or contains a revocation list. */
enum err tls_load_ca(SSL_CTX *ssl, const char *path, struct tls_ca_option option, struct why *why);

#endif

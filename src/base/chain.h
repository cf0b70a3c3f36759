/* chain.h -- verifies a certificate by trying every possible chain to a trusted CA.
 *
 * OpenSSL itself tries only the first issuer that has the right name. During a CA rotation there
 * are several such issuers: CAs with different keys, or an expired CA certificate and its
 * renewal. */
#ifndef BASE_CHAIN_H
#define BASE_CHAIN_H

#include <openssl/types.h>

/* Replaces X509_verify_cert, as a callback for SSL_CTX_set_cert_verify_callback. Returns 1 if any
 * path is valid, and stores that chain in `context`. Otherwise it stores in `context` the error,
 * and the position in the chain at which it occurred. */
int chain_verify(X509_STORE_CTX *context, void *unused);

#endif

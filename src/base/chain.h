/* chain.h -- links a certificate to a trusted CA, by whichever path is valid.
 *
 * OpenSSL follows the first issuer that has the right name. While CAs are rotated there are
 * several: with different keys, or one that has ended beside its renewed form. */
#ifndef BASE_CHAIN_H
#define BASE_CHAIN_H

#include <openssl/types.h>

/* As X509_verify_cert, in the form of SSL_CTX_set_cert_verify_callback: 1 if a path is valid.
 * `context` then has that chain, and else the error and its depth. */
int chain_verify(X509_STORE_CTX *context, void *unused);

#endif

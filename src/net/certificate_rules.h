/* certificate_rules.h -- restricts the certificates that a TLS context accepts beyond the check of
 * their CA: by a revocation list, by common name, or by host (struct certificate_rules). */
#ifndef NET_CERTIFICATE_RULES_H
#define NET_CERTIFICATE_RULES_H

#include <openssl/x509.h>

#include "base/err.h"
#include "base/options.h"

/* Reads the revocation list, and stores it in `ssl` with the other rules, whose strings must
 * outlive `ssl`. Returns ERR_INVALID if the list cannot be read. */
enum err certificate_rules_attach(SSL_CTX *ssl, const struct certificate_rules *rules, struct why *why);
/* Reads the list again, while other threads use `ssl`. After an error, the old list stays. */
enum err certificate_rules_reload(const SSL_CTX *ssl, struct why *why);
/* Checks a certificate, and the intermediate certificates that came with it, which may be NULL.
 * Returns X509_V_OK, X509_V_ERR_CERT_REVOKED, or X509_V_ERR_APPLICATION_VERIFICATION if the name or
 * host is not allowed. */
int certificate_rules_check(const SSL_CTX *ssl, X509 *x, const STACK_OF(X509) * intermediates);

#endif

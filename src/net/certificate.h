/* certificate.h -- the result of verifying a client's certificate (-tls-client-ca).
 *
 * A rejected certificate does not end the handshake. The client may still request a health check,
 * or authenticate with a token. Any other request gets an error that says why the certificate was
 * rejected. */
#ifndef NET_CERTIFICATE_H
#define NET_CERTIFICATE_H

#include <openssl/types.h>
#include <stdint.h>

#include "net/limits.h"

#define CERTIFICATE_FORMATTED_SIZE 84

/* The struct never changes, so any thread may read it. */
struct certificate {
    /* NULL if the certificate is valid. Otherwise a static string with the reason and the remedy.
     * It continues a sentence that begins with "the certificate". */
    const char *error;
    /* The common name, or "" if there is no usable one. It may contain any text, so print it with
     * certificate_format_name. */
    char name[CERTIFICATE_NAME_SIZE];
    /* These fields are set only for a valid certificate. */
    int64_t end_s; /* the earliest expiry time in the chain, in seconds since 1970 */
    X509 *ca;      /* the CA's certificate, which is the last of the chain */
};

/* The treatment of a certificate without a usable common name, such as one with several. */
enum unusable_name { UNUSABLE_NAME_REJECTS, UNUSABLE_NAME_IS_EMPTY };
/* Verifies the certificate chain from a handshake, and returns the result. */
struct certificate *certificate_new(X509_STORE_CTX *chain, enum unusable_name unusable_name);
void certificate_free(struct certificate *c); /* `c` may be NULL */
/* Returns whether the CA of a valid certificate is in `trusted`. */
bool certificate_has_ca_in(const struct certificate *c, X509_STORE *trusted);

/* Copies the common name, if there is one. Returns NULL on success, or a static error message that
 * continues a sentence beginning with "the certificate". */
const char *certificate_read_name(const X509 *x, char name[CERTIFICATE_NAME_SIZE]);
/* Returns whether subjectAltName has `host`, a name or an address. A wildcard stands for the whole
 * first label. The common name is a user name, and never counts as a host. */
bool certificate_names_host(X509 *x, const char *host);
/* Returns the certificate's expiry time, in seconds since 1970. */
int64_t certificate_end_of(const X509 *x);

/* A name formatted as one ASCII word, for log lines and responses. Special bytes, such as spaces
 * and non-ASCII bytes, are written as %XX, as in the users file. A long name is truncated, and ends
 * with "...". */
struct formatted_name {
    char text[CERTIFICATE_FORMATTED_SIZE];
};
struct formatted_name certificate_format_name(const char *name);
/* Formats the certificate's common name, or returns "-" if it has none. */
struct formatted_name certificate_format_subject(const X509 *x);

#endif

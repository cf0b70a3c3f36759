/* certificate.h -- the verdict on the certificate that a client has shown (-tls-client-ca).
 *
 * A certificate that is refused does not end the handshake. Its client may still ask for a probe or
 * send a token, and else gets an answer that names the cause. */
#ifndef NET_CERTIFICATE_H
#define NET_CERTIFICATE_H

#include <openssl/types.h>
#include <stdbool.h>
#include <stdint.h>

#include "net/limits.h"

#define CERTIFICATE_SHOWN_SIZE 84

/* It never changes, so any thread may read it. */
struct certificate {
    /* Why it is refused, and what to do: a static text to follow "the certificate". NULL: valid. */
    const char *fault;
    /* The common name: any text, so see certificate_show_name. "": it has none that can be used. */
    char name[CERTIFICATE_NAME_SIZE];
    /* Only of a valid one. */
    int64_t end_s; /* when the first certificate of its chain ends, in seconds since 1970 */
    X509 *ca;      /* the end of the chain */
};

/* Verifies the chain that a handshake has put into `chain`. */
struct certificate *certificate_new(X509_STORE_CTX *chain);
void certificate_free(struct certificate *c); /* NULL is fine */
/* Whether the CA of a valid certificate is one of these. */
bool certificate_has_ca_in(const struct certificate *c, X509_STORE *trusted);

/* Copies the common name, if there is one. Returns NULL, or a fault as in struct certificate. */
const char *certificate_read_name(const X509 *x, char name[CERTIFICATE_NAME_SIZE]);
/* When it ends, in seconds since 1970. */
int64_t certificate_end_of(const X509 *x);

/* A name as one word of ASCII, for log lines and answers: other bytes as %XX, which is how -users
 * takes them. A long one is cut, and ends with "...". */
struct shown_name {
    char text[CERTIFICATE_SHOWN_SIZE];
};
struct shown_name certificate_show_name(const char *name);
struct shown_name certificate_show_subject(const X509 *x); /* its common name, or "-" */

#endif

/* validity.h -- computes the validity periods of the certificates in a chain or a CA file.
 *
 * Certificates with the same name and key are versions of one CA, and any of them can represent it.
 * The CA is therefore valid from the earliest start to the latest expiry of its versions. Times are
 * in seconds since 1970. */
#ifndef NET_VALIDITY_H
#define NET_VALIDITY_H

#include <openssl/x509.h>
#include <stdint.h>

struct validity {
    int64_t begin_s, end_s;
};
/* Returns the validity period of `x`. If the list `all` has other versions of `x`, the period also
 * covers theirs. `all` may be NULL. */
struct validity validity_of(const X509 *x, const STACK_OF(X509) * all);

static inline bool validity_includes(struct validity v, int64_t time_s)
{
    return v.begin_s <= time_s && time_s < v.end_s;
}

#endif

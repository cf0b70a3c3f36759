/* validity.h -- when the certificates of a chain, or the CAs of a file, begin and end.
 *
 * Certificates with the same name and key are forms of one CA, and any can stand for it. So
 * it begins with the first of them and ends with the last. Times are in seconds since 1970. */
#ifndef NET_VALIDITY_H
#define NET_VALIDITY_H

#include <openssl/x509.h>
#include <stdbool.h>
#include <stdint.h>

struct validity {
    int64_t begin_s, end_s;
};
/* Of `x` with its other forms in `all`, which may be NULL. */
struct validity validity_of(const X509 *x, const STACK_OF(X509) * all);

static inline bool validity_includes(struct validity v, int64_t time_s)
{
    return v.begin_s <= time_s && time_s < v.end_s;
}

#endif

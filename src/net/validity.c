#include "net/validity.h"

#include <sys/param.h>
#include <time.h>

#include "net/certificate.h"

static int64_t begin_of(const X509 *x)
{
    struct tm begin;

    if (ASN1_TIME_to_tm(X509_get0_notBefore(x), &begin) != 1)
        return 0;
    return timegm(&begin);
}

static bool is_form_of(const X509 *a, const X509 *b)
{
    return X509_subject_name_cmp(a, b) == 0 && EVP_PKEY_eq(X509_get0_pubkey(a), X509_get0_pubkey(b)) == 1;
}

struct validity validity_of(const X509 *x, const STACK_OF(X509) * all)
{
    struct validity v = {begin_of(x), certificate_end_of(x)};

    for (int i = 0; i < sk_X509_num(all); i++) {
        const X509 *other = sk_X509_value(all, i);

        if (is_form_of(x, other))
            v = (struct validity){MIN(v.begin_s, begin_of(other)), MAX(v.end_s, certificate_end_of(other))};
    }
    return v;
}

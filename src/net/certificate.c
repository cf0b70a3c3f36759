#include "net/certificate.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/advice.h"
#include "base/bytes.h"
#include "base/chain.h"
#include "base/check.h"
#include "base/err.h"
#include "base/text.h"

/* ---- the chain ---- */

static const char *fault_of_chain(const X509_STORE_CTX *chain)
{
    const bool is_own = X509_STORE_CTX_get_error_depth(chain) == 0;

    switch (X509_STORE_CTX_get_error(chain)) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE: /* of another CA with the same name */
        return advice(
            "is signed by an unknown CA: add the CA to -tls-client-ca, or append the intermediate certificates to "
            "the client's file");
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return is_own ? "has expired: renew it"
                      : advice("is signed by an expired CA: renew the CA certificate, in the client's file or in "
                               "-tls-client-ca");
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return "is not yet valid, or its CA is not: check for clock skew between the server and the CA";
    case X509_V_ERR_INVALID_PURPOSE:
        return is_own ? "is not valid for client authentication: issue a certificate with extendedKeyUsage=clientAuth"
                      : "is signed by a CA that may not sign client certificates: see the CA's extendedKeyUsage";
    case X509_V_ERR_CERT_REJECTED:
        return advice(
            "is signed by a CA that -tls-client-ca marks as not trusted for clients: get a certificate from another "
            "CA");
    case X509_V_ERR_INVALID_CA:
    case X509_V_ERR_KEYUSAGE_NO_CERTSIGN:
        return "is signed by a certificate that is not a CA: the issuer needs basicConstraints=CA:TRUE and keyCertSign";
    case X509_V_ERR_EE_KEY_TOO_SMALL:
    case X509_V_ERR_CA_KEY_TOO_SMALL:
    case X509_V_ERR_CA_MD_TOO_WEAK:
        return "has a weak key or signature in its chain: use SHA-256, and ECDSA or RSA with 2048 bits";
    default:
        return "is not valid: openssl verify -purpose sslclient -partial_chain -CAfile CA_FILE FILE shows the reason";
    }
}

int64_t certificate_end_of(const X509 *x)
{
    struct tm end;

    if (ASN1_TIME_to_tm(X509_get0_notAfter(x), &end) != 1)
        return 0;
    return timegm(&end);
}

static void note_chain(struct certificate *c, const STACK_OF(X509) * verified)
{
    const int count = sk_X509_num(verified);

    c->end_s = INT64_MAX;
    for (int i = 0; i < count; i++)
        c->end_s = MIN(c->end_s, certificate_end_of(sk_X509_value(verified, i)));
    c->ca = sk_X509_value(verified, count - 1);
    CHECK(X509_up_ref(c->ca) == 1);
}

bool certificate_has_ca_in(const struct certificate *c, X509_STORE *trusted)
{
    const STACK_OF(X509_OBJECT) *all = X509_STORE_get0_objects(trusted);

    for (int i = 0; i < sk_X509_OBJECT_num(all); i++) {
        const X509 *each = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(all, i));

        if (each != NULL && X509_cmp(each, c->ca) == 0)
            return true;
    }
    return false;
}

/* ---- the name ---- */

/* Programs differ in which of several names they take, and in whether a
 * name ends at a NUL, so the CA may have vouched for another user than the one meant. */
const char *certificate_read_name(const X509 *x, char name[CERTIFICATE_NAME_SIZE])
{
    const X509_NAME *subject = X509_get_subject_name(x);
    const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    unsigned char *utf8 = NULL;
    int size;
    enum err err;

    if (at < 0)
        return NULL;
    if (X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0)
        return "has several common names: issue a certificate with a single CN";
    size = ASN1_STRING_to_UTF8(&utf8, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    if (size < 0)
        return "has a common name that is not a valid string: issue a certificate with another CN";
    err = size > 0 ? text_copy(name, CERTIFICATE_NAME_SIZE, view_of(utf8, (size_t)size)) : 0;
    OPENSSL_free(utf8);
    if (err != 0)
        memset(name, 0, CERTIFICATE_NAME_SIZE);
    if (err == ERR_TOO_LONG)
        return "has a common name of more than 255 bytes: issue a certificate with a shorter CN";
    return err != 0 ? "has a NUL in its common name: issue a certificate with another CN" : NULL;
}

static bool is_shown_as_it_is(unsigned char c)
{
    return (isascii(c) && isalnum(c)) || strchr("-_.@:/*", c) != NULL;
}

struct formatted_name certificate_format_name(const char *name)
{
    static const char cut[] = "...";
    struct formatted_name shown = {};
    size_t size = 0;

    for (const unsigned char *c = (const unsigned char *)name; *c != '\0'; c++) {
        if (size + strlen("%XX") + sizeof cut > sizeof shown.text) {
            memcpy(shown.text + size, cut, sizeof cut);
            break;
        }
        if (is_shown_as_it_is(*c))
            shown.text[size++] = (char)*c;
        else
            size += (size_t)snprintf(shown.text + size, sizeof shown.text - size, "%%%02X", *c);
    }
    return shown;
}

/* ---- hosts ---- */

static bool matches_dns_name(const ASN1_IA5STRING *pattern, const char *host)
{
    struct view rest = view_of(ASN1_STRING_get0_data(pattern), (size_t)ASN1_STRING_length(pattern));
    const char *domain = strchr(host, '.');

    if (text_equals_in_any_case(rest, host))
        return true;
    return domain != NULL && domain != host && text_skip(&rest, "*") && text_equals_in_any_case(rest, domain);
}

/* OpenSSL's X509_check_host rejects a wildcard with a single label after it, such as *.etcd, which
 * is how the pods of a Kubernetes service are named. */
static bool has_dns_name(const X509 *x, const char *host)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(x, NID_subject_alt_name, NULL, NULL);
    bool found = false;

    for (int i = 0; i < sk_GENERAL_NAME_num(names) && !found; i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);

        found = name->type == GEN_DNS && matches_dns_name(name->d.dNSName, host);
    }
    GENERAL_NAMES_free(names);
    return found;
}

bool certificate_names_host(X509 *x, const char *host)
{
    uint8_t ip[sizeof(struct in6_addr)];
    char name[CERTIFICATE_NAME_SIZE];
    struct view typed = view_of_text(host);

    /* OpenSSL's own parser accepts spellings that address_is_loopback does not recognize. */
    if (inet_pton(AF_INET, host, ip) == 1)
        return X509_check_ip(x, ip, sizeof(struct in_addr), 0) == 1;
    if (inet_pton(AF_INET6, host, ip) == 1)
        return X509_check_ip(x, ip, sizeof ip, 0) == 1;
    if (typed.size > 0 && host[typed.size - 1] == '.') /* a fully qualified name */
        typed.size--;
    return typed.size > 0 && text_copy(name, sizeof name, typed) == 0 && has_dns_name(x, name);
}

/* ---- the verdict ---- */

struct certificate *certificate_new(X509_STORE_CTX *chain, enum unusable_name unusable_name)
{
    struct certificate *c = xcalloc(1, sizeof *c);

    ERR_set_mark(); /* the handshake would take an error in the thread's queue for its own */
    const char *name_error = certificate_read_name(X509_STORE_CTX_get0_cert(chain), c->name);
    if (chain_verify(chain, NULL) != 1)
        c->error = fault_of_chain(chain);
    else if (unusable_name == UNUSABLE_NAME_REJECTS)
        c->error = name_error;
    ERR_pop_to_mark();
    if (c->error == NULL)
        note_chain(c, X509_STORE_CTX_get0_chain(chain));
    return c;
}

void certificate_free(struct certificate *c)
{
    if (c != NULL)
        X509_free(c->ca);
    free(c);
}

struct formatted_name certificate_format_subject(const X509 *x)
{
    char name[CERTIFICATE_NAME_SIZE] = "";

    (void)certificate_read_name(x, name);
    return certificate_format_name(name[0] != '\0' ? name : "-");
}

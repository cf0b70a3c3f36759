#include "certificates.h"

#include <check.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>

#define YEAR_S (365 * 86400L)
#define FILES  64 /* that a test program makes */

static void extend(X509 *certificate, int nid, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, nid, value);

    ck_assert_ptr_nonnull(extension);
    ck_assert_int_eq(X509_add_ext(certificate, extension, -1), 1);
    X509_EXTENSION_free(extension);
}

static void sign(X509 *certificate, EVP_PKEY *own, const char *issuer)
{
    X509 *ca = NULL;
    EVP_PKEY *key = own;

    if (issuer != NULL) {
        FILE *f = fopen(issuer, "r");

        ck_assert_ptr_nonnull(f);
        ca = PEM_read_X509(f, NULL, NULL, NULL);
        key = PEM_read_PrivateKey(f, NULL, NULL, NULL);
        ck_assert(ca != NULL && key != NULL);
        fclose(f);
    }
    X509_set_issuer_name(certificate, X509_get_subject_name(ca != NULL ? ca : certificate));
    ck_assert_int_ne(X509_sign(certificate, key, EVP_sha256()), 0);
    X509_free(ca);
    if (key != own)
        EVP_PKEY_free(key);
}

static const char *new_file(void)
{
    static char paths[FILES][32];
    static unsigned count;
    int fd = memfd_create("certificate", MFD_CLOEXEC);

    ck_assert_int_eq(fchmod(fd, 0600), 0);
    ck_assert_uint_lt(count, FILES);
    snprintf(paths[count], sizeof paths[0], "/proc/self/fd/%d", fd);
    return paths[count++];
}

const char *certificate_make(const char *issuer, const char *names, long ends_s)
{
    const char *path = new_file();
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *x = X509_new();
    FILE *f = fopen(path, "w");

    ck_assert(key != NULL && x != NULL && f != NULL);
    X509_set_version(x, X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(x), issuer == NULL ? 1 : 2);
    X509_gmtime_adj(X509_getm_notBefore(x), -YEAR_S);
    X509_gmtime_adj(X509_getm_notAfter(x), ends_s);
    X509_set_pubkey(x, key);
    X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN", MBSTRING_ASC, (const unsigned char *)path, -1, -1, 0);
    extend(x, NID_basic_constraints, issuer == NULL ? "critical,CA:TRUE" : "CA:FALSE");
    extend(x, NID_subject_alt_name, names);
    sign(x, key, issuer);
    ck_assert_int_eq(PEM_write_X509(f, x), 1);
    ck_assert_int_eq(PEM_write_PrivateKey(f, key, NULL, NULL, 0, NULL, NULL), 1);
    fclose(f);
    X509_free(x);
    EVP_PKEY_free(key);
    return path;
}

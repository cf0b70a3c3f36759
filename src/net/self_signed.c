#include "net/self_signed.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "net/limits.h"

static void add_hosts(X509 *x, const char *hosts)
{
    GENERAL_NAMES *names = GENERAL_NAMES_new();

    CHECK_ALLOC(names != NULL);
    for (struct view rest = view_of_text(hosts); rest.size > 0;) {
        char host[ADDRESS_MAX];

        CHECK(text_copy(host, sizeof host, text_cut(&rest, ',')) == 0);
        ASN1_OCTET_STRING *ip = a2i_IPADDRESS(host);
        GENERAL_NAME *name = a2i_GENERAL_NAME(NULL, NULL, NULL, ip != NULL ? GEN_IPADD : GEN_DNS, host, 0);

        ASN1_OCTET_STRING_free(ip);
        CHECK_ALLOC(name != NULL && sk_GENERAL_NAME_push(names, name) > 0);
    }
    if (sk_GENERAL_NAME_num(names) > 0)
        CHECK_ALLOC(X509_add1_ext_i2d(x, NID_subject_alt_name, names, 0, X509V3_ADD_DEFAULT) == 1);
    GENERAL_NAMES_free(names);
}

void self_signed_init(struct self_signed *s, const char *hosts, unsigned days)
{
    X509 *x = X509_new();
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");

    CHECK_ALLOC(x != NULL && key != NULL);
    CHECK_ALLOC(X509_set_version(x, X509_VERSION_3) == 1);
    CHECK_ALLOC(ASN1_INTEGER_set_uint64(X509_get_serialNumber(x), clock_random_id()) == 1);
    CHECK_ALLOC(X509_NAME_add_entry_by_NID(X509_get_subject_name(x), NID_organizationName, MBSTRING_ASC,
                                           (const unsigned char *)"raftd", -1, -1, 0) == 1);
    CHECK_ALLOC(X509_set_issuer_name(x, X509_get_subject_name(x)) == 1);
    CHECK_ALLOC(X509_gmtime_adj(X509_getm_notBefore(x), -SELF_SIGNED_BACKDATED_S) != NULL);
    CHECK_ALLOC(X509_time_adj_ex(X509_getm_notAfter(x), (int)days, 0, NULL) != NULL);
    CHECK_ALLOC(X509_set_pubkey(x, key) == 1);
    add_hosts(x, hosts);
    CHECK_ALLOC(X509_sign(x, key, EVP_sha256()) > 0);
    *s = (struct self_signed){.certificate = x, .key = key};
}

void self_signed_clear(struct self_signed *s)
{
    X509_free(s->certificate);
    EVP_PKEY_free(s->key);
}

static void move_text(BIO *memory, struct bytes *out)
{
    char *text = NULL;
    const long size = BIO_get_mem_data(memory, &text);

    bytes_append(out, text, (size_t)size);
    BIO_free(memory);
}

void self_signed_write_certificate(const struct self_signed *s, struct bytes *out)
{
    BIO *memory = BIO_new(BIO_s_mem());

    CHECK_ALLOC(memory != NULL && PEM_write_bio_X509(memory, s->certificate) == 1);
    move_text(memory, out);
}

void self_signed_write_key(const struct self_signed *s, struct bytes *out)
{
    BIO *memory = BIO_new(BIO_s_mem());

    CHECK_ALLOC(memory != NULL && PEM_write_bio_PrivateKey(memory, s->key, NULL, NULL, 0, NULL, NULL) == 1);
    move_text(memory, out);
}

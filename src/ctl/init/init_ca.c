#include "ctl/init/init_ca.h"

#include <err.h>
#include <inttypes.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/pem.h"
#include "ctl/init/init_machines.h"
#include "ctl/io/exit_status.h"

#define CURVE       "P-256" /* every client of TLS 1.2 and 1.3 knows it */
#define SERIAL_BITS 127

static char no_password[] = ""; /* OpenSSL would ask at the terminal */

static void require(bool has_succeeded, const char *step)
{
    const char *reason = NULL;

    if (has_succeeded)
        return;
    reason = ERR_reason_error_string(ERR_get_error());
    errx(EXIT_LOCAL_ERROR, "OpenSSL cannot %s: %s", step, reason != NULL ? reason : "no reason given");
}

/* ---- the parts of a certificate ---- */

static EVP_PKEY *new_key(void)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", CURVE);

    require(key != NULL, "generate a key");
    return key;
}

/* It is random, so the CA keeps no counter. */
static void set_serial(X509 *x)
{
    BIGNUM *serial = BN_new();

    require(serial != NULL, "allocate a number");
    require(BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1, "generate a serial number");
    require(BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(x)) != NULL, "set the serial number");
    BN_free(serial);
}

/* It still lacks its end, its extensions and the signature. */
static X509 *new_certificate(const char *name, EVP_PKEY *key)
{
    X509 *x = X509_new();

    require(x != NULL, "create a certificate");
    require(X509_set_version(x, X509_VERSION_3) == 1, "set the version");
    set_serial(x);
    require(X509_NAME_add_entry_by_NID(X509_get_subject_name(x), NID_commonName, MBSTRING_UTF8,
                                       (const unsigned char *)name, -1, -1, 0) == 1,
            "set the name");
    require(X509_gmtime_adj(X509_getm_notBefore(x), -INIT_BACKDATED_S) != NULL, "set the start of validity");
    require(X509_set_pubkey(x, key) == 1, "set the key");
    return x;
}

/* `value` is in the language of x509v3_config(5). */
static void extend(X509 *x, const struct ca *issuer, int nid, const char *value)
{
    X509V3_CTX context = {};
    X509_EXTENSION *extension = NULL;

    X509V3_set_ctx(&context, issuer->certificate, x, NULL, NULL, 0);
    extension = X509V3_EXT_nconf_nid(NULL, &context, nid, value);
    require(extension != NULL, "create an extension");
    require(X509_add_ext(x, extension, -1) == 1, "add an extension");
    X509_EXTENSION_free(extension);
}

/* Strict clients, such as Python's, want the identifiers of both keys. */
static void sign(X509 *x, const struct ca *issuer)
{
    require(X509_set_issuer_name(x, X509_get_subject_name(issuer->certificate)) == 1, "set the issuer");
    extend(x, issuer, NID_subject_key_identifier, "hash");
    if (x != issuer->certificate)
        extend(x, issuer, NID_authority_key_identifier, "keyid");
    require(X509_sign(x, issuer->key, EVP_sha256()) > 0, "sign a certificate");
}

/* ---- PEM ---- */

static BIO *checked(BIO *memory)
{
    require(memory != NULL, "allocate a buffer");
    return memory;
}

static void move_text(BIO *memory, struct bytes *out)
{
    char *text = NULL;
    const long size = BIO_get_mem_data(memory, &text);

    bytes_append(out, text, (size_t)size);
    BIO_free(memory);
}

static void write_key(const EVP_PKEY *key, struct bytes *out)
{
    BIO *memory = checked(BIO_new(BIO_s_mem()));

    require(PEM_write_bio_PrivateKey(memory, key, NULL, NULL, 0, NULL, NULL) == 1, "write a key");
    move_text(memory, out);
}

static void write_certificate(const X509 *x, struct bytes *out)
{
    BIO *memory = checked(BIO_new(BIO_s_mem()));

    require(PEM_write_bio_X509(memory, x) == 1, "write a certificate");
    move_text(memory, out);
}

/* Returns the next certificate, or NULL. */
static X509 *read_certificate(BIO *reader)
{
    X509 *x = PEM_read_bio_X509(reader, NULL, NULL, no_password);

    ERR_clear_error(); /* or `require` would later report the end of this file */
    return x;
}

/* ---- the CA ---- */

void ca_create(struct ca *a)
{
    char name[sizeof "raftd authority 12345678"];

    /* A client of two clusters finds each CA by its name. */
    snprintf(name, sizeof name, "raftd authority %08" PRIx32, (uint32_t)clock_random());
    a->key = new_key();
    a->certificate = new_certificate(name, a->key);
    require(X509_time_adj_ex(X509_getm_notAfter(a->certificate), INIT_CA_DAYS, 0, NULL) != NULL, "set the expiry");
    extend(a->certificate, a, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    extend(a->certificate, a, NID_key_usage, "critical,keyCertSign");
    sign(a->certificate, a);
}

/* Returns the certificate that belongs to the key, or NULL. */
static X509 *find_certificate(const EVP_PKEY *key, struct view certificates, struct why *why)
{
    BIO *reader = pem_new_reader(certificates);
    X509 *x = read_certificate(reader);

    why_printf(why, "the CA certificate is not in PEM format");
    while (x != NULL && X509_check_private_key(x, key) != 1) {
        why_printf(why, "the CA key does not match the CA certificate");
        X509_free(x);
        x = read_certificate(reader);
    }
    BIO_free(reader);
    return x;
}

enum err ca_load(struct ca *a, struct view key, struct view certificates, struct why *why)
{
    BIO *reader = pem_new_reader(key);
    struct ca loaded = {.key = PEM_read_bio_PrivateKey(reader, NULL, NULL, no_password)};

    BIO_free(reader);
    if (loaded.key == NULL)
        return why_set(why, ERR_INVALID, "the CA key is not in PEM format, or is encrypted");
    loaded.certificate = find_certificate(loaded.key, certificates, why);
    if (loaded.certificate == NULL) {
        ca_clear(&loaded);
        return ERR_INVALID;
    }
    *a = loaded;
    return 0;
}

void ca_copy(struct ca *to, const struct ca *from)
{
    require(EVP_PKEY_up_ref(from->key) == 1, "copy a key");
    require(X509_up_ref(from->certificate) == 1, "copy a certificate");
    *to = *from;
}

void ca_clear(struct ca *a)
{
    X509_free(a->certificate);
    EVP_PKEY_free(a->key);
    *a = (struct ca){};
}

void ca_write_key(const struct ca *a, struct bytes *out)
{
    write_key(a->key, out);
}

void ca_write_certificate(const struct ca *a, struct bytes *out)
{
    write_certificate(a->certificate, out);
}

bool ca_lasts_until(const struct ca *a, time_t end)
{
    return ASN1_TIME_cmp_time_t(X509_get0_notAfter(a->certificate), end) >= 0;
}

bool ca_equal(const struct ca *a, const struct ca *b)
{
    return X509_cmp(a->certificate, b->certificate) == 0;
}

/* ---- files of certificates ---- */

void ca_unlist(const struct ca *a, struct view certificates, struct bytes *out)
{
    BIO *reader = pem_new_reader(certificates);
    size_t begin = 0;

    for (X509 *x = read_certificate(reader); x != NULL; x = read_certificate(reader)) {
        const size_t end = certificates.size - BIO_ctrl_pending(reader);

        if (X509_cmp(x, a->certificate) != 0)
            bytes_append(out, certificates.data + begin, end - begin);
        begin = end;
        X509_free(x);
    }
    if (begin < certificates.size)
        bytes_append(out, certificates.data + begin, certificates.size - begin);
    BIO_free(reader);
}

bool ca_is_listed(const struct ca *a, struct view certificates)
{
    bytes_auto_t others = {.limit = BYTES_NO_LIMIT};

    ca_unlist(a, certificates, &others);

    return others.size < certificates.size;
}

bool ca_has_signed(const struct ca *a, struct view certificates)
{
    BIO *reader = pem_new_reader(certificates);
    X509 *x = read_certificate(reader);
    const bool has_signed = x != NULL && X509_verify(x, a->key) == 1;

    X509_free(x);
    BIO_free(reader);
    return has_signed;
}

struct validity ca_read_validity(struct view certificates)
{
    BIO *reader = pem_new_reader(certificates);
    X509 *x = read_certificate(reader);
    struct validity validity = {};
    int days = 0, seconds = 0;

    if (x != NULL && ASN1_TIME_diff(&days, &seconds, X509_get0_notBefore(x), X509_get0_notAfter(x)) == 1) {
        validity.lifetime_s = MAX((time_t)days * 24 * 60 * 60 + seconds - INIT_BACKDATED_S, 1);
        validity.has_expired = X509_cmp_current_time(X509_get0_notAfter(x)) < 0;
    }
    X509_free(x);
    BIO_free(reader);
    return validity;
}

/* ---- members and clients ---- */

struct subject {
    const char *name;
    const char *purpose;
    const char *hosts; /* NULL: it has none */
};

static void certify(const struct ca *a, const struct subject *s, time_t end, struct bytes *out)
{
    EVP_PKEY *key = new_key();
    X509 *x = new_certificate(s->name, key);

    require(ASN1_TIME_set(X509_getm_notAfter(x), end) != NULL, "set the expiry");
    extend(x, a, NID_basic_constraints, "critical,CA:FALSE");
    extend(x, a, NID_key_usage, "critical,digitalSignature");
    extend(x, a, NID_ext_key_usage, s->purpose);
    if (s->hosts != NULL)
        extend(x, a, NID_subject_alt_name, s->hosts);
    sign(x, a);
    write_certificate(x, out);
    write_key(key, out);
    X509_free(x);
    EVP_PKEY_free(key);
}

void ca_certify_server(const struct ca *a, const char *name, const struct server_hosts *hosts, time_t end,
                       struct bytes *out)
{
    bytes_auto_t list = {.limit = BYTES_NO_LIMIT};

    for (unsigned i = 0; i < hosts->count; i++) {
        const char *host = hosts->all[i].host;

        bytes_printf(&list, "%s%s:%s", i > 0 ? "," : "", machine_is_numeric(host) ? "IP" : "DNS", host);
    }
    bytes_append_char(&list, '\0');
    certify(a, &(struct subject){.name = name, .purpose = "serverAuth", .hosts = (const char *)list.data}, end, out);
}

void ca_certify_client(const struct ca *a, const char *name, time_t end, struct bytes *out)
{
    certify(a, &(struct subject){.name = name, .purpose = "clientAuth"}, end, out);
}

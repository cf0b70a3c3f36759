#include "net/certificate_rules.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/pem.h"
#include "base/text.h"
#include "net/certificate.h"

struct loaded_rules {
    struct certificate_rules given;
    STACK_OF(X509_CRL) * lists; /* NULL if there is no file */
};

/* Guards `lists` in all rules. */
static pthread_mutex_t lists_lock = PTHREAD_MUTEX_INITIALIZER;

/* ---- storage in the context, which frees the rules after its last connection ---- */

static int slot;

static void free_rules(void *, void *rules, CRYPTO_EX_DATA *, int, long, void *)
{
    struct loaded_rules *r = rules;

    if (r != NULL)
        sk_X509_CRL_pop_free(r->lists, X509_CRL_free);
    free(r);
}

static void allocate_slot(void)
{
    slot = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, free_rules);
    CHECK_ALLOC(slot >= 0);
}

static int slot_of_rules(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, allocate_slot);
    return slot;
}

/* ---- the revocation list ---- */

/* Reads one list in DER, or any number in PEM. False: there is none, or one is corrupt. */
static bool read_lists(BIO *in, STACK_OF(X509_CRL) * lists)
{
    X509_CRL *list = NULL;

    ERR_clear_error();
    while ((list = PEM_read_bio_X509_CRL(in, NULL, NULL, NULL)) != NULL)
        CHECK_ALLOC(sk_X509_CRL_push(lists, list) > 0);
    if (sk_X509_CRL_num(lists) > 0)
        return ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    if (BIO_reset(in) != 1)
        return false;
    list = d2i_X509_CRL_bio(in, NULL);
    return list != NULL && sk_X509_CRL_push(lists, list) > 0;
}

static enum err load_lists(const char *path, STACK_OF(X509_CRL) * lists, struct why *why)
{
    text_file_auto_t file = {};
    struct why cause;

    if (pem_load(&file, path, &cause) != 0)
        return why_set(why, ERR_INVALID, "cannot read the revocation list \"%s\": %s", path, cause.text);
    BIO *in = pem_new_reader(file.text);
    const bool is_read = read_lists(in, lists);
    BIO_free(in);
    ERR_clear_error();
    if (!is_read)
        return why_set(why, ERR_INVALID,
                       "the revocation list \"%s\" is corrupt, or is not a CRL in PEM or DER format: check it with "
                       "openssl crl",
                       path);
    return 0;
}

/* As in etcd, only the serial number counts. The operator vouches for the file, so its signature
 * and dates are not checked, and a list that has expired still revokes. */
static bool is_revoked(const struct loaded_rules *r, const X509 *x)
{
    bool is_listed = false;

    pthread_mutex_lock(&lists_lock);
    for (int i = 0; i < sk_X509_CRL_num(r->lists) && !is_listed; i++)
        is_listed = X509_CRL_get0_by_serial(sk_X509_CRL_value(r->lists, i), NULL, X509_get0_serialNumber(x)) != 0;
    pthread_mutex_unlock(&lists_lock);
    return is_listed;
}

/* ---- names ---- */

static bool has_common_name(X509 *x, const char *name)
{
    char found[CERTIFICATE_NAME_SIZE] = "";

    return certificate_read_name(x, found) == NULL && strcmp(found, name) == 0;
}

static bool is_allowed(X509 *x, const char *list, bool (*matches)(X509 *, const char *))
{
    if (list == NULL)
        return true;
    for (struct view rest = view_of_text(list); rest.size > 0;) {
        const struct view item = text_trim(text_cut(&rest, ','), " ");
        char name[CERTIFICATE_NAME_SIZE];

        if (item.size > 0 && text_copy(name, sizeof name, item) == 0 && matches(x, name))
            return true;
    }
    return false;
}

/* ---- the interface ---- */

enum err certificate_rules_attach(SSL_CTX *ssl, const struct certificate_rules *rules, struct why *why)
{
    struct loaded_rules *r = xmalloc(sizeof *r);

    *r = (struct loaded_rules){.given = *rules};
    CHECK_ALLOC(SSL_CTX_set_ex_data(ssl, slot_of_rules(), r) == 1);
    return certificate_rules_reload(ssl, why);
}

enum err certificate_rules_reload(const SSL_CTX *ssl, struct why *why)
{
    struct loaded_rules *r = SSL_CTX_get_ex_data(ssl, slot_of_rules());

    CHECK(r != NULL);
    if (r->given.crl == NULL)
        return 0;
    STACK_OF(X509_CRL) *old = r->lists;
    STACK_OF(X509_CRL) *fresh = sk_X509_CRL_new_null();

    CHECK_ALLOC(fresh != NULL);
    if (load_lists(r->given.crl, fresh, why) != 0) {
        sk_X509_CRL_pop_free(fresh, X509_CRL_free);
        return ERR_INVALID;
    }
    pthread_mutex_lock(&lists_lock);
    r->lists = fresh;
    pthread_mutex_unlock(&lists_lock);
    sk_X509_CRL_pop_free(old, X509_CRL_free);
    return 0;
}

int certificate_rules_check(const SSL_CTX *ssl, X509 *x, const STACK_OF(X509) * intermediates)
{
    const struct loaded_rules *r = SSL_CTX_get_ex_data(ssl, slot_of_rules());

    CHECK(r != NULL);
    if (is_revoked(r, x))
        return X509_V_ERR_CERT_REVOKED;
    for (int i = 0; i < sk_X509_num(intermediates); i++)
        if (is_revoked(r, sk_X509_value(intermediates, i)))
            return X509_V_ERR_CERT_REVOKED;
    if (!is_allowed(x, r->given.allowed_names, has_common_name))
        return X509_V_ERR_APPLICATION_VERIFICATION;
    if (!is_allowed(x, r->given.allowed_hosts, certificate_names_host))
        return X509_V_ERR_APPLICATION_VERIFICATION;
    return X509_V_OK;
}

/* The search goes down from the CAs. So it uses no key that an attacker has chosen, whose
 * signatures could take any time to check. OpenSSL judges each path that it finds. */
#include "base/chain.h"

#include <openssl/asn1.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include "base/check.h"
#include "base/limits.h"

struct search {
    X509_STORE_CTX *context; /* of the handshake; it gets the verdict */
    STACK_OF(X509) * shown;  /* by the other end: its own certificate, then the intermediate ones */
    STACK_OF(X509) * path;   /* from a CA down */
    unsigned signatures;
    bool has_verdict; /* on a path of this search */
};

static X509 *last_of(const STACK_OF(X509) * certificates)
{
    return sk_X509_value(certificates, sk_X509_num(certificates) - 1);
}

static bool contains(const STACK_OF(X509) * certificates, const X509 *x)
{
    for (int i = 0; i < sk_X509_num(certificates); i++)
        if (X509_cmp(sk_X509_value(certificates, i), x) == 0)
            return true;
    return false;
}

/* Whether the file of CAs has the name and the key of `x` with a mark of
 * openssl x509 -addreject. A trial would miss that, as it knows only the CA of its path. */
static bool is_distrusted(const struct search *s, const X509 *x)
{
    STACK_OF(X509) *namesakes = X509_STORE_CTX_get1_certs(s->context, X509_get_subject_name(x));
    bool found = false;

    for (int i = 0; !found && i < sk_X509_num(namesakes); i++) {
        X509 *each = sk_X509_value(namesakes, i);

        if (sk_ASN1_OBJECT_num(X509_get0_reject_objects(each)) > 0)
            found = EVP_PKEY_eq(X509_get0_pubkey(each), X509_get0_pubkey(x)) == 1;
    }
    sk_X509_pop_free(namesakes, X509_free);
    return found;
}

static bool continues_path(struct search *s, X509 *x)
{
    X509 *issuer = last_of(s->path);

    if (s->signatures == CHAIN_SIGNATURES_MAX)
        return false;
    if (X509_check_ca(issuer) == 0 || X509_check_issued(issuer, x) != X509_V_OK)
        return false;
    if (contains(s->path, x))
        return false;
    s->signatures++;
    if (X509_verify(x, X509_get0_pubkey(issuer)) != 1)
        return false;
    return !is_distrusted(s, x);
}

/* OpenSSL checks from the CA down, so the path with the least depth came furthest. */
static void note_failure(struct search *s, const X509_STORE_CTX *trial)
{
    const int depth = X509_STORE_CTX_get_error_depth(trial);

    if (s->has_verdict && depth >= X509_STORE_CTX_get_error_depth(s->context))
        return;
    X509_STORE_CTX_set_error(s->context, X509_STORE_CTX_get_error(trial));
    X509_STORE_CTX_set_error_depth(s->context, depth);
    s->has_verdict = true;
}

static bool path_is_valid(struct search *s)
{
    X509_STORE_CTX *trial = X509_STORE_CTX_new();
    STACK_OF(X509) *trusted = sk_X509_new_null();
    bool is_valid;

    CHECK_ALLOC(trial != NULL);
    CHECK_ALLOC(sk_X509_push(trusted, sk_X509_value(s->path, 0)) > 0);
    CHECK_ALLOC(X509_STORE_CTX_init(trial, NULL, last_of(s->path), s->path) == 1);
    X509_STORE_CTX_set0_trusted_stack(trial, trusted);
    /* The purpose, the host's name and the least strength of keys. */
    CHECK_ALLOC(X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(trial), X509_STORE_CTX_get0_param(s->context)) == 1);
    is_valid = X509_verify_cert(trial) == 1;
    if (is_valid) {
        X509_STORE_CTX_set0_verified_chain(s->context, X509_STORE_CTX_get1_chain(trial));
        X509_STORE_CTX_set_error(s->context, X509_V_OK);
    } else {
        note_failure(s, trial);
    }
    X509_STORE_CTX_free(trial);
    sk_X509_free(trusted);
    return is_valid;
}

/* Whether a valid path goes on through `x`. */
static bool try_next(struct search *s, X509 *x)
{
    bool found = false;

    if (!continues_path(s, x))
        return false;
    CHECK_ALLOC(sk_X509_push(s->path, x) > 0);
    if (x == sk_X509_value(s->shown, 0)) {
        found = path_is_valid(s);
    } else {
        for (int i = 0; !found && i < sk_X509_num(s->shown); i++)
            found = try_next(s, sk_X509_value(s->shown, i));
    }
    (void)sk_X509_pop(s->path);
    return found;
}

/* Whether a valid path begins with a CA and `x`. */
static bool try_first(struct search *s, X509 *x)
{
    STACK_OF(X509) *trusted = X509_STORE_CTX_get1_certs(s->context, X509_get_issuer_name(x));
    bool found = false;

    for (int i = 0; !found && i < sk_X509_num(trusted); i++) {
        CHECK_ALLOC(sk_X509_push(s->path, sk_X509_value(trusted, i)) > 0);
        found = try_next(s, x);
        (void)sk_X509_pop(s->path);
    }
    sk_X509_pop_free(trusted, X509_free);
    return found;
}

static bool search_paths(X509_STORE_CTX *context)
{
    struct search s = {.context = context, .shown = sk_X509_new_null(), .path = sk_X509_new_null()};
    bool found = false;

    CHECK_ALLOC(s.shown != NULL && s.path != NULL);
    CHECK_ALLOC(X509_add_cert(s.shown, X509_STORE_CTX_get0_cert(context), X509_ADD_FLAG_DEFAULT) == 1);
    CHECK_ALLOC(X509_add_certs(s.shown, X509_STORE_CTX_get0_untrusted(context), X509_ADD_FLAG_NO_DUP) == 1);
    for (int i = 0; !found && i < sk_X509_num(s.shown); i++)
        found = try_first(&s, sk_X509_value(s.shown, i));
    sk_X509_free(s.shown);
    sk_X509_free(s.path);
    return found;
}

int chain_verify(X509_STORE_CTX *context, void *)
{
    bool is_valid;

    ERR_set_mark(); /* the handshake would take an error in the thread's queue for its own */
    is_valid = X509_verify_cert(context) == 1 || search_paths(context);
    ERR_pop_to_mark();
    return is_valid;
}

#include "net/tls.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/advice.h"
#include "base/chain.h"
#include "base/check.h"
#include "base/err.h"
#include "base/pem.h"
#include "base/text.h"
#include "net/certificate_rules.h"
#include "net/limits.h"
#include "net/socket.h"
#include "net/tls_private.h"
#include "net/validity.h"

#define RECORD_SIZE 16384 /* the largest */

/* ---- certificates and keys: a struct tls_context is OpenSSL's SSL_CTX ---- */

static char no_password[] = ""; /* OpenSSL would ask at the terminal */

/* These functions take the contents of a PEM file. After false, OpenSSL's queue has the error. */
typedef bool pem_user(SSL_CTX *ssl, BIO *in);

static bool use_chain(SSL_CTX *ssl, BIO *in)
{
    X509 *x = PEM_read_bio_X509_AUX(in, NULL, NULL, no_password);
    bool is_used = x != NULL && SSL_CTX_use_certificate(ssl, x) == 1;

    X509_free(x);
    while (is_used && (x = PEM_read_bio_X509(in, NULL, NULL, no_password)) != NULL) {
        is_used = SSL_CTX_add1_chain_cert(ssl, x) == 1;
        X509_free(x);
    }
    return is_used && ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
}

static bool use_key(SSL_CTX *ssl, BIO *in)
{
    EVP_PKEY *key = PEM_read_bio_PrivateKey(in, NULL, NULL, no_password);
    const bool is_used = key != NULL && SSL_CTX_use_PrivateKey(ssl, key) == 1;

    EVP_PKEY_free(key);
    return is_used && SSL_CTX_check_private_key(ssl) == 1;
}

static bool use_cas(SSL_CTX *ssl, BIO *in)
{
    STACK_OF(X509_INFO) *all = PEM_X509_INFO_read_bio(in, NULL, NULL, no_password);
    X509_STORE *store = SSL_CTX_get_cert_store(ssl);

    if (all == NULL)
        return false;
    for (int i = 0; i < sk_X509_INFO_num(all); i++) {
        const X509_INFO *item = sk_X509_INFO_value(all, i);

        CHECK_ALLOC(item->x509 == NULL || X509_STORE_add_cert(store, item->x509) == 1);
        CHECK_ALLOC(item->crl == NULL || X509_STORE_add_crl(store, item->crl) == 1);
    }
    sk_X509_INFO_pop_free(all, X509_INFO_free);
    return sk_X509_OBJECT_num(X509_STORE_get0_objects(store)) > 0;
}

/* The first error in OpenSSL's queue is the cause. Those of its decoders say little. */
static enum err explain_rejection(struct view text, struct why *why)
{
    const unsigned long error = ERR_peek_error();

    if (pem_find_corruption(text, why))
        return ERR_INVALID;
    if (error == 0)
        return why_set(why, ERR_INVALID, "it contains no PEM certificate: convert other formats with openssl x509");
    if (ERR_GET_LIB(error) == ERR_LIB_X509 || ERR_GET_LIB(error) == ERR_LIB_SSL)
        return why_set(why, ERR_INVALID, "%s", ERR_reason_error_string(error));
    return why_set(why, ERR_INVALID,
                   "it is missing from the file, encrypted, or not in PEM format: convert other formats with openssl "
                   "x509 or pkey");
}

static enum err load_pem(SSL_CTX *ssl, pem_user *use, const char *label, const char *path, struct why *why)
{
    text_file_auto_t file = {};
    struct why cause;
    enum err err = pem_load(&file, path, &cause);

    if (err == 0) {
        BIO *in = pem_new_reader(file.text);

        ERR_clear_error();
        if (!use(ssl, in))
            err = explain_rejection(file.text, &cause);
        ERR_clear_error();
        BIO_free(in);
    }
    return err == 0 ? 0 : why_set(why, ERR_INVALID, "the %s \"%s\" cannot be used: %s", label, path, cause.text);
}

bool tls_key_is_exposed(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && (st.st_mode & (S_IWGRP | S_IRWXO)) != 0;
}

const char *tls_system_ca_file(void)
{
    const char *path = getenv(X509_get_default_cert_file_env());

    return path != NULL && path[0] != '\0' ? path : X509_get_default_cert_file();
}

enum err tls_load_pair(SSL_CTX *ssl, const struct tls_files *f, const char *key_label, struct why *why)
{
    const char *key = f->key != NULL ? f->key : f->certificate;

    if (load_pem(ssl, use_chain, "certificate", f->certificate, why) != 0)
        return ERR_INVALID;
    if (load_pem(ssl, use_key, key_label, key, why) != 0)
        return ERR_INVALID;
    if (!f->allows_exposed_key && tls_key_is_exposed(key))
        return why_set(why, ERR_PERMISSION, "other users can read or change the key %s: chmod 600 %s", key, key);
    return 0;
}

/* HTTP/2 comes second, as it carries only gRPC. A client that offers other protocols alone gets no
 * response to that, and may try HTTP/1.1. */
static int choose_protocol(SSL *, const unsigned char **out, unsigned char *size, const unsigned char *offered,
                           unsigned offered_size, void *)
{
    static const unsigned char ours[] = "\x08http/1.1\x02h2";
    unsigned char *chosen = NULL;

    if (SSL_select_next_proto(&chosen, size, ours, sizeof ours - 1, offered, offered_size) != OPENSSL_NPN_NEGOTIATED)
        return SSL_TLSEXT_ERR_NOACK;
    *out = chosen;
    return SSL_TLSEXT_ERR_OK;
}

SSL_CTX *tls_new_ssl_context(int lowest_version)
{
    SSL_CTX *ssl = SSL_CTX_new(TLS_method());

    if (ssl == NULL)
        DIE("libssl cannot initialize TLS: out of memory, or misconfigured");
    /* The configuration of the system may ask for more. */
    if (SSL_CTX_get_min_proto_version(ssl) < lowest_version)
        SSL_CTX_set_min_proto_version(ssl, lowest_version);
    SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF); /* clients have them in tickets */
    SSL_CTX_set_mode(ssl,
                     SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_read_ahead(ssl, 1); /* one read(2) for a record, not two */
    return ssl;
}

static struct tls *connection_of(X509_STORE_CTX *chain)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx());

    return SSL_get_app_data(ssl);
}

/* In the place of OpenSSL's verification. The handshake goes on, whatever the verdict is, and still
 * fails unless the client has the key of its certificate. */
static int judge_client(X509_STORE_CTX *chain, void *)
{
    struct tls *t = connection_of(chain);

    certificate_free(t->certificate);
    t->certificate = certificate_new(chain, UNUSABLE_NAME_REJECTS);
    return 1;
}

/* Like judge_client, but a rejected certificate ends the handshake. */
static int require_valid_client(X509_STORE_CTX *chain, void *ssl)
{
    struct tls *t = connection_of(chain);

    certificate_free(t->certificate);
    t->certificate = certificate_new(chain, UNUSABLE_NAME_IS_EMPTY);
    if (t->certificate->error != NULL)
        return 0;
    const int error =
        certificate_rules_check(ssl, X509_STORE_CTX_get0_cert(chain), X509_STORE_CTX_get0_untrusted(chain));
    X509_STORE_CTX_set_error(chain, error);
    return error == X509_V_OK;
}

static int require_anonymous_client(X509_STORE_CTX *chain, void *ssl)
{
    const int is_valid = require_valid_client(chain, ssl);

    certificate_free(connection_of(chain)->certificate);
    connection_of(chain)->certificate = NULL;
    return is_valid;
}

enum err tls_load_ca(SSL_CTX *ssl, const char *path, struct tls_ca_option option, struct why *why)
{
    const STACK_OF(X509_OBJECT) *all = NULL;

    if (load_pem(ssl, use_cas, option.label, path, why) != 0)
        return ERR_INVALID;
    all = X509_STORE_get0_objects(SSL_CTX_get_cert_store(ssl));
    for (int i = 0; i < sk_X509_OBJECT_num(all); i++)
        if (X509_OBJECT_get_type(sk_X509_OBJECT_value(all, i)) == X509_LU_CRL)
            return why_set(why, ERR_INVALID,
                           "the %s \"%s\" contains a revocation list, which raftd does not support: remove the list, "
                           "and %s",
                           option.label, path, option.how_to_revoke);
    return 0;
}

/* The request names no CAs. A client would else keep a certificate of another one to
 * itself, and could not be told what is wrong with it. */
static enum err ask_for_certificates(SSL_CTX *ssl, const char *ca_file, struct why *why)
{
    const struct tls_ca_option option = {advice("CA file (-tls-client-ca)"),
                                         advice("omit the revoked names from -users")};

    SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(ssl, judge_client, NULL);
    /* The CAs of clients are not to complete the server's own chain. */
    SSL_CTX_set_mode(ssl, SSL_MODE_NO_AUTO_CHAIN);
    /* No session is resumed: a ticket lacks the chain, and would outlive its certificates. */
    SSL_CTX_set_options(ssl, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(ssl, 0);
    return tls_load_ca(ssl, ca_file, option, why);
}

static enum err load_cas(SSL_CTX *ssl, const struct tls_files *f, struct why *why)
{
    CHECK(f->ca == NULL || f->client_ca == NULL);
    if (f->client_ca != NULL)
        return ask_for_certificates(ssl, f->client_ca, why);
    SSL_CTX_set_cert_verify_callback(ssl, chain_verify, NULL);
    if (f->ca != NULL)
        return load_pem(ssl, use_cas, "CA file", f->ca, why);
    SSL_CTX_set_default_verify_paths(ssl);
    return 0;
}

/* Restricts TLS 1.2 to those of the suites that libssl has. As in Go, TLS 1.3 is not affected, and
 * the ChaCha20 suites may omit the name of their hash. */
static enum err restrict_ciphers(SSL_CTX *ssl, const char *suites, struct why *why)
{
    bytes_auto_t list = {.limit = BYTES_NO_LIMIT};

    for (struct view rest = view_of_text(suites); rest.size > 0;) {
        const struct view word = text_word(&rest, ", \t\r\n");
        const bool lacks_hash = memmem(word.data, word.size, "_SHA", strlen("_SHA")) == NULL;
        char name[TLS_SUITE_NAME_SIZE];

        snprintf(name, sizeof name, "%.*s%s", (int)word.size, (const char *)word.data, lacks_hash ? "_SHA256" : "");
        if (strstr(name, "_WITH_") != NULL && strcmp(OPENSSL_cipher_name(name), "(NONE)") != 0)
            bytes_printf(&list, "%s:", OPENSSL_cipher_name(name));
    }
    bytes_append_char(&list, '\0');
    const bool is_set = list.size > 1 && SSL_CTX_set_cipher_list(ssl, (const char *)list.data) == 1;
    if (!is_set)
        return why_set(why, ERR_INVALID,
                       "--cipher-suites names no supported TLS 1.2 suite: correct it, or set --tls-min-version=TLS1.3");
    return 0;
}

static enum err apply_policy(SSL_CTX *ssl, const struct tls_policy *p, struct why *why)
{
    if (p->needs_certificate) {
        SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
        SSL_CTX_set_cert_verify_callback(ssl, p->ignores_common_name ? require_anonymous_client : require_valid_client,
                                         ssl);
    }
    if (p->forbids_tls13)
        SSL_CTX_set_max_proto_version(ssl, TLS1_2_VERSION);
    if (certificate_rules_attach(ssl, &p->rules, why) != 0)
        return ERR_INVALID;
    return p->cipher_suites != NULL && !p->needs_tls13 ? restrict_ciphers(ssl, p->cipher_suites, why) : 0;
}

enum err tls_context_new(const struct tls_files *f, struct tls_context **out, struct why *why)
{
    SSL_CTX *ssl = tls_new_ssl_context(f->policy.needs_tls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
    enum err err = 0;

    ERR_clear_error();
    SSL_CTX_set_alpn_select_cb(ssl, choose_protocol, NULL);
    /* A CA is trusted without its root, as by curl and by Go. */
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(ssl), X509_V_FLAG_PARTIAL_CHAIN);
    if (f->certificate != NULL)
        err = tls_load_pair(ssl, f, advice("key (-tls-key)"), why);
    if (err == 0)
        err = load_cas(ssl, f, why);
    if (err == 0)
        err = apply_policy(ssl, &f->policy, why);
    if (err != 0) {
        SSL_CTX_free(ssl);
        return err;
    }
    *out = (struct tls_context *)ssl;
    return 0;
}

void tls_context_free(struct tls_context *c)
{
    SSL_CTX_free((SSL_CTX *)c);
}

int64_t tls_context_expiry(struct tls_context *c)
{
    const X509 *certificate = SSL_CTX_get0_certificate((const SSL_CTX *)c);
    STACK_OF(X509) *chain = NULL;
    int64_t end_s = 0;

    if (certificate == NULL)
        return 0;
    end_s = certificate_end_of(certificate);
    SSL_CTX_get0_chain_certs((SSL_CTX *)c, &chain);
    for (int i = 0; i < sk_X509_num(chain); i++)
        end_s = MIN(end_s, validity_of(sk_X509_value(chain, i), chain).end_s);
    return end_s;
}

bool tls_context_is_for(const struct tls_context *c, const char *host)
{
    X509 *certificate = SSL_CTX_get0_certificate((const SSL_CTX *)c);

    if (certificate == NULL)
        return false;
    if (X509_check_ip_asc(certificate, host, 0) == 1)
        return true;
    return X509_check_host(certificate, host, 0, 0, NULL) == 1;
}

int64_t tls_context_begin(struct tls_context *c)
{
    STACK_OF(X509) *chain = NULL;
    int64_t begin_s = validity_of(SSL_CTX_get0_certificate((const SSL_CTX *)c), NULL).begin_s;

    SSL_CTX_get0_chain_certs((SSL_CTX *)c, &chain);
    for (int i = 0; i < sk_X509_num(chain); i++)
        begin_s = MAX(begin_s, validity_of(sk_X509_value(chain, i), chain).begin_s);
    return begin_s;
}

struct tls_ca_validity tls_context_ca_validity(const struct tls_context *c)
{
    STACK_OF(X509) *all = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store((const SSL_CTX *)c));
    struct tls_ca_validity found = {};

    for (int i = 0; i < sk_X509_num(all); i++) {
        const int64_t end_s = validity_of(sk_X509_value(all, i), all).end_s;

        found.last_end_s = MAX(found.last_end_s, end_s);
        if (i == 0 || end_s < found.first_end_s) {
            found.first_end_s = end_s;
            found.first_name = certificate_format_subject(sk_X509_value(all, i));
        }
    }
    sk_X509_pop_free(all, X509_free);
    return found;
}

bool tls_context_trusts(const struct tls_context *c, const struct certificate *client)
{
    return certificate_has_ca_in(client, SSL_CTX_get_cert_store((const SSL_CTX *)c));
}

enum err tls_context_reload_revocations(const struct tls_context *c, struct why *why)
{
    return certificate_rules_reload((const SSL_CTX *)c, why);
}

bool tls_context_revokes(const struct tls_context *c, const struct tls *t)
{
    X509 *x = SSL_get0_peer_certificate(t->ssl);

    return x != NULL && certificate_rules_check((const SSL_CTX *)c, x, SSL_get_peer_cert_chain(t->ssl)) != X509_V_OK;
}

X509_STORE_CTX *tls_new_own_chain(SSL_CTX *ssl)
{
    X509_STORE_CTX *chain = X509_STORE_CTX_new();
    STACK_OF(X509) *intermediates = NULL;

    CHECK_ALLOC(chain != NULL);
    SSL_CTX_get0_chain_certs(ssl, &intermediates);
    CHECK_ALLOC(X509_STORE_CTX_init(chain, SSL_CTX_get_cert_store(ssl), SSL_CTX_get0_certificate(ssl), intermediates) ==
                1);
    X509_STORE_CTX_set_flags(chain, X509_V_FLAG_PARTIAL_CHAIN);
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(chain), SSL_CTX_get_security_level(ssl));
    return chain;
}

bool tls_context_admits_itself(struct tls_context *c)
{
    X509_STORE_CTX *chain = tls_new_own_chain((SSL_CTX *)c);

    CHECK(X509_STORE_CTX_set_purpose(chain, X509_PURPOSE_SSL_CLIENT) == 1);
    const bool is_admitted =
        chain_verify(chain, NULL) == 1 && certificate_rules_check((SSL_CTX *)c, X509_STORE_CTX_get0_cert(chain),
                                                                  X509_STORE_CTX_get0_untrusted(chain)) == X509_V_OK;
    X509_STORE_CTX_free(chain);
    return is_admitted;
}

/* ---- a shared key in place of certificates ---- */

static SSL_SESSION *session_with(SSL *ssl, const struct tls_psk *psk)
{
    static const unsigned char aes_128_gcm_sha256[] = {0x13, 0x01};
    SSL_SESSION *session = SSL_SESSION_new();

    if (session == NULL || SSL_SESSION_set1_master_key(session, psk->key, sizeof psk->key) != 1 ||
        SSL_SESSION_set_cipher(session, SSL_CIPHER_find(ssl, aes_128_gcm_sha256)) != 1 ||
        SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) != 1)
        DIE("no memory for a TLS connection");
    return session;
}

static int use_psk(SSL *ssl, const EVP_MD * /* that of the only suite */, const unsigned char **identity, size_t *size,
                   SSL_SESSION **out)
{
    const struct tls_psk *psk = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));

    *identity = psk->identity;
    *size = sizeof psk->identity;
    *out = session_with(ssl, psk);
    return 1;
}

static int find_psk(SSL *ssl, const unsigned char *identity, size_t size, SSL_SESSION **out)
{
    const struct tls_psk *psk = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));

    if (size == sizeof psk->identity && memcmp(identity, psk->identity, size) == 0)
        *out = session_with(ssl, psk);
    return 1;
}

struct tls_context *tls_context_psk(struct tls_psk *psk)
{
    static char x25519[] = "X25519";
    SSL_CTX *ssl = tls_new_ssl_context(TLS1_3_VERSION);

    if (SSL_CTX_set_ciphersuites(ssl, "TLS_AES_128_GCM_SHA256") != 1 || SSL_CTX_set1_groups_list(ssl, x25519) != 1)
        DIE("libssl lacks AES-GCM or X25519: check its configuration");
    SSL_CTX_set_num_tickets(ssl, 0);
    SSL_CTX_set_default_read_buffer_len(ssl, TLS_READ_AHEAD_BYTES);
    SSL_CTX_set_app_data(ssl, psk);
    SSL_CTX_set_psk_use_session_callback(ssl, use_psk);
    SSL_CTX_set_psk_find_session_callback(ssl, find_psk);
    return (struct tls_context *)ssl;
}

/* ---- connections ---- */

static struct tls *new_tls(struct tls_context *c, int fd)
{
    struct tls *t = xcalloc(1, sizeof *t);

    t->ssl = SSL_new((SSL_CTX *)c);
    if (t->ssl == NULL || SSL_set_fd(t->ssl, fd) != 1)
        DIE("no memory for a TLS connection");
    return t;
}

struct tls *tls_accept(struct tls_context *c, int fd)
{
    struct tls *t = new_tls(c, fd);

    SSL_set_accept_state(t->ssl);
    if (SSL_set_app_data(t->ssl, t) != 1)
        DIE("no memory for a TLS connection");
    return t;
}

struct tls *tls_connect(struct tls_context *c, int fd, const char *host)
{
    struct tls *t = new_tls(c, fd);
    char *name = NULL;

    SSL_set_connect_state(t->ssl);
    SSL_set_verify(t->ssl, SSL_VERIFY_PEER, NULL);
    if (SSL_set1_host(t->ssl, host) != 1)
        DIE("no memory for a TLS connection");
    /* A name is sent, an address is not [RFC 6066, 3]. */
    name = X509_VERIFY_PARAM_get0_host(SSL_get0_param(t->ssl), 0);
    if (name != NULL)
        SSL_set_tlsext_host_name(t->ssl, name);
    return t;
}

void tls_free(struct tls *t)
{
    if (t == NULL)
        return;
    SSL_free(t->ssl);
    certificate_free(t->certificate);
    free(t);
}

static enum err fault(struct tls *t, enum err err, const char *text)
{
    t->error = text != NULL ? text : "TLS protocol error";
    return err;
}

static enum err refused(struct tls *t)
{
    const unsigned long error = ERR_peek_error();

    t->reason = ERR_GET_REASON(error);
    switch (t->reason) {
    case SSL_R_UNEXPECTED_EOF_WHILE_READING:
        return fault(t, ERR_IO, err_text(ERR_CLOSED));
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
        return fault(t, ERR_REFUSED, X509_verify_cert_error_string(SSL_get_verify_result(t->ssl)));
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
        return fault(t, ERR_MALFORMED, "the other end does not use TLS");
    default:
        return fault(t, ERR_REFUSED, ERR_reason_error_string(error));
    }
}

/* After a fault the connection must not be used [SSL_get_error(3)]. */
static int outcome(struct tls *t, int result)
{
    const int error = errno;

    t->awaits = 0;
    if (result > 0)
        return result;
    switch (SSL_get_error(t->ssl, result)) {
    case SSL_ERROR_WANT_READ:
        t->awaits = POLLIN;
        return ERR_TIMEOUT;
    case SSL_ERROR_WANT_WRITE:
        t->awaits = POLLOUT;
        return ERR_TIMEOUT;
    case SSL_ERROR_ZERO_RETURN:
        return ERR_CLOSED;
    case SSL_ERROR_SYSCALL:
        return fault(t, ERR_IO, err_text(error == 0 ? ERR_CLOSED : err_from_errno(error)));
    default:
        return refused(t);
    }
}

/* OpenSSL leaves its errors in the thread's error queue and in errno, and resets neither. */
static void forget_errors(void)
{
    ERR_clear_error();
    errno = 0;
}

int tls_read(struct tls *t, void *data, size_t size)
{
    forget_errors();
    return outcome(t, SSL_read(t->ssl, data, (int)size));
}

int tls_peek(struct tls *t, void *data, size_t size)
{
    forget_errors();
    return outcome(t, SSL_peek(t->ssl, data, (int)size));
}

int tls_write(struct tls *t, const void *data, size_t size)
{
    int result;

    forget_errors();
    result = outcome(t, SSL_write(t->ssl, data, (int)size));
    if (result <= 0)
        return result;
    t->written++;
    if (t->written % TLS_RECORDS_PER_KEY == 0)
        SSL_key_update(t->ssl, SSL_KEY_UPDATE_NOT_REQUESTED);
    return result;
}

enum err tls_handshake(struct tls *t)
{
    int result;

    forget_errors();
    result = outcome(t, SSL_do_handshake(t->ssl));
    return result > 0 ? 0 : result;
}

enum err tls_handshake_all(struct tls *t, int fd, struct socket_wait w)
{
    for (;;) {
        enum err err = tls_handshake(t);

        if (err != ERR_TIMEOUT)
            return err;
        err = socket_await(fd, t->awaits, w);
        if (err != 0)
            return err;
    }
}

struct certificate *tls_take_certificate(struct tls *t)
{
    struct certificate *certificate = t->certificate;

    /* Until the end of the handshake the client has not proved that it has the key. */
    if (certificate == NULL || !SSL_is_init_finished(t->ssl))
        return NULL;
    t->certificate = NULL;
    return certificate;
}

size_t tls_pending(const struct tls *t)
{
    return t->awaits != POLLIN && SSL_has_pending(t->ssl);
}

void tls_finish(struct tls *t)
{
    forget_errors();
    if (t->error == NULL)
        (void)SSL_shutdown(t->ssl);
}

const char *tls_error_text(const struct tls *t)
{
    return t->error;
}

/* ---- with TLS or without ---- */

enum err tls_read_some(struct tls *t, int fd, void *data, size_t size, struct socket_wait w, size_t *got)
{
    if (t == NULL)
        return socket_read_some(fd, data, size, w, got);
    *got = 0;
    for (;;) {
        const int result = tls_read(t, data, size);
        enum err err;

        if (result > 0) {
            *got = (size_t)result;
            return 0;
        }
        if (result != ERR_TIMEOUT)
            return result;
        err = socket_await(fd, t->awaits, w);
        if (err != 0)
            return err;
    }
}

/* Each write makes a record, so small parts are put together. */
enum err tls_write_now(struct tls *t, int fd, struct iovec **parts, int *count)
{
    if (t == NULL)
        return socket_write_now(fd, parts, count);
    while (*count > 0) {
        uint8_t record[RECORD_SIZE];
        size_t size = 0;
        int n;

        for (int i = 0; i < *count && size < sizeof record; i++) {
            const size_t fitting = MIN((*parts)[i].iov_len, sizeof record - size);

            memcpy(record + size, (*parts)[i].iov_base, fitting);
            size += fitting;
        }
        n = tls_write(t, record, size);
        if (n < 0)
            return n;
        socket_skip(parts, count, (size_t)n);
    }
    return 0;
}

enum err tls_write_all(struct tls *t, int fd, struct iovec *parts, int count, struct socket_wait w)
{
    for (;;) {
        enum err err = tls_write_now(t, fd, &parts, &count);

        if (err != ERR_TIMEOUT)
            return err;
        err = socket_await(fd, t != NULL ? t->awaits : POLLOUT, w);
        if (err != 0)
            return err;
    }
}

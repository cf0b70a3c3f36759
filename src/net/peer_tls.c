#include "net/peer_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/advice.h"
#include "base/chain.h"
#include "base/check.h"
#include "base/err.h"
#include "net/certificate_rules.h"
#include "net/limits.h"
#include "net/self_signed.h"
#include "net/socket.h"
#include "net/tls_private.h"

/* ---- verification ---- */

static bool names_any_host(const X509 *x)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(x, NID_subject_alt_name, NULL, NULL);
    bool found = false;

    for (int i = 0; i < sk_GENERAL_NAME_num(names) && !found; i++) {
        const int type = sk_GENERAL_NAME_value(names, i)->type;

        found = type == GEN_DNS || type == GEN_IPADD;
    }
    GENERAL_NAMES_free(names);
    return found;
}

static int reject(X509_STORE_CTX *chain, int error)
{
    X509_STORE_CTX_set_error(chain, error);
    return 0;
}

/* Replaces OpenSSL's verification at both ends. Returns 1 for a valid peer certificate. At the
 * connecting end, tls_connect has stored the expected host in the parameters. */
static int verify_peer(X509_STORE_CTX *chain, void *ssl)
{
    X509_VERIFY_PARAM *parameters = X509_STORE_CTX_get0_param(chain);
    X509 *x = X509_STORE_CTX_get0_cert(chain);
    const char *host = X509_VERIFY_PARAM_get0_host(parameters, 0);
    /* A client certificate without extendedKeyUsage is valid for every purpose, but has no host. */
    const bool has_host = host != NULL ? certificate_names_host(x, host) : names_any_host(x);

    CHECK(X509_VERIFY_PARAM_set1_host(parameters, NULL, 0) == 1);
    CHECK(X509_VERIFY_PARAM_set_purpose(parameters, X509_PURPOSE_SSL_SERVER) == 1);
    CHECK(X509_VERIFY_PARAM_set_trust(parameters, X509_TRUST_SSL_SERVER) == 1);
    X509_VERIFY_PARAM_set_flags(parameters, X509_V_FLAG_PARTIAL_CHAIN);
    if (chain_verify(chain, NULL) != 1)
        return 0;
    if (!has_host)
        return reject(chain, X509_V_ERR_HOSTNAME_MISMATCH);
    const int error = certificate_rules_check(ssl, x, X509_STORE_CTX_get0_untrusted(chain));
    return error == X509_V_OK ? 1 : reject(chain, error);
}

static int accept_any(X509_STORE_CTX *, void *)
{
    return 1;
}

static bool verifies_peers(const struct tls *t)
{
    return SSL_CTX_get_verify_mode(SSL_get_SSL_CTX(t->ssl)) != SSL_VERIFY_NONE;
}

static const char *explain_verification(long error)
{
    switch (error) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
        return advice(
            "its certificate is signed by an unknown CA: add the CA to -peer-ca on all members, or append the "
            "intermediate certificates to -peer-cert");
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return "its certificate or CA has expired: renew it";
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return "its certificate or CA is not yet valid: check for clock skew";
    case X509_V_ERR_INVALID_PURPOSE:
        return "its certificate is not valid for servers: a member needs extendedKeyUsage=serverAuth";
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        return "its certificate does not name its host: add the host to subjectAltName, or correct the peer address";
    case X509_V_ERR_CERT_REVOKED:
        return "its certificate is listed in --peer-crl-file: issue a new certificate";
    case X509_V_ERR_APPLICATION_VERIFICATION:
        return "its certificate is not allowed: check --peer-cert-allowed-cn and --peer-cert-allowed-hostname";
    default:
        return "its certificate is not valid: openssl verify -purpose sslserver -auth_level 2 -partial_chain -CAfile "
               "CA_FILE FILE shows the reason";
    }
}

/* ---- this server's credentials ---- */

static struct validity dates_of(const X509_STORE_CTX *verified)
{
    const STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(verified);
    STACK_OF(X509) *known = X509_STORE_get1_all_certs(X509_STORE_CTX_get0_store(verified));
    struct validity dates = validity_of(sk_X509_value(chain, 0), NULL);

    CHECK_ALLOC(X509_add_certs(known, X509_STORE_CTX_get0_untrusted(verified), X509_ADD_FLAG_UP_REF) == 1);
    for (int i = 1; i < sk_X509_num(chain); i++) {
        const struct validity of_ca = validity_of(sk_X509_value(chain, i), known);

        dates.begin_s = MAX(dates.begin_s, of_ca.begin_s);
        dates.end_s = MIN(dates.end_s, of_ca.end_s);
    }
    sk_X509_pop_free(known, X509_free);
    return dates;
}

/* Returns X509_V_OK, or the error that a peer would find. */
static int verify_own(SSL_CTX *ssl, unsigned long flags, struct validity *dates)
{
    X509_STORE_CTX *chain = tls_new_own_chain(ssl);
    int error = X509_V_OK;

    X509_STORE_CTX_set_flags(chain, flags);
    if (verify_peer(chain, ssl) == 1)
        *dates = dates_of(chain);
    else
        error = X509_STORE_CTX_get_error(chain);
    X509_STORE_CTX_free(chain);
    return error;
}

enum err peer_tls_check_own(struct tls_context *c, const struct options *o, struct validity *dates, struct why *why)
{
    SSL_CTX *ssl = (SSL_CTX *)c;
    struct address own;

    *dates = validity_of(SSL_CTX_get0_certificate(ssl), NULL);
    int error = verify_own(ssl, 0, dates); /* prefers a chain that is valid now */

    CHECK(address_parse(o->peer, &own) == 0);
    if (error != X509_V_OK)
        error = verify_own(ssl, X509_V_FLAG_NO_CHECK_TIME, dates);
    if (error == X509_V_OK && !certificate_names_host(SSL_CTX_get0_certificate(ssl), own.host))
        error = X509_V_ERR_HOSTNAME_MISMATCH;
    if (error != X509_V_OK)
        return why_set(why, error == X509_V_ERR_CERT_REVOKED ? ERR_REFUSED : ERR_INVALID,
                       "peers would reject %s with %s, because %s", o->peer, o->peer_tls.cert,
                       explain_verification(error));
    return 0;
}

static enum err load_files_for_etcd(SSL_CTX *ssl, const struct peer_tls_options *o, struct why *why)
{
    const struct tls_files files = {
        .certificate = o->cert_for_etcd, .key = o->key_for_etcd, .allows_exposed_key = true};

    return tls_load_pair(ssl, &files, "key (--peer-client-key-file)", why);
}

static bool use_files_for_etcd(SSL *connection, const struct peer_tls_options *o)
{
    SSL_CTX *loaded = tls_new_ssl_context(TLS1_3_VERSION);
    STACK_OF(X509) *chain = NULL;
    bool is_used = false;

    SSL_certs_clear(connection);
    if (load_files_for_etcd(loaded, o, NULL) == 0 && SSL_CTX_get0_chain_certs(loaded, &chain) == 1)
        is_used = SSL_use_cert_and_key(connection, SSL_CTX_get0_certificate(loaded), SSL_CTX_get0_privatekey(loaded),
                                       chain, 1) == 1;
    SSL_CTX_free(loaded);
    return is_used;
}

/* etcd needs a certificate that is valid for clients, and raftd one that is valid for servers. Only
 * etcd names its CAs when it requests the certificate, which tells the two apart. */
static int choose_certificate(SSL *connection, void *)
{
    const struct peer_tls_options *o = SSL_CTX_get_app_data(SSL_get_SSL_CTX(connection));

    if (SSL_is_server(connection) || sk_X509_NAME_num(SSL_get0_peer_CA_list(connection)) <= 0)
        return 1;
    return use_files_for_etcd(connection, o);
}

/* Checks the files, which choose_certificate reads again for each connection to etcd. */
static enum err offer_certificate_to_etcd(SSL_CTX *ssl, const struct peer_tls_options *o, struct why *why)
{
    SSL_CTX *trial = tls_new_ssl_context(TLS1_3_VERSION);
    const enum err err = load_files_for_etcd(trial, o, why);

    SSL_CTX_free(trial);
    CHECK_ALLOC(SSL_CTX_set_app_data(ssl, (void *)(uintptr_t)o) == 1);
    SSL_CTX_set_cert_cb(ssl, choose_certificate, NULL);
    return err;
}

static SSL_CTX *new_context(void)
{
    SSL_CTX *ssl = tls_new_ssl_context(TLS1_3_VERSION);

    ERR_clear_error();
    SSL_CTX_set_mode(ssl, SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_num_tickets(ssl, 0); /* a resumed session would skip the verification */
    SSL_CTX_set_default_read_buffer_len(ssl, TLS_READ_AHEAD_BYTES);
    return ssl;
}

enum err peer_tls_load(const struct options *o, struct tls_context **out, struct why *why)
{
    const struct peer_tls_options *p = &o->peer_tls;
    const struct tls_ca_option ca_option = {advice("CA file (-peer-ca)"), "rotate the CA to revoke a certificate"};
    const struct tls_files files = {
        .certificate = p->cert, .key = p->key, .allows_exposed_key = o->etcd.tolerates_weak_tls};
    SSL_CTX *ssl = new_context();
    enum err err = tls_load_pair(ssl, &files, advice("key (-peer-key)"), why);

    SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    SSL_CTX_set_cert_verify_callback(ssl, verify_peer, ssl);
    if (err == 0)
        err = tls_load_ca(ssl, p->ca, ca_option, why);
    if (err == 0)
        err = certificate_rules_attach(ssl, &p->rules, why);
    if (err == 0 && p->cert_for_etcd != NULL)
        err = offer_certificate_to_etcd(ssl, p, why);
    if (err != 0) {
        SSL_CTX_free(ssl);
        return err;
    }
    *out = (struct tls_context *)ssl;
    return 0;
}

struct tls_context *peer_tls_generate(void)
{
    SSL_CTX *ssl = new_context();
    struct self_signed own;

    self_signed_init(&own, "", 1); /* nobody checks its hosts or dates */
    CHECK_ALLOC(SSL_CTX_use_cert_and_key(ssl, own.certificate, own.key, NULL, 1) == 1);
    self_signed_clear(&own);
    SSL_CTX_set_cert_verify_callback(ssl, accept_any, NULL);
    return (struct tls_context *)ssl;
}

static pthread_mutex_t context_lock = PTHREAD_MUTEX_INITIALIZER;
static struct tls_context *context;

void peer_tls_use(struct tls_context *c)
{
    pthread_mutex_lock(&context_lock);
    tls_context_free(context);
    context = c;
    pthread_mutex_unlock(&context_lock);
}

enum err peer_tls_reload_revocations(struct why *why)
{
    return tls_context_reload_revocations(context, why);
}

bool peer_tls_is_enabled(void)
{
    pthread_mutex_lock(&context_lock);
    const bool is_enabled = context != NULL;
    pthread_mutex_unlock(&context_lock);
    return is_enabled;
}

/* ---- connections ---- */

struct tls *peer_tls_connect(int fd, const char *host)
{
    pthread_mutex_lock(&context_lock);
    struct tls *t = tls_connect(context, fd, host);
    pthread_mutex_unlock(&context_lock);
    return t;
}

struct tls *peer_tls_accept(int fd)
{
    pthread_mutex_lock(&context_lock);
    struct tls *t = tls_accept(context, fd);
    pthread_mutex_unlock(&context_lock);
    return t;
}

enum err peer_tls_check_address(const struct tls *t, const char *address, struct why *why)
{
    struct socket_peer from;
    struct address stated;

    CHECK(SSL_is_init_finished(t->ssl));
    if (!verifies_peers(t))
        return 0;
    if (address_parse(address, &stated) != 0)
        return why_set(why, ERR_PERMISSION, "the sender must state its peer address");
    if (!certificate_names_host(SSL_get0_peer_certificate(t->ssl), stated.host))
        return why_set(why, ERR_PERMISSION,
                       "the sender's certificate does not name %.80s: add that host to subjectAltName", stated.host);
    /* Installers put localhost into every certificate, so it identifies no other machine. */
    socket_find_peer(SSL_get_fd(t->ssl), &from);
    if (address_is_loopback(stated.host) && !address_is_loopback(from.ip))
        return why_set(why, ERR_PERMISSION,
                       "the sender states a loopback address but connects from %s: advertise the machine's address",
                       from.ip);
    return 0;
}

const char *peer_tls_failure(const struct tls *t)
{
    switch (t->reason) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
        return explain_verification(SSL_get_verify_result(t->ssl));
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
        return advice("it presented no certificate: members need -peer-cert, and clients must use the client port");
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
        return advice("it does not trust this server's CA: add the CA to its -peer-ca");
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
        return "it reports that this server's certificate or CA has expired: renew it, or check for clock skew";
    case SSL_R_DECRYPTION_FAILED_OR_BAD_RECORD_MAC:
    case SSL_R_SSLV3_ALERT_BAD_RECORD_MAC:
        return NULL; /* a fault of the connection, not of a certificate */
    default:
        break;
    }
    if (t->reason >= SSL_AD_REASON_OFFSET && t->reason <= SSL_AD_REASON_OFFSET + UINT8_MAX)
        return "it rejected this server's certificate or handshake: its log has the reason";
    if (t->error != NULL && !SSL_is_init_finished(t->ssl) && SSL_get0_peer_certificate(t->ssl) == NULL)
        return advice("it did not complete a TLS 1.3 handshake: check the peer address, and start every member with "
                      "-peer-cert");
    return NULL;
}

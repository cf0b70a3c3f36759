/* Translates etcd's TLS flags, for clients and for peers.
 *
 * etcd accepts many combinations in which a flag has no effect, such as a CA without an https URL.
 * They start here too. If the flag suggests a protection that is absent, flags_warn reports it. */
#include <strings.h>

#include "cmd/as_etcd/as_etcd.h"
#include "net/tls.h"

/* These flags restrict who may connect. Each list ends with NULL. */
static const char *const client_restrictions[] = {"trusted-ca-file",
                                                  "client-cert-auth",
                                                  "client-crl-file",
                                                  "client-cert-allowed-cn",
                                                  "client-cert-allowed-hostname",
                                                  NULL};
static const char *const peer_restrictions[] = {"peer-trusted-ca-file", "peer-client-cert-auth",      "peer-crl-file",
                                                "peer-cert-allowed-cn", "peer-cert-allowed-hostname", NULL};

static bool has(const struct as_etcd *e, const char *flag)
{
    return flags_get(&e->flags, flag) != NULL;
}

/* Warns of the first of `restrictions` that is set. */
static void warn_of_no_effect(struct as_etcd *e, const char *const *restrictions, const char *reason)
{
    while (*restrictions != NULL && !has(e, *restrictions))
        restrictions++;
    if (*restrictions != NULL)
        flags_warn(&e->flags, "--%s has no effect, as in etcd, %s", *restrictions, reason);
}

/* ---- clients ---- */

static enum err read_version(const struct as_etcd *e, const char *flag, bool *is_tls13, struct why *why)
{
    const char *version = flags_get(&e->flags, flag);

    *is_tls13 = version != NULL && strcasecmp(version, "TLS1.3") == 0;
    if (version != NULL && !*is_tls13 && strcasecmp(version, "TLS1.2") != 0)
        return why_set(why, ERR_INVALID, "--%s must be TLS1.2 or TLS1.3, not \"%s\"", flag, version);
    return 0;
}

static enum err translate_protocol(const struct as_etcd *e, struct tls_policy *p, struct why *why)
{
    bool allows_tls13 = false;

    if (read_version(e, "tls-min-version", &p->needs_tls13, why) != 0)
        return ERR_INVALID;
    if (read_version(e, "tls-max-version", &allows_tls13, why) != 0)
        return ERR_INVALID;
    p->forbids_tls13 = has(e, "tls-max-version") && !allows_tls13;
    p->cipher_suites = flags_get(&e->flags, "cipher-suites");
    if (p->needs_tls13 && p->forbids_tls13)
        return why_set(why, ERR_INVALID, "--tls-min-version is higher than --tls-max-version");
    return 0;
}

/* raftd's own variables stay strict. */
static enum err omit_client_tls(struct as_etcd *e, struct options *o, struct why *why)
{
    if (o->tls_cert != NULL && !has(e, "cert-file"))
        return why_set(why, ERR_INVALID, "RAFTD_TLS_CERT requires an https URL in --listen-client-urls");
    if (o->tls_client_ca != NULL && !has(e, "trusted-ca-file"))
        return why_set(why, ERR_INVALID, "RAFTD_TLS_CLIENT_CA requires an https URL in --listen-client-urls");
    as_etcd_ignore(e, "auto-tls");
    as_etcd_ignore(e, "cert-file");
    as_etcd_ignore(e, "key-file");
    warn_of_no_effect(e, client_restrictions, "because --listen-client-urls has no https URL; use https, or remove it");
    o->tls_cert = NULL;
    o->tls_key = NULL;
    o->tls_client_ca = NULL;
    return 0;
}

/* A CA alone makes certificates mandatory; --client-cert-auth also makes them name the user. */
static void require_client_certificates(struct as_etcd *e, struct options *o)
{
    if (o->tls_client_ca == NULL) {
        o->tls_client_ca = tls_system_ca_file();
        flags_warn(&e->flags, "--client-cert-auth accepts a certificate from any CA that the system trusts, as in "
                              "etcd; set --trusted-ca-file");
    }
    o->tls_policy.needs_certificate = true;
    o->tls_policy.ignores_common_name = !has(e, "client-cert-auth");
    o->tls_policy.rules = (struct certificate_rules){
        .crl = flags_get(&e->flags, "client-crl-file"),
        .allowed_names = flags_get(&e->flags, "client-cert-allowed-cn"),
        .allowed_hosts = flags_get(&e->flags, "client-cert-allowed-hostname"),
    };
}

enum err as_etcd_translate_client_tls(struct as_etcd *e, struct options *o, struct why *why)
{
    const struct endpoint *https = as_etcd_find_https_url(o);

    if (translate_protocol(e, &o->tls_policy, why) != 0)
        return ERR_INVALID;
    if (https == NULL)
        return omit_client_tls(e, o, why);
    if (o->tls_cert == NULL && !has(e, "auto-tls"))
        return why_set(why, ERR_INVALID, "an https URL in %s requires --cert-file and --key-file, or --auto-tls",
                       https->flag);
    if (o->tls_cert == NULL) {
        warn_of_no_effect(e, client_restrictions,
                          "because --auto-tls admits any client; set --cert-file and --key-file");
        if (has(e, "trusted-ca-file"))
            o->tls_client_ca = NULL;
        auto_tls_select(&e->auto_tls, e->etcd_dir, o);
        return 0;
    }
    as_etcd_ignore(e, "auto-tls");
    if (has(e, "trusted-ca-file") || has(e, "client-cert-auth"))
        require_client_certificates(e, o);
    else
        warn_of_no_effect(e, client_restrictions, "because clients need no certificate; set --trusted-ca-file");
    return 0;
}

/* ---- peers ---- */

static void drop_peer_files(struct as_etcd *e, struct options *o, const char *reason)
{
    as_etcd_ignore(e, "peer-cert-file");
    as_etcd_ignore(e, "peer-key-file");
    as_etcd_ignore(e, "peer-client-cert-file");
    as_etcd_ignore(e, "peer-client-key-file");
    warn_of_no_effect(e, peer_restrictions, reason);
    o->peer_tls = (struct peer_tls_options){};
}

static enum err use_peer_files(struct as_etcd *e, struct peer_tls_options *p, struct why *why)
{
    as_etcd_ignore(e, "peer-auto-tls");
    p->cert_for_etcd = flags_get(&e->flags, "peer-client-cert-file");
    p->key_for_etcd = flags_get(&e->flags, "peer-client-key-file");
    p->rules = (struct certificate_rules){
        .crl = flags_get(&e->flags, "peer-crl-file"),
        .allowed_names = flags_get(&e->flags, "peer-cert-allowed-cn"),
        .allowed_hosts = flags_get(&e->flags, "peer-cert-allowed-hostname"),
    };
    if (p->ca == NULL) {
        p->ca = tls_system_ca_file();
        p->has_public_cas = true;
        flags_warn(&e->flags, "peers may have a certificate from any CA that the system trusts; set "
                              "--peer-trusted-ca-file");
    }
    if ((p->cert_for_etcd == NULL) != (p->key_for_etcd == NULL))
        return why_set(why, ERR_INVALID, "--peer-client-cert-file and --peer-client-key-file require each other");
    return 0;
}

enum err as_etcd_translate_peer_tls(struct as_etcd *e, struct options *o, struct why *why)
{
    const bool has_cert = o->peer_tls.cert != NULL, is_automatic = has(e, "peer-auto-tls") && !has_cert;

    if (!e->has_https_peer_url && !e->has_http_peer_url) /* an error has been collected */
        return 0;
    if (!e->has_https_peer_url && has_cert && !has(e, "peer-cert-file"))
        return why_set(why, ERR_INVALID, "RAFTD_PEER_CERT requires https in --listen-peer-urls");
    if (!e->has_https_peer_url) {
        as_etcd_ignore(e, "peer-auto-tls");
        drop_peer_files(e, o, "because the peer URLs use http; use https on all members, or remove it");
        return 0;
    }
    if (!has_cert && !is_automatic)
        return why_set(why, ERR_INVALID,
                       "an https peer URL requires --peer-cert-file and --peer-key-file, or --peer-auto-tls");
    /* The cluster secret encrypts the connections too, whatever the URLs say. */
    const bool uses_secret = is_automatic && o->secret != NULL;

    if (e->has_http_peer_url && !uses_secret)
        return why_set(why, ERR_INVALID,
                       "http and https peer URLs cannot be mixed: use one scheme in --listen-peer-urls, "
                       "--initial-advertise-peer-urls and --initial-cluster");
    if (has_cert)
        return use_peer_files(e, &o->peer_tls, why);
    drop_peer_files(e, o, "because --peer-auto-tls verifies no certificate; set --peer-cert-file and --peer-key-file");
    o->peer_tls.is_self_signed = !uses_secret;
    return 0;
}

/* Translates etcd's client and metrics URLs, and decides who gets keys on each. */
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "cmd/as_etcd/as_etcd.h"
#include "cmd/as_etcd/urls.h"
#include "net/tls.h"

#define DEFAULT_CLIENT_URL "http://localhost:2379"
#define CLIENT_URLS        "--listen-client-urls"
#define HTTP_URLS          "--listen-client-http-urls"
#define METRICS_URLS       "--listen-metrics-urls"

/* ---- listening ---- */

static struct endpoint *find_endpoint(struct as_etcd *e, const struct options *o, const struct address *at)
{
    for (struct endpoint *each = e->endpoints; each < e->endpoints + o->endpoint_count; each++)
        if (each->address.port == at->port && strcasecmp(each->address.host, at->host) == 0)
            return each;
    return NULL;
}

/* If a flag lists an address with both schemes, the first byte of a connection tells them apart. */
static enum err add_endpoint(struct as_etcd *e, const struct endpoint *next, struct options *o, struct why *why)
{
    struct endpoint *same = find_endpoint(e, o, &next->address);
    char text[ADDRESS_MAX];

    if (same == NULL && o->endpoint_count == OPTIONS_ENDPOINTS_MAX)
        return why_set(why, ERR_INVALID, "at most %u client and metrics URLs are supported: listen on 0.0.0.0",
                       OPTIONS_ENDPOINTS_MAX);
    if (same == NULL) {
        e->endpoints[o->endpoint_count++] = *next;
        return 0;
    }
    if (same->address.tls == next->address.tls && same->is_metrics == next->is_metrics)
        return 0;
    if (strcmp(same->flag, next->flag) != 0)
        return why_set(why, ERR_INVALID, "%s and %s both list %s: give each its own port", same->flag, next->flag,
                       address_format(&next->address, text, sizeof text));
    same->address.tls = true;
    same->admits_plain = true;
    return 0;
}

static enum err add_endpoints(struct as_etcd *e, const char *flag, const char *otherwise, struct options *o,
                              struct why *why)
{
    const char *name = flag + strlen("--");

    for (struct view list = urls_of(e, name, otherwise); list.size > 0; list = text_trim(list, URLS_SEPARATORS)) {
        struct endpoint next = {.flag = flag, .is_metrics = strcmp(flag, METRICS_URLS) == 0};

        if (urls_take(&list, name, &next.address, why) != 0)
            return ERR_INVALID;
        if (address_is_unspecified(next.address.host))
            urls_set_host(&next.address, "");
        if (strcasecmp(next.address.host, "localhost") == 0)
            urls_set_host(&next.address, "127.0.0.1");
        next.admits_plain = !next.address.tls;
        if (!next.is_metrics)
            next.allowed_hosts = flags_get(&e->flags, "host-whitelist");
        if (add_endpoint(e, &next, o, why) != 0)
            return ERR_INVALID;
    }
    return 0;
}

static enum err translate_endpoints(struct as_etcd *e, struct options *o, struct why *why)
{
    enum err err = flags_collect(&e->flags, add_endpoints(e, CLIENT_URLS, DEFAULT_CLIENT_URL, o, why), why);

    if (err == 0)
        err = flags_collect(&e->flags, add_endpoints(e, HTTP_URLS, "", o, why), why);
    if (err == 0)
        err = flags_collect(&e->flags, add_endpoints(e, METRICS_URLS, "", o, why), why);
    o->endpoints = e->endpoints;
    o->client_bind = e->endpoints[0].address.host;
    for (const struct endpoint *each = e->endpoints; each < e->endpoints + o->endpoint_count; each++)
        if (!each->is_metrics && !address_is_loopback(each->address.host))
            o->client_bind = each->address.host;
    return err;
}

/* A member advertises one client URL, and prefers https. */
static enum err choose_client_url(struct as_etcd *e, struct options *o, struct why *why)
{
    const char *flag =
        flags_get(&e->flags, "advertise-client-urls") != NULL ? "advertise-client-urls" : "listen-client-urls";
    struct view list = urls_of(e, flag, DEFAULT_CLIENT_URL);
    struct address http = {}, https = {};

    do {
        struct address next = {};

        if (urls_take(&list, flag, &next, why) != 0)
            return ERR_INVALID;
        urls_prefer_reachable(next.tls ? &https : &http, &next);
    } while (urls_has_more(list));
    e->client = https.port != 0 && (http.port == 0 || as_etcd_find_https_url(o) != NULL) ? https : http;
    o->client_url = &e->client;
    return 0;
}

const struct endpoint *as_etcd_find_https_url(const struct options *o)
{
    for (unsigned i = 0; i < o->endpoint_count; i++)
        if (o->endpoints[i].address.tls)
            return &o->endpoints[i];
    return NULL;
}

enum err as_etcd_translate_client_urls(struct as_etcd *e, struct options *o, struct why *why)
{
    const enum err err = translate_endpoints(e, o, why);

    return err != 0 ? err : flags_collect(&e->flags, choose_client_url(e, o, why), why);
}

/* ---- who gets keys ---- */

static bool has_plain_grpc_url(const struct options *o)
{
    for (unsigned i = 0; i < o->endpoint_count; i++)
        if (strcmp(o->endpoints[i].flag, CLIENT_URLS) == 0 && !o->endpoints[i].address.tls)
            return true;
    return false;
}

/* At --listen-client-http-urls, etcd serves keys only through its gateway. The gateway is a gRPC
 * client, which presents --client-cert-file or else the server's own certificate, and fails if the
 * server rejects that. */
static bool has_working_gateway(const struct as_etcd *e, const struct options *o)
{
    const char *cert = flags_get(&e->flags, "client-cert-file");
    const struct tls_files files = {.certificate = cert != NULL ? cert : o->tls_cert,
                                    .key = cert != NULL ? flags_get(&e->flags, "client-key-file") : o->tls_key,
                                    .allows_exposed_key = true,
                                    .client_ca = o->tls_client_ca,
                                    .policy = o->tls_policy};
    struct tls_context *tls = NULL;

    if (!o->tls_policy.needs_certificate || has_plain_grpc_url(o))
        return true;
    const bool is_admitted = tls_context_new(&files, &tls, NULL) == 0 && tls_context_admits_itself(tls);
    tls_context_free(tls);
    return is_admitted;
}

/* A gateway that fails keeps anonymous clients from the keys, so raftd must do that too. */
static bool serves_keys(const struct as_etcd *e, const struct options *o, const struct endpoint *http_url)
{
    if (flags_is_false(&e->flags, "enable-grpc-gateway"))
        return false;
    if (!http_url->admits_plain)
        return true;
    return has_working_gateway(e, o);
}

static const struct endpoint *find_remote_plain_url(const struct options *o)
{
    for (const struct endpoint *each = o->endpoints; each < o->endpoints + o->endpoint_count; each++)
        if (!each->is_metrics && each->admits_plain && !address_is_loopback(each->address.host))
            return each;
    return NULL;
}

/* etcd asks for no credentials on an http URL, which many configurations keep for local tools. If
 * other machines can reach such a URL, --client-cert-auth protects it too. So it does on a member
 * that has never admitted clients there without credentials (survey.h). */
static void judge_plain_urls(struct as_etcd *e, struct options *o)
{
    const struct endpoint *remote = find_remote_plain_url(o);
    const bool names_users = !o->tls_policy.ignores_common_name;

    o->tls_policy.trusts_plain_clients = remote == NULL && !e->survey.predates_marker;
    for (struct endpoint *each = e->endpoints; each < e->endpoints + o->endpoint_count; each++)
        each->is_local_only = names_users && o->tls_policy.trusts_plain_clients && !each->is_metrics;
    if (remote == NULL)
        return;
    if (names_users)
        flags_warn(&e->flags,
                   "the http URL with port %u in %s bypasses --client-cert-auth in etcd; here it needs a user's "
                   "password or token; use https, or listen on loopback only",
                   remote->address.port, remote->flag);
    else
        flags_warn(&e->flags,
                   "clients need no certificate on the http URL with port %u in %s; use https, or listen on "
                   "loopback only",
                   remote->address.port, remote->flag);
}

void as_etcd_restrict_client_urls(struct as_etcd *e, struct options *o)
{
    const bool has_http_urls = flags_get(&e->flags, "listen-client-http-urls") != NULL;

    if (!has_http_urls) {
        as_etcd_ignore(e, "client-cert-file");
        as_etcd_ignore(e, "client-key-file");
    }
    if (!has_http_urls || !flags_is_false(&e->flags, "enable-grpc-gateway"))
        as_etcd_ignore(e, "enable-grpc-gateway");
    for (struct endpoint *each = e->endpoints; each < e->endpoints + o->endpoint_count; each++)
        if (strcmp(each->flag, HTTP_URLS) == 0)
            each->is_metrics = !serves_keys(e, o, each);
    if (o->tls_policy.needs_certificate)
        judge_plain_urls(e, o);
}

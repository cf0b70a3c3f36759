/* Translates etcd's listen and advertise URLs, and --initial-cluster. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "cmd/as_etcd/as_etcd.h"
#include "cmd/options/options.h"
#include "raft/raft.h"

#define SEPARATORS         ", \t\r\n"
#define DEFAULT_CLIENT_URL "http://localhost:2379"
#define DEFAULT_PEER_URL   "http://localhost:2380"
#define PEER_FILES         "--peer-cert-file, --peer-key-file and --peer-trusted-ca-file"

static struct view list_of(const struct as_etcd *e, const char *flag, const char *otherwise)
{
    const char *value = flags_get(&e->flags, flag);

    return view_of_text(value != NULL ? value : otherwise);
}

static bool has_more(struct view list)
{
    return text_word(&list, SEPARATORS).size > 0;
}

/* Takes the next URL off the list. */
static int take_url(struct view *list, const char *flag, struct address *out, struct why *why)
{
    const struct view url = text_word(list, SEPARATORS);
    char text[sizeof "https://" + ADDRESS_MAX];

    if (text_copy(text, sizeof text, url) != 0 || strstr(text, "://") == NULL || address_parse_url(text, 0, out) != 0)
        return why_set(why, ERR_INVALID, "--%s: expected http://HOST:PORT or https://HOST:PORT, not \"%.*s\"", flag,
                       (int)url.size, (const char *)url.data);
    return 0;
}

static bool is_unspecified(const char *host)
{
    return host[0] == '\0' || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

static void set_host(struct address *a, const char *host)
{
    snprintf(a->host, sizeof a->host, "%s", host);
}

static bool is_same(const struct address *a, const struct address *b)
{
    return a->port == b->port && a->tls == b->tls && strcasecmp(a->host, b->host) == 0;
}

/* Among several addresses, the first that other machines can reach is used. */
static void prefer_reachable(struct address *chosen, const struct address *next)
{
    if (chosen->port == 0 || (address_is_loopback(chosen->host) && !address_is_loopback(next->host)))
        *chosen = *next;
}

/* ---- clients and metrics ---- */

static bool is_listed(const struct as_etcd *e, unsigned count, const struct endpoint *next)
{
    for (unsigned i = 0; i < count; i++)
        if (is_same(&e->endpoints[i].address, &next->address) && e->endpoints[i].is_metrics == next->is_metrics)
            return true;
    return false;
}

static int add_endpoints(struct as_etcd *e, const char *flag, const char *otherwise, struct options *o, struct why *why)
{
    for (struct view list = list_of(e, flag, otherwise); list.size > 0;) {
        struct endpoint next = {.is_metrics = strcmp(flag, "listen-metrics-urls") == 0};

        if (take_url(&list, flag, &next.address, why) != 0)
            return ERR_INVALID;
        list = text_trim(list, SEPARATORS);
        if (next.address.tls && o->tls_cert == NULL)
            return why_set(why, ERR_INVALID, "an https URL in --%s requires --cert-file and --key-file", flag);
        if (is_unspecified(next.address.host))
            set_host(&next.address, "");
        if (strcasecmp(next.address.host, "localhost") == 0)
            set_host(&next.address, "127.0.0.1");
        if (is_listed(e, o->endpoint_count, &next))
            continue;
        if (o->endpoint_count == OPTIONS_ENDPOINTS_MAX)
            return why_set(why, ERR_INVALID, "at most %d client and metrics URLs are supported: listen on 0.0.0.0",
                           OPTIONS_ENDPOINTS_MAX);
        e->endpoints[o->endpoint_count++] = next;
    }
    return 0;
}

static int translate_endpoints(struct as_etcd *e, struct options *o, struct why *why)
{
    bool uses_tls = false;
    int err = flags_collect(&e->flags, add_endpoints(e, "listen-client-urls", DEFAULT_CLIENT_URL, o, why), why);

    if (err == 0)
        err = flags_collect(&e->flags, add_endpoints(e, "listen-client-http-urls", "", o, why), why);
    if (err == 0)
        err = flags_collect(&e->flags, add_endpoints(e, "listen-metrics-urls", "", o, why), why);
    if (err != 0)
        return err;
    o->endpoints = e->endpoints;
    o->client_bind = e->endpoints[0].address.host;
    for (const struct endpoint *each = e->endpoints; each < e->endpoints + o->endpoint_count; each++) {
        uses_tls = uses_tls || each->address.tls;
        if (!each->is_metrics && !address_is_loopback(each->address.host))
            o->client_bind = each->address.host;
    }
    if (!uses_tls && o->tls_client_ca != NULL)
        return why_set(why, ERR_INVALID, "--trusted-ca-file requires an https URL in --listen-client-urls");
    if (!uses_tls && o->tls_cert != NULL && flags_get(&e->flags, "cert-file") == NULL)
        return why_set(why, ERR_INVALID, "RAFTD_TLS_CERT requires an https URL in --listen-client-urls");
    if (!uses_tls && o->tls_cert != NULL) {
        bytes_append_text(&e->ignored, " cert-file key-file");
        o->tls_cert = NULL;
        o->tls_key = NULL;
    }
    return 0;
}

/* A member has one client address, which uses TLS if the member has a certificate. */
static int choose_client_url(struct as_etcd *e, const struct options *o, struct why *why)
{
    const char *flag =
        flags_get(&e->flags, "advertise-client-urls") != NULL ? "advertise-client-urls" : "listen-client-urls";
    const bool uses_tls = o->tls_cert != NULL;

    for (struct view list = list_of(e, flag, DEFAULT_CLIENT_URL); has_more(list);) {
        struct address next = {.port = 0};

        if (take_url(&list, flag, &next, why) != 0)
            return ERR_INVALID;
        if (next.tls == uses_tls)
            prefer_reachable(&e->client, &next);
    }
    if (e->client.port == 0)
        return why_set(why, ERR_INVALID, "--%s must include an %s URL, because this member %s TLS", flag,
                       uses_tls ? "https" : "http", uses_tls ? "uses" : "does not use");
    return 0;
}

/* ---- peers ---- */

static void note_peer_scheme(struct as_etcd *e, const struct address *url)
{
    if (url->tls)
        e->has_https_peer_url = true;
    else
        e->has_http_peer_url = true;
}

static int choose_peer_urls(struct as_etcd *e, struct why *why)
{
    struct view list = list_of(e, "listen-peer-urls", DEFAULT_PEER_URL);

    do {
        struct address next = {.port = 0};

        if (take_url(&list, "listen-peer-urls", &next, why) != 0)
            return ERR_INVALID;
        note_peer_scheme(e, &next);
        prefer_reachable(&e->peer_listen, &next);
    } while (has_more(list));
    list = list_of(e, "initial-advertise-peer-urls", "");
    if (has_more(list) && take_url(&list, "initial-advertise-peer-urls", &e->peer, why) != 0)
        return ERR_INVALID;
    if (has_more(list))
        return why_set(why, ERR_INVALID, "--initial-advertise-peer-urls: only one URL per member is supported");
    return 0;
}

static void add_member(struct as_etcd *e, const struct address *peer)
{
    const size_t used = strlen(e->members);
    char text[ADDRESS_MAX];

    snprintf(e->members + used, sizeof e->members - used, "%s,", address_format(peer, text, sizeof text));
}

/* Collects the other members in e->members. This member's entry is the default for e->peer. */
static int read_initial_cluster(struct as_etcd *e, struct options *o, struct why *why)
{
    struct view list = list_of(e, "initial-cluster", "");
    bool lacks_self = list.size > 0;

    for (unsigned count = 0; has_more(list); count++) {
        struct view url = text_word(&list, SEPARATORS);
        const struct view name = text_cut(&url, '=');
        struct address peer = {.port = 0};

        if (url.size == 0 || count == RAFT_MEMBERS_MAX)
            return why_set(why, ERR_INVALID, "--initial-cluster must list up to %d members as NAME=URL,...",
                           RAFT_MEMBERS_MAX);
        if (take_url(&url, "initial-cluster", &peer, why) != 0)
            return ERR_INVALID;
        note_peer_scheme(e, &peer);
        if (!view_equal(name, view_of_text(o->name))) {
            add_member(e, &peer);
            continue;
        }
        if (e->peer.port != 0 && !is_same(&peer, &e->peer))
            return why_set(why, ERR_INVALID,
                           "--initial-cluster must list %s once, with the URL in --initial-advertise-peer-urls",
                           o->name);
        e->peer = peer;
        lacks_self = false;
    }
    if (lacks_self)
        return why_set(why, ERR_INVALID, "--initial-cluster does not list this member, %s: check --name", o->name);
    return 0;
}

static int translate_cluster(struct as_etcd *e, struct options *o, struct why *why)
{
    const char *state = flags_get(&e->flags, "initial-cluster-state");

    if (state != NULL && strcmp(state, "existing") != 0)
        return why_set(why, ERR_INVALID, "--initial-cluster-state must be new or existing, not \"%s\"", state);
    if (read_initial_cluster(e, o, why) != 0)
        return ERR_INVALID;
    if (state != NULL && e->members[0] == '\0')
        return why_set(
            why, ERR_INVALID,
            "--initial-cluster-state is existing, but %.150s contains no data and --initial-cluster lists no "
            "other member: check --data-dir, or list the members to join",
            e->etcd_dir);
    if (state != NULL) {
        o->join = e->members;
    } else if (e->members[0] != '\0') {
        add_member(e, &e->peer);
        o->cluster = e->members;
    }
    return 0;
}

static bool has_local_client_url(const struct as_etcd *e)
{
    return address_is_loopback(e->client.host) && !address_is_loopback(e->peer.host);
}

/* A member with data uses --initial-cluster only to admit the listed servers, to rejoin, and after
 * a restore or --force-new-cluster to detect other clusters. The list may be outdated or
 * invalid. */
static void list_seeds(struct as_etcd *e, struct options *o)
{
    struct view list = list_of(e, "initial-cluster", "");

    for (unsigned count = 0; count < RAFT_MEMBERS_MAX; count++) {
        struct view url = text_word(&list, SEPARATORS);
        const bool is_self = view_equal(text_cut(&url, '='), view_of_text(o->name));
        struct address peer = {.port = 0};

        if (!is_self && take_url(&url, "initial-cluster", &peer, NULL) == 0 && !is_same(&peer, &e->peer))
            add_member(e, &peer);
    }
    o->join = (e->is_restored || o->forces_new_cluster || o->rejoin) && e->members[0] != '\0' ? e->members : NULL;
    o->rejoin = o->rejoin && o->join != NULL;
    o->learner = o->learner && o->join != NULL;
}

/* Containers often advertise 0.0.0.0 or loopback, at which no other machine can reach them. */
static void set_addresses(struct as_etcd *e, struct options *o)
{
    char text[ADDRESS_MAX];

    if (e->peer.port == 0) {
        e->peer = e->peer_listen;
        if (is_unspecified(e->peer.host))
            set_host(&e->peer, e->client.host);
    }
    snprintf(e->peer_url, sizeof e->peer_url, "%s://%s", e->peer.tls ? "https" : "http",
             address_format(&e->peer, text, sizeof text));
    if (is_unspecified(e->peer.host))
        set_host(&e->peer, "localhost");
    if (is_unspecified(e->client.host) || (has_local_client_url(e) && is_unspecified(o->client_bind)))
        set_host(&e->client, e->peer.host);
    o->host = e->client.host;
    o->port = e->client.port;
    o->bind = is_unspecified(e->peer_listen.host) ? "*" : e->peer_listen.host;
    o->peer_port = e->peer_listen.port;
    o->peer_address = &e->peer;
    o->peer_url = e->peer_url;
}

/* Without a certificate, no flag or URL may suggest a protection that the peer port lacks. The
 * cluster secret provides all that --peer-auto-tls does. */
static int check_without_peer_cert(const struct as_etcd *e, const struct options *o, struct why *why)
{
    static const char *const restrictions[] = {"peer-client-cert-auth", "peer-cert-allowed-cn",
                                               "peer-cert-allowed-hostname"};
    const bool is_automatic = flags_get(&e->flags, "peer-auto-tls") != NULL;

    for (size_t i = 0; i < sizeof restrictions / sizeof restrictions[0]; i++)
        if (flags_get(&e->flags, restrictions[i]) != NULL)
            return why_set(why, ERR_INVALID, "--%s requires " PEER_FILES, restrictions[i]);
    if (is_automatic && o->secret == NULL)
        return why_set(why, ERR_INVALID,
                       "--peer-auto-tls does not authenticate members: set " PEER_FILES
                       ", or set RAFTD_SECRET=FILE on all members");
    if (!is_automatic && e->has_https_peer_url)
        return why_set(why, ERR_INVALID, "an https peer URL requires " PEER_FILES);
    return 0;
}

static int translate_peer_tls(struct as_etcd *e, struct options *o, struct why *why)
{
    if (e->peer.port != 0) /* otherwise an error has been collected */
        note_peer_scheme(e, &e->peer);
    if (o->peer_tls.cert == NULL)
        return check_without_peer_cert(e, o, why);
    if (e->has_http_peer_url)
        return why_set(why, ERR_INVALID,
                       "--peer-cert-file requires https in --listen-peer-urls, --initial-advertise-peer-urls and "
                       "--initial-cluster");
    if (flags_get(&e->flags, "peer-auto-tls") != NULL)
        bytes_append_text(&e->ignored, " peer-auto-tls");
    o->peer_tls.allowed_names = flags_get(&e->flags, "peer-cert-allowed-cn");
    o->peer_tls.allowed_hosts = flags_get(&e->flags, "peer-cert-allowed-hostname");
    return 0;
}

int as_etcd_translate_urls(struct as_etcd *e, struct options *o, struct why *why)
{
    int err = flags_collect(&e->flags, translate_endpoints(e, o, why), why);

    if (err == 0)
        err = flags_collect(&e->flags, choose_client_url(e, o, why), why);
    if (err == 0)
        err = flags_collect(&e->flags, choose_peer_urls(e, why), why);
    if (err == 0 && !o->expects_data)
        err = flags_collect(&e->flags, translate_cluster(e, o, why), why);
    if (err != 0)
        return err;
    if (o->expects_data)
        list_seeds(e, o);
    set_addresses(e, o);
    o->initial_peers = e->members;
    return flags_collect(&e->flags, translate_peer_tls(e, o, why), why);
}

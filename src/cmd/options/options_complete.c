/* options_complete.c -- checks the options that were given, and derives the others from them. */
#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/advice.h"
#include "base/err.h"
#include "base/etcd_release.h"
#include "base/options.h"
#include "base/profile.h"
#include "base/text.h"
#include "cmd/limits.h"
#include "cmd/options/options.h"
#include "cmd/options/options_table.h"
#include "raft/raft.h"
#include "wire/members.h"

#define BLANKS                " \t\r\n"
#define RAFTEXAMPLE_PEER_PORT 9021
#define SHAJ13_PEER_PORT      8080
#define NO_TIMEOUT_MS         ((uint64_t)1 << 50) /* milliseconds */

/* The option that sets the address at which other members reach this server. */
static const char *const host_options[PROFILES] = {
    [PROFILE_RAFTD] = "-host",
    [PROFILE_RAFTEXAMPLE] = "the URL of this member in --cluster",
    [PROFILE_SHAJ13] = "-raft",
    [PROFILE_BALSA] = "-host",
};

/* A member on another machine that is given a loopback address would connect to itself. */
static enum err check_host(const struct options *o, const char *option, const struct address *target, struct why *why)
{
    const char *host = o->peer_address != NULL ? o->peer_address->host : o->host;

    if (!address_is_loopback(host) || address_is_loopback(target->host))
        return 0;
    return why_set(
        why, ERR_INVALID,
        "%s is an address that only this machine can reach, but %s names %s: set %s to the name or address by "
        "which the others reach this server",
        host, o->etcd.names_etcd_flags ? "--initial-cluster" : option, target->host, advice(host_options[o->profile]));
}

/* Commas, blanks or both separate the addresses of a list, and a comma may end it. */
static bool has_address(const char *list)
{
    return list[strspn(list, BLANKS)] != '\0';
}

static bool parse_listed(const char *text, uint16_t default_port, struct address *out)
{
    if (address_parse_url(text, default_port, out) != 0)
        return false;
    return !out->tls || default_port == CLIENT_PORT; /* other profiles name peer ports */
}

/* Takes the next address off a list. A host without a port gets default_port. */
static enum err take_address(const char **list, const char *option, uint16_t default_port, struct address *out,
                             struct why *why)
{
    const char *at = *list + strspn(*list, BLANKS);
    const size_t length = strcspn(at, "," BLANKS);
    char one[ADDRESS_MAX + 16];

    snprintf(one, sizeof one, "%.*s", (int)length, at);
    if (length >= sizeof one || !parse_listed(one, default_port, out))
        return why_set(why, ERR_INVALID,
                       "%s must be HOST:PORT[,HOST:PORT...], not \"%.99s\"; the default port is %u, and an IPv6 "
                       "address is written [::1]:%u",
                       option, one, (unsigned)default_port, (unsigned)default_port);
    at += length + strspn(at + length, BLANKS);
    *list = *at == ',' ? at + 1 : at;
    return 0;
}

/* Appends an address to a comma-separated list; false: there is no room. */
static bool append(char list[OPTIONS_JOIN_MAX], const char *scheme, const char *one)
{
    size_t used = strlen(list);

    if (used + strlen(scheme) + strlen(one) + 2 > OPTIONS_JOIN_MAX)
        return false;
    snprintf(list + used, OPTIONS_JOIN_MAX - used, "%s%s%s", used > 0 ? "," : "", scheme, one);
    return true;
}

/* Parses the addresses in `targets`, which `option` gave, and writes them to o->targets in their
 * normalised form. */
static enum err take_targets(struct options *o, const char *option, const char *targets, uint16_t default_port,
                             struct why *why)
{
    struct address a = {}, elsewhere = {.host = "localhost"};
    char one[ADDRESS_MAX];

    o->join = o->targets;
    while (has_address(targets)) {
        if (take_address(&targets, option, default_port, &a, why) != 0)
            return ERR_INVALID;
        if (!address_is_loopback(a.host))
            elsewhere = a;
        if (!append(o->targets, a.tls ? "https://" : "", address_format(&a, one, sizeof one)))
            return why_set(why, ERR_INVALID, "%s is too long: the limit is %u bytes", option, OPTIONS_JOIN_MAX - 1);
    }
    return check_host(o, option, &elsewhere, why);
}

static int compare_texts(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void own_address(const struct options *o, uint64_t port, char out[ADDRESS_MAX])
{
    snprintf(out, ADDRESS_MAX, strchr(o->host, ':') != NULL ? "[%.255s]:%u" : "%.255s:%u", o->host, (unsigned)port);
}

/* Host names have no case. */
static void fold_case(char *address)
{
    for (char *c = address; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
}

/* Parses and sorts the list of -cluster into o->list. The other members go into o->targets: this
 * server joins them or waits for them. "https://" at one member is for all. */
static enum err take_list(struct options *o, struct why *why)
{
    char all[RAFT_MEMBERS_MAX][ADDRESS_MAX], ours[ADDRESS_MAX];
    const char *scheme = "";
    struct address a = {};
    const char *at = o->cluster;

    if (o->etcd.uses_only_peer_urls)
        address_format(o->peer_address, ours, sizeof ours);
    else
        own_address(o, o->port, ours);
    while (has_address(at)) {
        if (take_address(&at, "-cluster", CLIENT_PORT, &a, why) != 0)
            return ERR_INVALID;
        if (o->cluster_size == RAFT_MEMBERS_MAX)
            return why_set(why, ERR_INVALID, "-cluster lists more than %u members, the limit", RAFT_MEMBERS_MAX);
        if (check_host(o, "-cluster", &a, why) != 0)
            return ERR_INVALID;
        if (a.tls)
            scheme = "https://";
        address_format(&a, all[o->cluster_size], ADDRESS_MAX);
        fold_case(all[o->cluster_size]);
        o->cluster_size++;
    }
    qsort(all, o->cluster_size, sizeof all[0], compare_texts);
    for (unsigned i = 0; i < o->cluster_size; i++) {
        if (i > 0 && strcmp(all[i], all[i - 1]) == 0)
            return why_set(why, ERR_INVALID, "-cluster lists %s twice", all[i]);
        (void)append(o->list, "", all[i]); /* it has room for the largest cluster */
        if (strcasecmp(all[i], ours) == 0)
            o->id = i + 1;
        else
            (void)append(o->targets, scheme, all[i]);
    }
    if (o->id == 0)
        return why_set(why, ERR_INVALID,
                       "-cluster %s does not include this member, %s: set -host and -port to match the list", o->list,
                       ours);
    o->cluster = o->list;
    o->join = o->cluster_size > 1 ? o->targets : NULL;
    return 0;
}

static enum err check_rejoin(const struct options *o, struct why *why)
{
    if (!o->rejoin)
        return 0;
    if (o->name == NULL)
        return why_set(why, ERR_INVALID, "-rejoin needs -name: a generated name is lost with DATADIR");
    if (!options_authenticate_peers(o))
        return why_set(why, ERR_INVALID,
                       "-rejoin needs -secret or -peer-cert: otherwise any machine could replace a member");
    if (o->join == NULL)
        return why_set(why, ERR_INVALID,
                       "-rejoin needs other members in -cluster or -join: without them an empty DATADIR becomes a "
                       "new cluster");
    return 0;
}

static enum err check_peer_tls(const struct options *o, struct why *why)
{
    const struct peer_tls_options *p = &o->peer_tls;

    if (p->cert == NULL && (p->key != NULL || p->ca != NULL))
        return why_set(why, ERR_INVALID, "%s needs -peer-cert", advice(p->key != NULL ? "-peer-key" : "-peer-ca"));
    if (p->cert != NULL && p->ca == NULL)
        return why_set(why, ERR_INVALID, "-peer-cert needs -peer-ca, the CAs that sign the members' certificates");
    if (p->cert != NULL && o->secret != NULL)
        return why_set(why, ERR_INVALID, "-secret and -peer-cert are alternatives: use the same one on all members");
    return 0;
}

/* The options that say which clients are admitted. */
static enum err check_admission(const struct options *o, struct why *why)
{
    const char *option = advice(o->users != NULL ? "-users" : "-tls-client-ca");

    if (o->tls_key != NULL && o->tls_cert == NULL)
        return why_set(why, ERR_INVALID, "-tls-key needs -tls-cert");
    if (o->tls_client_ca != NULL && o->tls_cert == NULL)
        return why_set(why, ERR_INVALID,
                       "-tls-client-ca needs -tls-cert: clients can present certificates only over TLS");
    if (options_authenticate_peers(o))
        return 0;
    if (o->users == NULL && (o->tls_client_ca == NULL || o->etcd.tolerates_weak_tls))
        return 0;
    if (!address_is_loopback(o->listen))
        return why_set(why, ERR_INVALID, "%s needs -secret or -peer-cert: otherwise any machine can act as a member",
                       option);
    if (o->join != NULL)
        return why_set(why, ERR_INVALID,
                       "%s needs -secret or -peer-cert in a cluster: joining servers must authenticate", option);
    return 0;
}

static enum err check_peer_port(const struct options *o, struct why *why)
{
    if (options_authenticate_peers(o) || address_is_loopback(o->listen) || !options_distrust_network(o))
        return 0;
    return why_set(why, ERR_INVALID,
                   "any machine that reaches the peer port could join, and read and write all keys: set -secret or "
                   "-peer-cert (raftctl init secures a cluster), or, if all such machines are trusted, "
                   "-trusted-network (RAFTD_TRUSTED_NETWORK=1)");
}

/* The address must be named, since that port keeps no client out. */
static enum err take_metrics(struct options *o, struct why *why)
{
    struct address *a = &o->metrics_address;
    const bool is_everywhere = strncmp(o->metrics, "*:", 2) == 0;

    if (o->metrics[0] == ':' || address_parse(is_everywhere ? o->metrics + 1 : o->metrics, a) != 0)
        return why_set(why, ERR_INVALID,
                       "-metrics must be ADDR:PORT for plain HTTP, such as 127.0.0.1:2381, or *:2381 for every "
                       "address, not \"%s\"",
                       o->metrics);
    if (is_everywhere)
        a->host[0] = '\0';
    if (a->port == o->port || a->port == o->peer_port || a->port == o->admin_port)
        return why_set(why, ERR_INVALID,
                       "-metrics needs a port of its own: %u is already the client, peer or admin port", a->port);
    return 0;
}

/* `origin` is in lower case. NULL: only its host and port remain to be checked. */
static const char *advice_for_origin(const char *origin)
{
    struct view rest = view_of_text(origin);

    if (strchr(origin, '*') != NULL)
        return "wildcards are not supported: list each origin";
    if (strcmp(origin, "null") == 0 || text_skip(&rest, "file:"))
        return "any site can pose as this origin: serve the page over HTTP, and list that origin";
    if (!text_skip(&rest, "https://") && !text_skip(&rest, "http://"))
        return "begin the origin with https:// or http://";
    (void)text_cut(&rest, '/');
    return rest.size > 0 ? "an origin covers all pages of a host and port: remove the path" : NULL;
}

/* Appends it to o->origins in the form that browsers send [RFC 6454 6.2]. */
static enum err take_origin(struct options *o, struct view typed, struct why *why)
{
    char text[ADDRESS_MAX + sizeof "https:///"];
    struct in6_addr v6;
    struct address a;

    if (text_copy(text, sizeof text, typed) != 0)
        return why_set(why, ERR_INVALID, "-cors lists an origin that is too long: use commas between the origins");
    fold_case(text);
    const char *remedy = advice_for_origin(text);
    const uint16_t default_port = strncmp(text, "https:", strlen("https:")) == 0 ? HTTPS_PORT : HTTP_PORT;

    if (remedy != NULL)
        return why_set(why, ERR_INVALID, "-cors \"%.99s\": %s, as in https://app.example.com", text, remedy);
    if (address_parse_url(text, default_port, &a) != 0)
        return why_set(why, ERR_INVALID, "-cors \"%.99s\": invalid host or port: use the page's location.origin", text);
    if (inet_pton(AF_INET6, a.host, &v6) == 1)
        inet_ntop(AF_INET6, &v6, a.host, sizeof a.host);
    address_format(&a, text, sizeof text);
    if (a.port == default_port)
        *strrchr(text, ':') = '\0';
    if (!append(o->origins, a.tls ? "https://" : "http://", text))
        return why_set(why, ERR_INVALID, "-cors is too long: the limit is %u bytes", OPTIONS_JOIN_MAX - 1);
    return 0;
}

/* A name may be given as a URL, because a proxy's address is usually known as one. */
static enum err take_allowed_host(struct options *o, struct view typed, struct why *why)
{
    char text[ADDRESS_MAX + sizeof "https:///"];
    struct address a = {.host = "*"};

    if (text_copy(text, sizeof text, typed) != 0)
        return why_set(why, ERR_INVALID, "-allowed-hosts lists a name that is too long: use commas between the names");
    if (strcmp(text, "*") != 0 && address_parse_url(text, HTTP_PORT, &a) != 0)
        return why_set(why, ERR_INVALID,
                       "-allowed-hosts must list complete names, such as kv.example.com, or be * for any name, not "
                       "\"%.99s\"",
                       text);
    if (!append(o->host_names, "", a.host))
        return why_set(why, ERR_INVALID, "-allowed-hosts is too long: the limit is %u bytes", OPTIONS_JOIN_MAX - 1);
    return 0;
}

typedef enum err item_taker(struct options *o, struct view typed, struct why *why);

/* `take` appends each item's normal form to `normal`, which then replaces *list. An empty list has
 * one empty item, so that it is rejected. */
static enum err take_items(struct options *o, const char **list, item_taker *take, const char *normal, struct why *why)
{
    struct view rest = text_trim(view_of_text(*list), "," BLANKS);

    do {
        if (take(o, text_word(&rest, "," BLANKS), why) != 0)
            return ERR_INVALID;
    } while (rest.size > 0);
    *list = normal;
    return 0;
}

static enum err take_audit(struct options *o, struct why *why)
{
    if (o->audit_reads == NULL)
        return 0;
    if (o->audit_log == NULL)
        return why_set(why, ERR_INVALID, "-audit-reads needs -audit-log: without it no read is recorded");
    if (strcmp(o->audit_reads, "*") == 0)
        o->audit_reads = "";
    return 0;
}

/* An operator who gives one of the others believes that there are backups. */
static enum err take_backups(struct options *o, struct why *why)
{
    const bool has_retention =
        o->backup_keep != 0 || o->backup_keep_daily != OPTION_UNSET || o->backup_keep_weekly != OPTION_UNSET;
    const bool expects_backups = o->backup_every_ms != 0 || has_retention || o->backup_command != NULL;

    if (expects_backups && o->backup_dir == NULL)
        return why_set(why, ERR_INVALID,
                       "-backup-every, -backup-command and the -backup-keep options need -backup-dir: without it "
                       "no backup is written");
    if (o->backup_every_ms == 0)
        o->backup_every_ms = BACKUP_EVERY_MS;
    if (o->backup_keep_daily == OPTION_UNSET)
        o->backup_keep_daily = o->backup_keep == 0 ? BACKUP_KEEP_DAILY : 0;
    if (o->backup_keep_weekly == OPTION_UNSET)
        o->backup_keep_weekly = o->backup_keep == 0 ? BACKUP_KEEP_WEEKLY : 0;
    if (o->backup_keep == 0)
        o->backup_keep = BACKUP_KEEP;
    return 0;
}

/* Checks that apply to all profiles. */
static enum err check_combinations(const struct options *o, struct why *why)
{
    struct address a;

    /* With endpoints, `port` is only advertised, and listeners may differ in their hosts. */
    if ((o->peer_port == o->port && o->endpoint_count == 0) || o->admin_port == o->port ||
        o->admin_port == o->peer_port)
        return why_set(why, ERR_INVALID, "the client port, the peer port and the -admin port must differ");
    if (check_peer_tls(o, why) != 0)
        return ERR_INVALID;
    if (check_admission(o, why) != 0)
        return ERR_INVALID;
    if (check_rejoin(o, why) != 0)
        return ERR_INVALID;
    if (o->heartbeat_ms * 2 > o->election_ms)
        return why_set(why, ERR_INVALID, "-heartbeat must be at most half of -election-timeout");
    if (o->history_size > o->max_db_size / HISTORY_PART)
        return why_set(why, ERR_INVALID,
                       "-history-size may be at most %lluM, a quarter of -max-db-size: lower it, or raise -max-db-size",
                       (unsigned long long)(o->max_db_size / HISTORY_PART >> 20));
    if (o->name != NULL && !member_name_valid(o->name))
        return why_set(why, ERR_INVALID, "-name must be 1 to %u letters, digits, \"-\", \"_\" and \".\", not \"%s\"",
                       MEMBER_NAME_MAX - 1, o->name);
    if (strcmp(o->log_format_name, "text") != 0 && o->log_format != LOG_FORMAT_JSON)
        return why_set(why, ERR_INVALID, "-log-format must be text or json, not \"%s\"", o->log_format_name);
    if (strlen(o->host) >= sizeof a.host || address_parse(o->client, &a) != 0)
        return why_set(why, ERR_INVALID, "%s must be a host name or address without port or brackets, not \"%s\"",
                       host_options[o->profile], o->host);
    if (strcmp(a.host, "0.0.0.0") == 0 || strcmp(a.host, "::") == 0)
        return why_set(why, ERR_INVALID,
                       "%s%s is not an address at which others can reach this server: set %s to its name or address%s",
                       o->profile == PROFILE_RAFTD ? "-host " : "", o->host, host_options[o->profile],
                       o->profile == PROFILE_RAFTD ? "; -bind sets the listen address" : "");
    return check_peer_port(o, why);
}

static enum err complete_raftd(struct options *o, struct why *why)
{
    if (o->datadir == NULL || o->datadir[0] == '\0')
        return why_set(why, ERR_INVALID,
                       "Data path argument required: raftd [options] DATADIR, or RAFTD_DATADIR in the environment");
    if (o->bind != NULL && strcmp(o->bind, "*") == 0)
        o->bind = ""; /* every address */
    if (o->peer_port == 0)
        o->peer_port = o->port + PEER_PORT_OFFSET;
    if (o->peer_port > UINT16_MAX)
        return why_set(why, ERR_INVALID, "-port %llu leaves no peer port (client port + 10000): set -peer-port",
                       (unsigned long long)o->port);
    if (o->join != NULL && o->cluster != NULL)
        return why_set(why, ERR_INVALID,
                       "-join and -cluster are mutually exclusive: use -join for an existing cluster, or -cluster to "
                       "bootstrap a new cluster");
    if (o->learner && o->join == NULL && o->cluster == NULL)
        return why_set(why, ERR_INVALID,
                       "-learner needs -join or -cluster: add one, or omit -learner; to invite a server as a learner, "
                       "set \"role\" in the request that adds it");
    if (o->cluster != NULL)
        return take_list(o, why);
    if (o->join != NULL)
        return take_targets(o, "-join", o->join, CLIENT_PORT, why);
    return 0;
}

/* Parses the URLs of --cluster into o->list. This member's URL sets its host and peer port; the
 * others are the members to join. */
static enum err complete_raftexample(struct options *o, struct why *why)
{
    char others[OPTIONS_JOIN_MAX] = "", one[ADDRESS_MAX];
    struct address a = {};
    const char *at = o->cluster;

    while (has_address(at)) {
        if (take_address(&at, "--cluster", RAFTEXAMPLE_PEER_PORT, &a, why) != 0)
            return ERR_INVALID;
        if (o->cluster_size == RAFT_MEMBERS_MAX)
            return why_set(why, ERR_INVALID, "--cluster lists more than %u members, the limit", RAFT_MEMBERS_MAX);
        address_format(&a, one, sizeof one);
        (void)append(o->list, "", one); /* it has room for the largest cluster */
        o->cluster_size++;
        if (o->cluster_size != o->id) {
            (void)append(others, "", one);
            continue;
        }
        snprintf(o->own_host, sizeof o->own_host, "%s", a.host);
        o->peer_port = a.port;
    }
    o->cluster = o->list;
    if (o->id > o->cluster_size)
        return why_set(why, ERR_INVALID, "--id %llu does not match any of the %llu URLs in --cluster",
                       (unsigned long long)o->id, (unsigned long long)o->cluster_size);
    o->host = o->own_host;
    o->client_bind = "";
    snprintf(o->own_datadir, sizeof o->own_datadir, "raftexample-%llu", (unsigned long long)o->id);
    o->datadir = o->own_datadir;
    o->name = o->datadir + strlen("raftexample-");
    o->join_timeout_ms = NO_TIMEOUT_MS; /* it waits until the cluster has added it */
    if (others[0] != '\0')
        return take_targets(o, "--cluster", others, 0, why);
    return 0;
}

/* Without a host, or with 0.0.0.0, an address to listen on is none that other members could use. */
static bool is_everywhere(const char *text, const struct address *a)
{
    return text[0] == ':' || strcmp(a->host, "0.0.0.0") == 0;
}

static enum err complete_shaj13(struct options *o, struct why *why)
{
    struct address api, raft;

    if (address_parse(o->api_address, &api) != 0)
        return why_set(why, ERR_INVALID, "-api must be HOST:PORT or :PORT, not \"%s\"", o->api_address);
    if (address_parse(o->raft_address, &raft) != 0)
        return why_set(why, ERR_INVALID, "-raft must be HOST:PORT or :PORT, not \"%s\"", o->raft_address);
    snprintf(o->own_client_bind, sizeof o->own_client_bind, "%s", is_everywhere(o->api_address, &api) ? "" : api.host);
    memcpy(o->own_host, is_everywhere(o->raft_address, &raft) ? o->own_client_bind : raft.host, sizeof o->own_host);
    o->host = o->own_host[0] != '\0' ? o->own_host : "localhost";
    o->client_bind = o->own_client_bind;
    o->port = api.port;
    o->peer_port = raft.port;
    if (o->join != NULL)
        return take_targets(o, "-join", o->join, SHAJ13_PEER_PORT, why);
    return 0;
}

static enum err complete_balsa(struct options *o, struct why *why)
{
    if (o->peer_port == 0 || o->name == NULL || o->datadir == NULL)
        return why_set(why, ERR_INVALID,
                       "HTTP_SERVER_PORT also requires RAFT_SERVER_PORT, RAFT_NODE_ID and RAFT_VOLUME_DIR: set them, "
                       "or specify a DATADIR");
    o->host = "127.0.0.1";
    o->join_timeout_ms = JOIN_TIMEOUT_MS; /* applies if it is invited */
    return 0;
}

/* The system's resolver may not know the name "localhost". */
static const char *numeric_address(const char *bind)
{
    if (bind != NULL && strcasecmp(bind, "localhost") == 0)
        return "127.0.0.1";
    return bind;
}

/* Without -bind, a server with a loopback name listens on loopback alone. "": every address. */
static const char *address_to_listen(const struct options *o)
{
    if (o->bind != NULL)
        return o->bind;
    if (!address_is_loopback(o->host))
        return "";
    return strchr(o->host, ':') != NULL ? "::1" : "127.0.0.1";
}

static enum log_level level_of(const struct options *o)
{
    if (o->trace)
        return LOG_LEVEL_TRACE;
    if (o->debug || o->verbose)
        return LOG_LEVEL_DEBUG;
    return LOG_LEVEL_INFO;
}

static enum err take_snapshot_format(struct options *o, struct why *why)
{
    o->etcd.sends_etcd_snapshots = strcmp(o->snapshot_format, "etcd") == 0;
    if (!o->etcd.sends_etcd_snapshots && strcmp(o->snapshot_format, "raftd") != 0)
        return why_set(why, ERR_INVALID, "-snapshot-format must be raftd or etcd, not \"%s\"", o->snapshot_format);
    return 0;
}

static enum err take_bootstrap(struct options *o, struct why *why)
{
    o->etcd.forms_with_majority = strcmp(o->bootstrap, "majority") == 0;
    if (!o->etcd.forms_with_majority && strcmp(o->bootstrap, "all") != 0)
        return why_set(why, ERR_INVALID, "-bootstrap must be all or majority, not \"%s\"", o->bootstrap);
    return 0;
}

enum err options_complete(struct options *o, struct why *why)
{
    static enum err (*const complete[PROFILES])(struct options *o, struct why *why) = {
        [PROFILE_RAFTD] = complete_raftd,
        [PROFILE_RAFTEXAMPLE] = complete_raftexample,
        [PROFILE_SHAJ13] = complete_shaj13,
        [PROFILE_BALSA] = complete_balsa,
    };
    enum err err;

    /* A follower must miss at least two heartbeats before it starts an election. */
    if (o->heartbeat_ms == 0)
        o->heartbeat_ms = o->election_ms / 3 < HEARTBEAT_DEFAULT_MAX_MS ? o->election_ms / 3 : HEARTBEAT_DEFAULT_MAX_MS;
    if (o->history_size == 0)
        o->history_size = MIN(HISTORY_DEFAULT_MAX_BYTES, o->max_db_size / HISTORY_PART);
    err = complete[o->profile](o, why);
    if (err != 0)
        return err;
    o->bind = numeric_address(o->bind);
    o->listen = address_to_listen(o);
    o->client_bind = numeric_address(o->client_bind);
    o->forming = o->profile == PROFILE_RAFTD ? o->cluster : NULL;
    o->listen_ms = START_LISTEN_MS;
    o->log_level = level_of(o);
    o->log_format = strcmp(o->log_format_name, "json") == 0 ? LOG_FORMAT_JSON : LOG_FORMAT_TEXT;
    own_address(o, o->port, o->client);
    if (o->peer_address != NULL)
        address_format(o->peer_address, o->peer, sizeof o->peer);
    else
        own_address(o, o->peer_port, o->peer);
    if (o->metrics != NULL && take_metrics(o, why) != 0)
        return ERR_INVALID;
    if (o->cors != NULL && take_items(o, &o->cors, take_origin, o->origins, why) != 0)
        return ERR_INVALID;
    if (o->allowed_hosts != NULL && take_items(o, &o->allowed_hosts, take_allowed_host, o->host_names, why) != 0)
        return ERR_INVALID;
    if (o->snapshot_format != NULL && take_snapshot_format(o, why) != 0)
        return ERR_INVALID;
    if (o->etcd_version != NULL && !etcd_release_parse_series(o->etcd_version, &o->etcd.series))
        return why_set(why, ERR_INVALID, "-etcd-version must be 3.5 or 3.6, not \"%s\"", o->etcd_version);
    if (o->bootstrap != NULL && take_bootstrap(o, why) != 0)
        return ERR_INVALID;
    if (o->max_prefix_size != NULL && options_parse_quotas(o->max_prefix_size, &o->quotas, why) != 0)
        return ERR_INVALID;
    if (take_backups(o, why) != 0)
        return ERR_INVALID;
    if (take_audit(o, why) != 0)
        return ERR_INVALID;
    return check_combinations(o, why);
}

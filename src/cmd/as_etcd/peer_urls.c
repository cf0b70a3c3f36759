/* Translates etcd's peer URLs, --name and --initial-cluster. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "cmd/as_etcd/as_etcd.h"
#include "cmd/as_etcd/peer_file.h"
#include "cmd/as_etcd/urls.h"
#include "raft/raft.h"
#include "wire/members.h"

#define DEFAULT_PEER_URL "http://localhost:2380"

static void note_peer_scheme(struct as_etcd *e, const struct address *url)
{
    if (url->tls)
        e->has_https_peer_url = true;
    else
        e->has_http_peer_url = true;
}

/* ---- this member's URLs ---- */

static bool covers(const struct address *listener, const struct address *other)
{
    return listener->port == other->port && (listener->host[0] == '\0' || strcmp(listener->host, other->host) == 0);
}

/* The kernel would refuse a listener that another one covers. */
static enum err add_listener(struct as_etcd *e, unsigned *count, struct address next, struct why *why)
{
    unsigned kept = 0;

    if (address_is_unspecified(next.host))
        urls_set_host(&next, "");
    if (strcasecmp(next.host, "localhost") == 0)
        urls_set_host(&next, "127.0.0.1");
    for (unsigned i = 0; i < *count; i++)
        if (covers(&e->peer_listeners[i], &next))
            return 0;
    for (unsigned i = 0; i < *count; i++)
        if (!covers(&next, &e->peer_listeners[i]))
            e->peer_listeners[kept++] = e->peer_listeners[i];
    if (kept == OPTIONS_ENDPOINTS_MAX)
        return why_set(why, ERR_INVALID, "at most %u --listen-peer-urls are supported: listen on 0.0.0.0",
                       OPTIONS_ENDPOINTS_MAX);
    e->peer_listeners[kept] = next;
    *count = kept + 1;
    return 0;
}

/* The first listener that other machines can reach becomes -bind and -peer-port. */
static void set_listeners(struct as_etcd *e, struct options *o, unsigned count)
{
    struct address *all = e->peer_listeners;

    for (unsigned i = 1; i < count && address_is_loopback(all[0].host); i++) {
        const struct address first = all[0];

        if (address_is_loopback(all[i].host))
            continue;
        all[0] = all[i];
        all[i] = first;
    }
    o->bind = all[0].host[0] == '\0' ? "*" : all[0].host;
    o->peer_port = all[0].port;
    o->peer_listeners = all + 1;
    o->peer_listener_count = count - 1;
}

static enum err read_listen_urls(struct as_etcd *e, struct options *o, struct why *why)
{
    struct view list = urls_of(e, "listen-peer-urls", DEFAULT_PEER_URL);
    unsigned count = 0;

    do {
        struct address next = {};

        if (urls_take(&list, "listen-peer-urls", &next, why) != 0 || add_listener(e, &count, next, why) != 0)
            return ERR_INVALID;
        note_peer_scheme(e, &next);
        urls_prefer_reachable(&e->peer_listen, &next);
    } while (urls_has_more(list));
    set_listeners(e, o, count);
    return 0;
}

static enum err read_advertised_urls(struct as_etcd *e, struct options *o, struct why *why)
{
    for (struct view list = urls_of(e, "initial-advertise-peer-urls", ""); urls_has_more(list);) {
        struct address next = {};

        if (urls_take(&list, "initial-advertise-peer-urls", &next, why) != 0)
            return ERR_INVALID;
        if (e->peer.port != 0 && !urls_are_same(&next, &e->peer))
            o->has_unused_peer_urls = true;
        address_choose(&e->peer, &next);
    }
    return 0;
}

/* ---- --initial-cluster ---- */

/* Each name, with the chosen one of its URLs. */
struct listing {
    unsigned count;
    struct view names[RAFT_MEMBERS_MAX];
    struct address peers[RAFT_MEMBERS_MAX];
};

/* Removes the next NAME=URL from the list, and adds it to *out. */
static enum err take_listed(struct view *list, struct listing *out, struct why *why)
{
    struct view url = text_word(list, URLS_SEPARATORS);
    const struct view name = text_cut(&url, '=');
    struct address peer = {};
    unsigned i = 0;

    while (i < out->count && !view_equal(out->names[i], name))
        i++;
    if (url.size == 0 || i == RAFT_MEMBERS_MAX)
        return why_set(why, ERR_INVALID, "--initial-cluster must list up to %u members as NAME=URL,...",
                       RAFT_MEMBERS_MAX);
    if (urls_take(&url, "initial-cluster", &peer, why) != 0)
        return ERR_INVALID;
    if (i == out->count)
        out->names[out->count++] = name;
    address_choose(&out->peers[i], &peer);
    return 0;
}

static void add_member(struct as_etcd *e, const struct address *peer)
{
    const size_t used = strlen(e->members);
    char text[ADDRESS_MAX];

    snprintf(e->members + used, sizeof e->members - used, "%s,", address_format(peer, text, sizeof text));
}

static bool resolve_alike(const struct address *a, const struct address *b)
{
    return a->port == b->port && a->tls == b->tls && socket_reach(a->host, b->host) == SOCKET_REACHES;
}

/* Collects the other members in e->members. This member's entry is the default for e->peer. */
static enum err read_initial_cluster(struct as_etcd *e, struct options *o, struct why *why)
{
    struct listing all = {};

    for (struct view list = urls_of(e, "initial-cluster", ""); urls_has_more(list);)
        if (take_listed(&list, &all, why) != 0)
            return ERR_INVALID;
    bool lacks_self = all.count > 0;
    for (unsigned i = 0; i < all.count; i++) {
        note_peer_scheme(e, &all.peers[i]);
        if (!view_equal(all.names[i], view_of_text(o->full_name))) {
            add_member(e, &all.peers[i]);
            continue;
        }
        if (e->peer.port != 0 && !resolve_alike(&all.peers[i], &e->peer))
            return why_set(why, ERR_INVALID,
                           "--initial-cluster must list %s with the URLs in --initial-advertise-peer-urls",
                           o->full_name);
        e->peer = all.peers[i];
        lacks_self = false;
    }
    if (lacks_self)
        return why_set(why, ERR_INVALID, "--initial-cluster does not list this member, %s: check --name", o->full_name);
    return 0;
}

static enum err translate_cluster(struct as_etcd *e, struct options *o, struct why *why)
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

/* A member with data uses --initial-cluster only to admit the listed servers, to find members that
 * have moved, to rejoin, and after a restore or --force-new-cluster to detect other clusters. The
 * list may be outdated or invalid. */
static void list_seeds(struct as_etcd *e, struct options *o)
{
    const bool is_restored = e->survey.identity.is_restored && !e->survey.is_imported;
    struct listing all = {};

    for (struct view list = urls_of(e, "initial-cluster", ""); urls_has_more(list);)
        (void)take_listed(&list, &all, NULL);
    for (unsigned i = 0; i < all.count; i++)
        if (!view_equal(all.names[i], view_of_text(o->full_name)) && !urls_are_same(&all.peers[i], &e->peer))
            add_member(e, &all.peers[i]);
    const bool is_forced = start_survey_plan(&e->survey, o).forces;
    const bool needs_seeds = is_restored || is_forced || o->rejoin;

    if (needs_seeds && e->members[0] != '\0') {
        o->join = e->members;
        return;
    }
    o->join = NULL;
    o->rejoin = false;
    o->learner = false;
}

/* ---- the addresses that others use ---- */

static bool has_local_client_url(const struct as_etcd *e)
{
    return address_is_loopback(e->client.host) && !address_is_loopback(e->peer.host);
}

/* Without the flag, o->flag_peer is only a guess from the other URLs. The member then moves only if
 * it has ceased to listen at its recorded address. */
static bool has_dropped_flag(const struct as_etcd *e, const struct options *o, const struct peer_file *file)
{
    if (flags_get(&e->flags, "initial-advertise-peer-urls") != NULL || strcasecmp(file->flag, o->flag_peer) == 0)
        return false;
    return peer_file_reach(o, file->recorded) != SOCKET_REACHES_NOT;
}

/* The address from MemberUpdate overrides a flag that has not changed since the update. If the flag
 * is more likely to reach this member, because the update was wrong or preceded the move, the
 * member still advertises the flag to its peers as a second address. */
static void follow_member_update(struct as_etcd *e, struct options *o)
{
    struct peer_file file;
    struct address recorded = {};

    o->flag_peer = address_format(&e->peer, e->flag_peer, sizeof e->flag_peer);
    o->is_flag_peer_new = e->survey.expects_data;
    if (!e->survey.expects_data)
        return;
    if (!peer_file_load(e->survey.dir.source.text, &file))
        return;
    if (address_parse(file.recorded, &recorded) != 0)
        return;
    if (has_dropped_flag(e, o, &file))
        memcpy(e->flag_peer, file.recorded, sizeof e->flag_peer);
    else if (strcasecmp(file.flag, o->flag_peer) != 0)
        return;
    o->is_flag_peer_new = false;
    if (strcasecmp(file.recorded, o->flag_peer) != 0 &&
        peer_file_reach(o, o->flag_peer) > peer_file_reach(o, file.recorded))
        return;
    recorded.tls = e->peer.tls;
    e->peer = recorded;
}

/* Containers often advertise 0.0.0.0 or loopback, at which no other machine can reach them. */
static void set_addresses(struct as_etcd *e, struct options *o)
{
    char text[ADDRESS_MAX];

    if (e->peer.port == 0) {
        e->peer = e->peer_listen;
        if (address_is_unspecified(e->peer.host))
            urls_set_host(&e->peer, e->client.host);
    }
    snprintf(e->peer_url, sizeof e->peer_url, "%s://%s", e->peer.tls ? "https" : "http",
             address_format(&e->peer, text, sizeof text));
    if (address_is_unspecified(e->peer.host))
        urls_set_host(&e->peer, "localhost");
    follow_member_update(e, o);
    if (address_is_unspecified(e->client.host) || (has_local_client_url(e) && address_is_unspecified(o->client_bind)))
        urls_set_host(&e->client, e->peer.host);
    o->host = e->client.host;
    o->port = e->client.port;
    o->peer_address = &e->peer;
    o->peer_url = e->peer_url;
}

enum err as_etcd_translate_peer_urls(struct as_etcd *e, struct options *o, struct why *why)
{
    enum err err = read_listen_urls(e, o, why);

    if (err == 0)
        err = read_advertised_urls(e, o, why);
    err = flags_collect(&e->flags, err, why);
    o->full_name = o->name;
    member_name_shorten(view_of_text(o->full_name), e->name);
    o->name = e->name;
    o->initial_cluster = flags_get(&e->flags, "initial-cluster");
    if (err == 0 && !e->survey.expects_data)
        err = flags_collect(&e->flags, translate_cluster(e, o, why), why);
    if (err != 0)
        return err;
    if (e->survey.expects_data)
        list_seeds(e, o);
    set_addresses(e, o);
    o->initial_peers = e->members;
    if (e->peer.port != 0) /* otherwise an error has been collected */
        note_peer_scheme(e, &e->peer);
    return 0;
}

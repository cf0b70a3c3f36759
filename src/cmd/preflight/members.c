/* Checks whether raftd can keep the members of etcd's cluster.
 *
 * The WAL says which members exist, because the snapshot's bucket "members" can also list those of
 * a cluster from before a restore. That bucket maps each ID, in hexadecimal, to a JSON object. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "cmd/preflight/preflight.h"
#include "etcd_files/etcd_dir.h"
#include "wire/members.h"

/* Returns NULL if the snapshot has no valid description of the member. etcd's IDs exceed the
 * range of jansson's integers. */
static json_t *read_member(struct bbolt *snapshot, uint64_t id)
{
    char key[sizeof "0123456789abcdef"];
    struct bytes value = {.limit = BYTES_NO_LIMIT};
    struct bbolt_bucket bucket;
    struct bbolt_extent extent;
    json_t *member = NULL;

    snprintf(key, sizeof key, "%" PRIx64, id);
    if (!bbolt_find_bucket(snapshot, "members", &bucket) || !bbolt_find(snapshot, bucket, view_of_text(key), &extent))
        return NULL;
    if (bbolt_read(snapshot, extent, &value))
        member = json_loadb((const char *)value.data, value.size, JSON_DECODE_INT_AS_REAL, NULL);
    bytes_clear(&value);
    return member;
}

static const char *text_of(const json_t *string)
{
    return json_is_string(string) ? json_string_value(string) : "";
}

/* `earlier` is the set of the names of the previous members. */
static void check_name(struct preflight *p, uint64_t id, const char *name, json_t *earlier)
{
    if (name[0] == '\0')
        preflight_report(p, FINDING_NOTE, "member %" PRIx64 " was added, but has never started; start or remove it",
                         id);
    else if (!member_name_valid(name))
        preflight_report(p, FINDING_REFUSED,
                         "member %" PRIx64 " is named \"%.99s\", but a name must be 1 to %d letters, digits, \"-\", "
                         "\"_\" and \".\"; restart it with another --name",
                         id, name, MEMBER_NAME_MAX - 1);
    else if (json_object_get(earlier, name) != NULL)
        preflight_report(p, FINDING_REFUSED, "several members are named %s; restart %" PRIx64 " with another --name",
                         name, id);
    else
        CHECK_ALLOC(json_object_set_new(earlier, name, json_true()) == 0);
}

static void check_peer_urls(struct preflight *p, uint64_t id, const json_t *urls)
{
    const char *url = text_of(json_array_get(urls, 0));
    struct address address;

    if (json_array_size(urls) > 1)
        preflight_report(p, FINDING_REFUSED,
                         "member %" PRIx64 " has %zu peer URLs; keep only one, with etcdctl member update", id,
                         json_array_size(urls));
    else if (address_parse_url(url, 0, &address) != 0)
        preflight_report(p, FINDING_REFUSED,
                         "member %" PRIx64 " has the peer URL \"%.200s\", which is not http://HOST:PORT or "
                         "https://HOST:PORT; change it with etcdctl member update",
                         id, url);
    else if (p->etcd->peer.port != 0 && address.tls != p->etcd->peer.tls)
        preflight_report(p, FINDING_REFUSED,
                         "member %" PRIx64 " has the peer URL %s, but all members must use this member's scheme, %s",
                         id, url, p->etcd->peer.tls ? "https" : "http");
    else if (p->etcd->peer.port != 0 && address_is_loopback(address.host) != address_is_loopback(p->etcd->peer.host))
        preflight_report(p, FINDING_REFUSED,
                         "the peer URLs %s and %s mix loopback and other addresses; run etcdctl member update, or "
                         "correct --initial-advertise-peer-urls",
                         p->etcd->peer_url, url);
}

/* etcd ignores --initial-advertise-peer-urls once it has data, so that flag may be outdated. */
static void check_self(struct preflight *p, const json_t *member)
{
    const char *name = text_of(json_object_get(member, "name"));
    const json_t *urls = json_object_get(member, "peerURLs");
    const char *url = text_of(json_array_get(urls, 0));
    const struct address *own = &p->etcd->peer;
    struct address listed;

    if (name[0] != '\0' && strcmp(name, p->options.name) != 0)
        preflight_report(p, FINDING_REFUSED,
                         "--data-dir belongs to member \"%.99s\", but --name is \"%s\"; use that member's flags", name,
                         p->options.name);
    if (p->members == 1 || own->port == 0 || json_array_size(urls) != 1 || address_parse_url(url, 0, &listed) != 0)
        return;
    if (listed.port != own->port || strcasecmp(listed.host, own->host) != 0)
        preflight_report(p, FINDING_REFUSED,
                         "the cluster knows this member as %s, but its flags give %s; correct "
                         "--initial-advertise-peer-urls",
                         url, p->etcd->peer_url);
}

static void check_member(struct preflight *p, const struct etcd_dir *d, uint64_t id, json_t *names)
{
    json_t *member = read_member(&p->snapshot, id);

    if (member == NULL) {
        preflight_report(p, FINDING_REFUSED,
                         "the snapshot lacks member %" PRIx64 ", so it is outdated or from another cluster; save a "
                         "new snapshot",
                         id);
        return;
    }
    if (p->members > 1) {
        check_name(p, id, text_of(json_object_get(member, "name")), names);
        check_peer_urls(p, id, json_object_get(member, "peerURLs"));
    }
    if (id == d->wal.member)
        check_self(p, member);
    json_decref(member);
}

static void check_cluster(struct preflight *p, const struct etcd_dir *d)
{
    json_t *names = json_object();

    CHECK_ALLOC(names != NULL);
    p->members = d->members.count;
    if (p->members > RAFT_MEMBERS_MAX)
        preflight_report(p, FINDING_REFUSED, "the cluster has %zu members, and raftd supports up to %d", p->members,
                         RAFT_MEMBERS_MAX);
    if (etcd_membership_find(&d->members, d->wal.member) == NULL)
        preflight_report(p, FINDING_REFUSED, "this member was removed, or has not finished joining its cluster");
    if (d->members.is_in_doubt)
        preflight_report(p, FINDING_REFUSED, "etcd's WAL does not determine the members; repeat this check later");
    for (size_t i = 0; i < d->members.count; i++)
        check_member(p, d, d->members.list[i].id, names);
    if (p->members > 1)
        preflight_report(p, FINDING_NOTE, "the cluster has %zu members; run this check on each of them", p->members);
    json_decref(names);
}

void preflight_check_members(struct preflight *p)
{
    struct etcd_dir *d = xmalloc(sizeof *d);
    struct why why = {""};

    if (etcd_dir_read_running(d, p->etcd->etcd_dir, flags_get(&p->etcd->flags, "wal-dir"), &p->snapshot, &why) != 0)
        preflight_report(p, FINDING_REFUSED, "%s", why.text);
    if (p->options.has_force_flag)
        p->members = 1;
    else if (d->members.count > 0)
        check_cluster(p, d);
    etcd_dir_close(d);
    free(d);
}

/* Checks whether raftd can keep the members of etcd's cluster.
 *
 * The WAL says which members exist, because the snapshot's bucket "members" can also list those of
 * a cluster from before a restore. That bucket's keys are the IDs, in hexadecimal. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "cmd/as_etcd/takeover_election.h"
#include "cmd/preflight/preflight.h"
#include "etcd_files/etcd_dir.h"

static bool has_member(struct bbolt *snapshot, uint64_t id)
{
    char key[sizeof "0123456789abcdef"];
    struct bbolt_bucket bucket;
    struct bbolt_extent extent;

    snprintf(key, sizeof key, "%" PRIx64, id);
    return bbolt_find_bucket(snapshot, "members", &bucket) && bbolt_find(snapshot, bucket, view_of_text(key), &extent);
}

static void check_member(struct preflight *p, const struct etcd_dir *d, const struct etcd_listed_member *m)
{
    const struct address *own = &p->etcd->peer;

    if (!has_member(&p->rehearsal.snapshot, m->id)) {
        rehearsal_report(&p->rehearsal, FINDING_REFUSED,
                         "the snapshot lacks member %" PRIx64 ", so it is outdated or from another cluster; save a "
                         "new snapshot",
                         m->id);
        return;
    }
    if (m->id == d->wal.member && m->name[0] != '\0' && strcmp(m->name, p->options.name) != 0)
        rehearsal_report(&p->rehearsal, FINDING_REFUSED,
                         "--data-dir belongs to member \"%s\", but --name is \"%s\"; use that member's flags", m->name,
                         p->options.name);
    if (p->rehearsal.members == 1)
        return;
    if (m->name[0] == '\0')
        rehearsal_report(&p->rehearsal, FINDING_NOTE,
                         "member %" PRIx64 " was added, but has never started; start or remove it", m->id);
    if (own->port != 0 && m->peer[0] != '\0' && m->uses_tls != own->tls)
        rehearsal_report(&p->rehearsal, FINDING_REFUSED,
                         "member %" PRIx64
                         " has the peer URL %s://%s, but all members must use this member's scheme, %s",
                         m->id, m->uses_tls ? "https" : "http", m->peer, own->tls ? "https" : "http");
}

static void check_cluster(struct preflight *p, const struct etcd_dir *d)
{
    struct why why = {};

    p->rehearsal.members = d->members.count;
    if (etcd_membership_find(&d->members, d->wal.member) == NULL)
        rehearsal_report(&p->rehearsal, FINDING_REFUSED,
                         "this member was removed, or has not finished joining its cluster");
    if (d->members.is_in_doubt)
        rehearsal_report(&p->rehearsal, FINDING_REFUSED,
                         "etcd's WAL does not determine the members; repeat this check later");
    for (size_t i = 0; i < d->members.count; i++)
        check_member(p, d, &d->members.list[i]);
    if (p->rehearsal.members == 1)
        return;
    if (p->options.has_unused_peer_urls)
        rehearsal_report(&p->rehearsal, FINDING_DIFFERENT,
                         "of this member's peer URLs, only %s is used; all other members must be able to reach it",
                         p->etcd->peer_url);
    if (takeover_election_check(&p->options, d, &why) != 0)
        rehearsal_report(&p->rehearsal, FINDING_REFUSED, "%s", why.text);
    rehearsal_report(&p->rehearsal, FINDING_NOTE, "the cluster has %zu members; run this check on each of them",
                     p->rehearsal.members);
    rehearsal_report(&p->rehearsal, FINDING_DIFFERENT,
                     "a proxy between the peers must pass TCP, not HTTP; members test that before they fence etcd");
}

void preflight_check_members(struct preflight *p)
{
    struct etcd_dir *d = xmalloc(sizeof *d);
    struct why why = {};

    if (etcd_dir_read_running(d, p->etcd->etcd_dir, flags_get(&p->etcd->flags, "wal-dir"), &p->rehearsal.snapshot,
                              &why) != 0)
        rehearsal_report(&p->rehearsal, FINDING_REFUSED, "%s", why.text);
    if (p->options.has_force_flag)
        p->rehearsal.members = 1;
    else if (d->members.count > 0)
        check_cluster(p, d);
    etcd_dir_close(d);
    free(d);
}

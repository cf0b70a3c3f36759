/* seeds.h -- tracks the seeds, which are the servers listed in -cluster or -join, and records which
 * of them belong to other clusters. The seeker task (server/join/join.h) queries them.
 *
 * Each `raftd restore` creates a new cluster. With etcd it is usual to restore a backup on every
 * member. With raftd, the result would be several one-member clusters that list each other as
 * seeds, while clients treat them as one cluster. A restored member that finds a seed in another
 * cluster therefore rejects key requests. It does so until another member joins it, or until the
 * seeds have left their clusters.
 *
 * A seed in another cluster is called "foreign". A member reports a foreign seed but continues to
 * serve if its cluster was created empty, has ever had a second member, or comes from `raftd
 * recover`. After a recovery, the seeds are former members that may return with their old data. */
#ifndef SERVER_STATE_SEEDS_H
#define SERVER_STATE_SEEDS_H

#include "base/address.h"
#include "base/options.h"
#include "raft/raft.h"

struct shared;

struct foreign_seed {
    /* The seed's cluster; 0 unless it is known to belong to another raftd cluster. */
    uint64_t cluster;
    bool is_etcd;
    bool is_serving; /* true if the seed had a leader at the last query */
    char address[ADDRESS_MAX];
};

/* The seeds of this member. Only the seeker task writes this struct. */
struct seeds {
    const char *list;    /* HOST:PORT[,...], or NULL if there are no seeds */
    bool are_peer_ports; /* true if `list` is known to contain peer ports, not client ports */
    /* True if `list` is etcd's --initial-cluster, which may be outdated. It then serves only to
     * find members that have moved, and no seed is recorded as foreign. */
    bool may_be_outdated;
    raft_time seek_at; /* the earliest time for the next query */
    bool are_queried;  /* true if each seed has been queried at least once since startup */
    /* The foreign seeds, indexed by their position in `list`. Seeds beyond the size of this array
     * are never recorded as foreign. */
    struct foreign_seed foreign[RAFT_MEMBERS_MAX];
};

struct seeds seeds_of_options(const struct options *o);
/* Records that the seed at `position` has responded. It may belong to any cluster, or to none. */
void seeds_record_response(struct shared *s, unsigned position, const struct foreign_seed *found);
void seeds_record_silence(struct shared *s, unsigned position);

/* Returns any seed that belongs to another cluster, or NULL if there is none. */
const struct foreign_seed *seeds_find_foreign(const struct shared *s);
/* Returns whether raftd restore created this cluster, and it has had no other member since. */
bool seeds_is_restored_alone(const struct shared *s);
/* Returns whether key requests must wait until this member has queried each seed. They wait only if
 * raftd restore created the cluster and it has had no other member since. The wait ensures that, of
 * two restored members that can reach each other, at most one ever accepts a write. */
bool seeds_delay_keys(const struct shared *s);
bool seeds_refuse_keys(const struct shared *s);
bool seeds_other_cluster_serves(const struct shared *s);

#endif

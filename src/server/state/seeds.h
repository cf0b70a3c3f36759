/* seeds.h -- the servers that -cluster or -join names, and which of them belong to other clusters.
 * The seeker (server/join/join.h) asks them.
 *
 * Each raftd restore founds a cluster. A backup that is restored at each member, as for etcd,
 * gives clusters of one member that name each other, and clients that take them for one. Such a
 * member refuses keys until another member joins it, or the others have left their clusters. A
 * cluster that was founded empty, or has ever had another member, only reports the foreign seed. So
 * does one of raftd recover, whose list names members that may come back with their old data. */
#ifndef SERVER_STATE_SEEDS_H
#define SERVER_STATE_SEEDS_H

#include <stdbool.h>

#include "base/address.h"
#include "raft/raft.h"

struct shared;

struct foreign_seed {
    uint64_t cluster; /* 0: it is not known to belong to another raftd cluster */
    bool is_etcd;
    bool is_serving; /* as of the last query */
    char address[ADDRESS_MAX];
};

/* The seeker writes all of it. */
struct seeds {
    const char *list;    /* HOST:PORT[,...]; NULL: none */
    bool are_peer_ports; /* as options_list_peer_ports */
    raft_time seek_at;   /* no seed is asked before that */
    bool are_asked;      /* each of them, once since the start */
    /* By the position in the list. A longer list of -join has no foreign seeds at its end. */
    struct foreign_seed foreign[RAFT_MEMBERS_MAX];
};

/* The seed at `position` has responded. It may belong to any cluster, or to none. */
void seeds_note_answer(struct shared *s, unsigned position, const struct foreign_seed *found);
void seeds_note_silence(struct shared *s, unsigned position);

const struct foreign_seed *seeds_find_foreign(const struct shared *s); /* any of them; NULL: none */
/* Whether raftd restore has founded this cluster, and it has had no other member since. */
bool seeds_is_restored_alone(const struct shared *s);
/* Whether keys wait until each seed was asked. So of two such members that reach each other, one at
 * most ever takes a write. */
bool seeds_delay_keys(const struct shared *s);
bool seeds_refuse_keys(const struct shared *s);
bool seeds_other_cluster_serves(const struct shared *s);

#endif

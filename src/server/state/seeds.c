#include "server/state/seeds.h"

#include "server/state/shared.h"

struct seeds seeds_of_options(const struct options *o)
{
    struct seeds seeds = {.list = o->join, .are_peer_ports = options_list_peer_ports(o), .seek_at = RAFT_NEVER};

    if (o->join == NULL && o->initial_peers != NULL && o->initial_peers[0] != '\0') {
        seeds.list = o->initial_peers;
        seeds.may_be_outdated = true;
        seeds.are_queried = true;
    }
    return seeds;
}

static bool is_foreign(const struct shared *s, const struct foreign_seed *seed)
{
    return seed->is_etcd || (seed->cluster != 0 && seed->cluster != s->self.cluster);
}

void seeds_record_response(struct shared *s, unsigned position, const struct foreign_seed *found)
{
    if (position < RAFT_MEMBERS_MAX)
        s->seeds.foreign[position] = is_foreign(s, found) ? *found : (struct foreign_seed){};
}

void seeds_record_silence(struct shared *s, unsigned position)
{
    if (position >= RAFT_MEMBERS_MAX)
        return;
    /* A restored member remembers the seed, or a partition would let both sides take writes. */
    if (seeds_is_restored_alone(s))
        s->seeds.foreign[position].is_serving = false;
    else
        s->seeds.foreign[position] = (struct foreign_seed){};
}

const struct foreign_seed *seeds_find_foreign(const struct shared *s)
{
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (is_foreign(s, &s->seeds.foreign[i]))
            return &s->seeds.foreign[i];
    return NULL;
}

bool seeds_is_restored_alone(const struct shared *s)
{
    const struct members *all = &s->membership.latest;

    return s->self.is_restored && all->count == 1 && all->removed_count == 0;
}

bool seeds_delay_keys(const struct shared *s)
{
    return s->seeds.list != NULL && !s->seeds.are_queried && seeds_is_restored_alone(s);
}

bool seeds_refuse_keys(const struct shared *s)
{
    return seeds_is_restored_alone(s) && seeds_find_foreign(s) != NULL;
}

bool seeds_other_cluster_serves(const struct shared *s)
{
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (s->seeds.foreign[i].is_serving)
            return true;
    return false;
}

#include "server/state/seeds.h"

#include <stdio.h>

#include "base/check.h"
#include "server/state/shared.h"

void seeds_note_answer(struct shared *s, unsigned position, uint64_t cluster, const struct address *at)
{
    struct stranger *seed = NULL;

    if (position >= RAFT_MEMBERS_MAX)
        return;
    seed = &s->seeds.strangers[position];
    seed->cluster = cluster != s->self.cluster ? cluster : 0;
    address_format(at, seed->address, sizeof seed->address);
}

void seeds_note_silence(struct shared *s, unsigned position)
{
    /* Else a partition would let both sides take writes. */
    if (seeds_is_restored_alone(s))
        return;
    if (position < RAFT_MEMBERS_MAX)
        s->seeds.strangers[position].cluster = 0;
}

const struct stranger *seeds_stranger(const struct shared *s)
{
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (s->seeds.strangers[i].cluster != 0)
            return &s->seeds.strangers[i];
    return NULL;
}

bool seeds_is_restored_alone(const struct shared *s)
{
    const struct members *all = &s->membership.latest;

    return s->self.is_restored && all->count == 1 && all->gone_count == 0;
}

bool seeds_delay_keys(const struct shared *s)
{
    return s->seeds.list != NULL && !s->seeds.are_asked && seeds_is_restored_alone(s);
}

bool seeds_refuse_keys(const struct shared *s)
{
    return seeds_is_restored_alone(s) && seeds_stranger(s) != NULL;
}

void seeds_explain_refusal(const struct shared *s, char *out, size_t size)
{
    const struct stranger *stranger = seeds_stranger(s);

    CHECK(stranger != NULL);
    snprintf(out, size,
             "this member was restored as a separate cluster, and rejects key requests because %.80s is in another "
             "cluster; keep the DATADIR of one server, and start the others with an empty DATADIR",
             stranger->address);
}

#include "server/state/bootstrap.h"

#include "base/advice.h"
#include "server/state/shared.h"

/* An operator can lower the quorum by removing members that will not return. */
static unsigned quorum(const struct members *all)
{
    unsigned future_voters = 0;

    for (const struct member *m = all->list; m < all->list + all->count; m++)
        if (!m->stays_learner)
            future_voters++;
    return future_voters / 2 + 1;
}

static unsigned count_copies(const struct shared *s)
{
    const struct members *all = &s->membership.latest;
    unsigned copies = 0;

    for (const struct member *m = all->list; m < all->list + all->count; m++)
        copies += m->role == RAFT_VOTER || (!m->stays_learner && raft_caught_up(s->raft, m->id));
    return copies;
}

bool bootstrap_is_forming(const struct shared *s)
{
    return s->self.is_taking_over || s->self.bootstrap_size != 0;
}

/* A member that an operator has removed in the meantime counts as having joined. */
static unsigned count_joined(const struct members *all)
{
    unsigned joined = all->removed_count;

    for (const struct member *m = all->list; m < all->list + all->count; m++)
        if (!member_is_expected(m))
            joined++;
    return joined;
}

bool bootstrap_lacks_members(const struct shared *s)
{
    const struct members *all = &s->membership.latest;

    if (!bootstrap_is_forming(s))
        return false;
    if (count_joined(all) < s->self.bootstrap_size)
        return true;
    return count_copies(s) < quorum(all);
}

bool bootstrap_is_complete(const struct shared *s)
{
    const struct members *all = &s->membership.latest;

    if (!bootstrap_is_forming(s))
        return true;
    if (bootstrap_lacks_members(s))
        return false;
    return member_voters(all) >= quorum(all);
}

/* Only a takeover and a replacement list a member by name before it has started. A replacement
 * leaves a removed member of that name, but only the last few of those are kept. */
bool bootstrap_is_from_etcd(const struct shared *s, const struct member *m)
{
    if (!s->self.is_imported && !s->self.etcd.names_etcd_flags)
        return false;
    if (!member_is_expected(m) || m->is_unnamed)
        return false;
    return members_find_removed(&s->membership.latest, m->name, 0) == NULL;
}

struct why bootstrap_explain(const struct shared *s)
{
    struct why why = {};

    if (s->self.is_taking_over) {
        why_printf(
            &why,
            "this member has imported etcd's data, and serves no keys until %u voters have it (now: %u); check the "
            "logs of the others, and see raftd-migration(7), MIGRATING FROM ETCD",
            quorum(&s->membership.latest), count_copies(s));
        return why;
    }
    why_printf(&why,
               "the new cluster serves no keys until %u members in %s have joined and most have caught up (joined: "
               "%u); check the logs of the others, and start them again",
               s->self.bootstrap_size, advice("-cluster"), count_joined(&s->membership.latest));
    return why;
}

#include "server/state/membership.h"

#include "base/address.h"
#include "base/check.h"
#include "base/mutants.h"

void membership_init(struct membership *d, const struct members *m, raft_index index)
{
    d->latest = *m;
    d->latest_index = index;
    d->previous = *m;
    d->previous_index = index;
}

void membership_append(struct membership *d, const struct members *m, raft_index index)
{
    CHECK(index > d->latest_index);
    d->previous = d->latest;
    d->previous_index = d->latest_index;
    d->latest = *m;
    d->latest_index = index;
}

void membership_truncate(struct membership *d, raft_index from)
{
    if (from > d->latest_index || BROKEN(DIRECTORY_STAYS))
        return;
    /* There is one reconfiguration at a time: the configuration before the latest is committed, so
     * it is never truncated. */
    CHECK(from > d->previous_index);
    d->latest = d->previous;
    d->latest_index = d->previous_index;
}

bool member_is_local(const char *address)
{
    struct address a;

    return address_parse(address, &a) == 0 && address_is_loopback(a.host);
}

const struct member *membership_find(const struct membership *d, raft_id id)
{
    return member_find(&d->latest, id);
}

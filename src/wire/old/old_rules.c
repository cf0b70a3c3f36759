#include "wire/old/old_rules.h"

#include "base/check.h"
#include "wire/old/old_lease.h"

static void count_as_created(struct record *r)
{
    r->created = r->revision;
    r->version = 1;
}

void old_rules_limit_record(const struct metadata *m, struct record *r)
{
    CHECK(m->format < FORMAT_HISTORY);
    /* No restore kept versions, so the record that it replaces was corrupt. */
    if (r->version > r->revision + 1)
        count_as_created(r);
    if (m->format == FORMAT_ATTRIBUTES)
        return;
    count_as_created(r);
    r->lease = 0;
    r->ttl_ms = 0;
}

bool old_rules_raise_revision(const struct metadata *m, const struct record *changed)
{
    CHECK(m->format < FORMAT_HISTORY);
    if (m->format < FORMAT_ATTRIBUTES)
        return false; /* the store has no revision */
    return !changed->is_lease || record_lease_id(changed->key) == OLD_LEASE_RAISING_ID;
}

/* Without a history there is only the present. */
raft_index old_rules_compact_revision(const struct metadata *m)
{
    CHECK(m->format < FORMAT_HISTORY);
    return m->store_revision;
}

#include "etcd/past.h"

#include "base/check.h"
#include "etcd/key_range.h"
#include "wire/changes.h"
#include "wire/record.h"

/* `raftd restore` brings old values back with their old revisions, and lets the log go on at least
 * SERVICE_INDEX_LEAP above them. A cluster never comes half as far by writing. */
static bool may_have_been_restored_since(const struct rpc *r, uint64_t revision)
{
    return r->read_index >= revision + SERVICE_INDEX_LEAP / 2;
}

bool past_key_is_unchanged(const struct rpc *r, uint64_t revision)
{
    const struct record *found = &r->result->found;

    /* A key that is absent has left no trace of when it was deleted. */
    if (!record_exists(found))
        return false;
    if (may_have_been_restored_since(r, revision))
        return false;
    return found->revision <= revision;
}

/* Whether the list has a change in the range with one of the revisions first..last. */
static bool has_change(const struct changes *list, const struct txn_step *range, uint64_t first, uint64_t last)
{
    struct key_change change;
    size_t offset = 0;

    while (changes_next(list, &offset, &change)) {
        const struct record *changed = &change.record;

        if (changed->is_lease)
            continue;
        if (changed->revision >= first && changed->revision <= last && key_range_has(range, changed->key))
            return true;
    }
    return false;
}

bool past_range_is_unchanged(const struct rpc *r, const struct txn_step *range, uint64_t revision)
{
    const struct feed_source history = service_feed(r->api->node);
    const uint64_t present = (uint64_t)r->header.revision;
    raft_index seen = revision; /* the entries up to this one have left the range as it was */

    CHECK(rpc_is_offloaded(r));
    while (seen < present) {
        raft_index last_applied = 0;
        struct changes *list = history.changes(history.context, seen, &last_applied);
        bool has_changed = false;

        if (list == NULL) /* the history does not reach back so far */
            return false;
        has_changed = has_change(list, range, seen + 1, present);
        seen = list->last;
        changes_unref(list);
        if (has_changed)
            return false;
    }
    return true;
}

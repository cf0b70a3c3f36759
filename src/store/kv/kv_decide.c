/* kv_decide.c -- gives the results of entries while the applier commits or catches up, and so has
 * the store's one write transaction.
 *
 * The decider runs the same kv_command_apply as the applier, on tables of its own: they read a key
 * as a client does (kv_store_get), and write nothing. The changes of each entry go to the recent
 * ones (kv_recent.h), where the next entry and clients find them. The applier later applies the
 * same entries to the store, and must come to the same results. So the decider stops at the first
 * entry for which it cannot be sure of that. */
#include "base/check.h"
#include "base/err.h"
#include "base/mutants.h"
#include "store/kv/kv_command.h"
#include "store/kv/kv_recent.h"
#include "store/kv/kv_store.h"

struct deciding {
    struct kv_store *store;
    struct entry *const *entries;
    struct changes *changes;  /* of the entries so far */
    struct metadata metadata; /* only the format, and the store's revision and time after them */
    struct bytes value;       /* of the record that was found last */
};

/* The decider reads only single keys, and has no index of leases. So a range is an error, which
 * leaves the entry to the applier. So is a lease, unless a put only attaches a key to it. */
static enum err find(void *context, struct view key, unsigned flags, struct record *out)
{
    struct deciding *d = context;
    bool is_range = (flags & KV_FIND_FROM) != 0, is_lease = (flags & KV_FIND_LEASE) != 0;
    bool only_attaches = (flags & KV_FIND_TO_ATTACH) != 0;
    struct kv_as_of ignored;

    if (is_range || (is_lease && !only_attaches))
        return ERR_INVALID;
    bytes_reset(&d->value);
    if (is_lease)
        return kv_store_get_lease(d->store, key, &d->value, out, &ignored);
    return kv_store_get_stored(d->store, key, &d->value, out, &ignored);
}

/* Whether the recent changes can show what such a command does. */
static bool is_about_single_keys(enum command_op op)
{
    switch (op) {
    case COMMAND_SET:
    case COMMAND_SET_TTL:
    case COMMAND_INCREMENT:
    case COMMAND_DELETE:
    case COMMAND_TXN: /* unless a step is of a range or of a lease, which `find` notices */
    case COMMAND_EXPIRE:
    case COMMAND_RENEW:
    case COMMAND_ELAPSED:
        return true;
    case COMMAND_SET_MANY:
    case COMMAND_FORMAT:
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_RESTORE_END:
    case COMMAND_RESTORE_ABANDON:
    case COMMAND_AUTO_COMPACT:
    case COMMAND_COMPACT:
    case COMMAND_ERASE:
    case COMMAND_UNDO:
    case COMMAND_RENEW_LEASE:
    case COMMAND_BUMP:
    case COMMAND_AUTH:
        break;
    }
    return false;
}

/* Sets d->metadata. False: reads do not show the store as of the entry before the first. */
static bool begin(struct deciding *d, const struct metadata *before)
{
    struct kv_as_of as_of = {};
    enum err err = kv_store_as_of(d->store, &as_of);

    d->metadata = (struct metadata){
        .format = before->format, .store_revision = as_of.store_revision, .latest_ms = before->latest_ms};
    return err == 0 && kv_store_readable(d->store) == d->changes->first - 1;
}

/* Decides the entry after d->changes->last, and shows its changes to readers. False: it is left to
 * the applier, and the list may have some of its changes. */
static bool decide_next(struct deciding *d, const struct entry *e, struct command_result *result)
{
    const struct kv_tables tables = {.context = d, .find = find};
    const size_t offset = d->changes->list.size;
    raft_index readable = 0;
    struct command c;

    d->changes->last++;
    if (changes_outputs_are_full(d->changes))
        return false;
    if (entry_type(e) != RAFT_COMMAND)
        return false;
    if (command_decode(entry_payload(e), &c) != 0)
        return false;
    if (!is_about_single_keys(c.op))
        return false;
    if (kv_command_apply(&tables, e, &c, &d->metadata, d->changes, changes_begin_output(d->changes), result) != 0)
        return false;
    /* A client must not learn of a change that its next read would not show. */
    readable = kv_recent_add(kv_store_recent(d->store), d->entries, d->changes, offset);
    return readable == d->changes->last || BROKEN(DECIDE_STALE);
}

unsigned kv_store_decide(struct kv_store *s, struct metadata *metadata, struct entry *const *entries, unsigned count,
                         struct command_result *results, struct changes **changes)
{
    struct deciding d = {.store = s, .entries = entries, .value.limit = ENTRY_PAYLOAD_MAX};
    size_t decided_bytes = 0; /* of the list of changes */
    struct change_counts decided_counts = {};
    raft_index decided_revision = 0;
    unsigned decided = 0;

    CHECK(count > 0);
    d.changes = changes_new(entry_pos(entries[0]).index);
    if (begin(&d, metadata) || BROKEN(DECIDE_STALE)) {
        while (decided < count && decide_next(&d, entries[decided], &results[decided])) {
            decided++;
            decided_bytes = d.changes->list.size;
            decided_counts = d.changes->counts;
            decided_revision = d.changes->store_revision;
            metadata->latest_ms = d.metadata.latest_ms;
        }
    }
    bytes_clear(&d.value);

    /* The list loses all that the first undecided entry has added. */
    d.changes->last = d.changes->first + decided - 1;
    d.changes->list.size = decided_bytes;
    d.changes->counts = decided_counts;
    d.changes->store_revision = decided_revision;
    d.changes->unlisted = 0;
    *changes = changes_finish(d.changes);
    return decided;
}

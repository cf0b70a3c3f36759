/* kv_decide.c -- the results of entries without the store's write transaction: keys are read as a
 * client reads them, and changes go only to the recent ones. */
#include <sys/param.h>

#include "base/mutants.h"
#include "store/kv_command.h"
#include "store/kv_recent.h"
#include "store/kv_store.h"

struct deciding {
    struct kv_store *store;
    struct bytes value;
    struct kv_as_of as_of;
};

/* The recent changes have no order of keys, and no index of leases. */
static int find(void *context, struct view key, unsigned flags, struct record *out)
{
    struct deciding *d = context;

    bytes_reset(&d->value);
    if ((flags & KV_FIND_FROM) != 0 || key.size > COMMAND_KEY_MAX)
        return ERR_INVALID;
    return kv_store_get(d->store, key, &d->value, out, &d->as_of);
}

unsigned kv_store_decide(struct kv_store *s, unsigned format, struct entry *const *entries, unsigned count,
                         struct command_result *results, struct changes **changes)
{
    struct deciding d = {.store = s};
    const struct kv_tables tables = {.context = &d, .find = find};
    struct changes *list = changes_new(entry_pos(entries[0]).index);
    /* No record has the empty key: the read is for the revision. */
    bool readable = find(&d, view_of_text(""), 0, &(struct record){.revision = 0}) == ERR_NOT_FOUND;
    raft_index changed = format > KV_STORE_OLDEST ? MAX(d.as_of.store_revision, 1) : 0;
    size_t listed = 0;
    unsigned done = 0;

    bytes_init(&d.value, ENTRY_PAYLOAD_MAX);
    for (count = (readable && kv_store_readable(s) == list->last) || BROKEN(DECIDE_STALE) ? count : 0; done < count;
         done++) {
        struct command c;

        list->last++;
        if (entry_type(entries[done]) != RAFT_COMMAND || command_decode(entry_payload(entries[done]), &c) != 0 ||
            (c.op > COMMAND_DELETE && c.op < COMMAND_SET_TTL) ||
            kv_command_apply(&tables, entries[done], &c, &changed, list, &results[done]) != 0 ||
            (kv_recent_add(kv_store_recent(s), entries, list, listed) != list->last && !BROKEN(DECIDE_STALE)))
            break;
        listed = list->list.size;
    }
    bytes_clear(&d.value);
    list->last = list->first + done - 1;
    list->list.size = listed;
    list->unlisted = 0;
    *changes = changes_finish(list);
    return done;
}

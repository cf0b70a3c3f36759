#include "store/kv/kv_recent.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "store/kv/limits.h"
#include "wire/command.h"

/* The table is a skip list (Pugh, 1990) in the order of record_name_compare. Each level links about
 * a quarter of the items of the level below it, and level 0 links all items. */
struct item {
    bool deleted;
    unsigned levels;
    struct record record;
    struct item *next[]; /* one link for each level; the key and the value follow */
};

struct kv_recent {
    pthread_mutex_t lock;      /* guards what follows */
    raft_index upto;           /* index of the last entry that is listed or committed */
    raft_index store_revision; /* after the last change that was listed */
    uint64_t bytes;
    struct item *first[KV_RECENT_LEVELS];
};

/* A place between two items: on each level, the link that crosses it. */
struct place {
    struct item **links[KV_RECENT_LEVELS];
};

/* ---- the skip list ---- */

/* Returns the first item that is not less than `name`, or NULL. *out is the place before it. */
static struct item *seek(struct kv_recent *r, struct record_name name, struct place *out)
{
    struct item **next = r->first;

    for (unsigned level = KV_RECENT_LEVELS; level-- > 0;) {
        while (next[level] != NULL && record_name_compare(record_name_of(&next[level]->record), name) < 0)
            next = next[level]->next;
        out->links[level] = &next[level];
    }
    return next[0];
}

/* Works like seek, but returns NULL unless the item has this name. */
static struct item *find(struct kv_recent *r, struct record_name name, struct place *out)
{
    struct item *item = seek(r, name, out);

    if (item == NULL || record_name_compare(record_name_of(&item->record), name) != 0)
        return NULL;
    return item;
}

/* The hash seed is a private address, so that clients cannot choose keys that degrade the list. */
static unsigned levels_of(const struct kv_recent *r, struct view key)
{
    uint64_t hash = checksum(key.data, key.size, (uintptr_t)r);
    unsigned levels = 1;

    while (levels < KV_RECENT_LEVELS && hash % 4 == 0) {
        levels++;
        hash /= 4;
    }
    return levels;
}

/* The size is that of an average item, so that the table's capacity does not depend on the seed. */
static size_t size_of(const struct record *record)
{
    return sizeof(struct item) + 2 * sizeof(struct item *) + record->key.size + record->value.size;
}

/* The item must directly follow the place. */
static void remove_item(struct kv_recent *r, const struct place *place, struct item *item)
{
    CHECK(*place->links[0] == item);
    for (unsigned level = 0; level < item->levels; level++)
        *place->links[level] = item->next[level];
    r->bytes -= size_of(&item->record);
    free(item);
}

static void insert_item(struct kv_recent *r, const struct place *place, const struct key_change *change)
{
    const struct record *from = &change->record;
    const unsigned levels = levels_of(r, from->key);
    struct item *item = xmalloc(sizeof *item + levels * sizeof(struct item *) + from->key.size + from->value.size);
    uint8_t *bytes = (uint8_t *)&item->next[levels];

    item->deleted = change->kind != KEY_SET;
    item->levels = levels;
    item->record = *from;
    item->record.key.data = memcpy(bytes, from->key.data, from->key.size);
    item->record.value.data = memcpy(bytes + from->key.size, from->value.data, from->value.size);
    for (unsigned level = 0; level < levels; level++) {
        item->next[level] = *place->links[level];
        *place->links[level] = item;
    }
    r->bytes += size_of(from);
}

/* ---- adding and dropping changes ---- */

static void put(struct kv_recent *r, const struct key_change *change)
{
    struct place place;
    struct item *replaced = find(r, record_name_of(&change->record), &place);

    if (replaced != NULL)
        remove_item(r, &place, replaced);
    insert_item(r, &place, change);
    if (!change->keeps_revision)
        r->store_revision = change->record.revision;
}

static bool changes_fit(const struct kv_recent *r, const struct entry *e, const struct changes *changes, size_t offset)
{
    uint64_t bytes = r->bytes, count = 0;
    struct key_change change;

    while (changes_next(changes, &offset, &change) && change.record.revision == entry_pos(e).index) {
        bytes += size_of(&change.record);
        count++;
        if (bytes > KV_RECENT_BYTES_MAX || count > KV_RECENT_ENTRY_KEYS_MAX)
            return false;
    }
    return true;
}

/* Whether all changes of the entry can be listed. They begin at `offset`. */
static bool fits(const struct kv_recent *r, const struct entry *e, const struct changes *changes, size_t offset)
{
    switch (command_op_of(e)) {
    case COMMAND_SET_MANY:
        return false;
    case COMMAND_TXN:
    case COMMAND_EXPIRE:
    case COMMAND_UNDO:
        return changes_fit(r, e, changes, offset);
    /* These add at most one key to the change list. */
    case COMMAND_SET:
    case COMMAND_SET_TTL:
    case COMMAND_INCREMENT:
    case COMMAND_DELETE:
    case COMMAND_RENEW:
    case COMMAND_RENEW_LEASE:
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_RESTORE_END:
    case COMMAND_RESTORE_ABANDON:
    case COMMAND_FORMAT:
    case COMMAND_AUTO_COMPACT:
    case COMMAND_COMPACT:
    case COMMAND_ERASE:
    case COMMAND_ELAPSED:
    case COMMAND_BUMP:
    case COMMAND_AUTH:
        break;
    }
    return r->bytes + e->size <= KV_RECENT_BYTES_MAX;
}

/* Whether the changes go on where the list ends, and reach at least as far. */
static bool continues(const struct kv_recent *r, const struct changes *changes)
{
    if (changes->first > r->upto + 1)
        return false; /* an earlier entry did not fit, and is not committed yet */
    if (changes->unlisted > r->upto)
        return false; /* not all changes are known */
    return changes->last >= r->upto;
}

/* Lists each entry after r->upto whole, until one does not fit. Returns the last that is listed. */
static raft_index put_entries(struct kv_recent *r, struct entry *const *entries, const struct changes *changes,
                              size_t offset)
{
    raft_index fitting = 0; /* the last entry that is known to fit */
    struct key_change change;

    for (size_t next = offset; changes_next(changes, &next, &change); offset = next) {
        const raft_index index = change.record.revision;
        const struct entry *e = NULL;

        CHECK(index >= changes->first);
        CHECK(index <= changes->last);
        if (index <= r->upto)
            continue; /* the decider has listed it, or it is applied again after a rollback */
        e = entries[index - changes->first];
        if (index != fitting && !fits(r, e, changes, offset))
            return index - 1;
        fitting = index;
        changes_find_value(&change, e);
        put(r, &change);
    }
    return changes->last;
}

raft_index kv_recent_add(struct kv_recent *r, struct entry *const *entries, const struct changes *changes,
                         size_t offset)
{
    raft_index upto = 0;

    pthread_mutex_lock(&r->lock);
    if (continues(r, changes))
        r->upto = put_entries(r, entries, changes, offset);
    /* COMMAND_FORMAT raises the revision without a change of a key. */
    if (r->upto == changes->last && changes->store_revision > r->store_revision)
        r->store_revision = changes->store_revision;
    upto = r->upto;
    pthread_mutex_unlock(&r->lock);
    return upto;
}

static void drop_up_to(struct kv_recent *r, raft_index index)
{
    struct place place;

    for (unsigned level = 0; level < KV_RECENT_LEVELS; level++)
        place.links[level] = &r->first[level];
    while (*place.links[0] != NULL) {
        struct item *item = *place.links[0];

        if (item->record.revision <= index) {
            remove_item(r, &place, item);
            continue;
        }
        for (unsigned level = 0; level < item->levels; level++)
            place.links[level] = &item->next[level];
    }
}

void kv_recent_restart(struct kv_recent *r, raft_index index)
{
    pthread_mutex_lock(&r->lock);
    drop_up_to(r, UINT64_MAX);
    r->upto = index;
    r->store_revision = 0;
    pthread_mutex_unlock(&r->lock);
}

void kv_recent_committed(struct kv_recent *r, raft_index index)
{
    pthread_mutex_lock(&r->lock);
    drop_up_to(r, index);
    if (index > r->upto) /* the decider may have listed later entries */
        r->upto = index;
    pthread_mutex_unlock(&r->lock);
}

/* ---- reading ---- */

static struct kv_as_of as_of_table(const struct kv_recent *r)
{
    return (struct kv_as_of){.applied = r->upto, .store_revision = r->store_revision};
}

static struct record record_of(const struct item *item)
{
    struct record record = item->record;

    if (item->deleted)
        record.revision = 0;
    return record;
}

struct kv_as_of kv_recent_as_of(struct kv_recent *r)
{
    struct kv_as_of as_of;

    pthread_mutex_lock(&r->lock);
    as_of = as_of_table(r);
    pthread_mutex_unlock(&r->lock);
    return as_of;
}

raft_index kv_recent_upto(struct kv_recent *r)
{
    return kv_recent_as_of(r).applied;
}

bool kv_recent_find(struct kv_recent *r, struct record_name name, struct bytes *value, struct record *out,
                    struct kv_as_of *as_of)
{
    const struct item *item = NULL;
    struct place place;

    pthread_mutex_lock(&r->lock);
    item = find(r, name, &place);
    if (item != NULL) {
        *out = record_of(item);
        bytes_append(value, out->value.data, out->value.size);
        out->key = name.key;
        out->value = bytes_view(value);
    }
    *as_of = as_of_table(r);
    pthread_mutex_unlock(&r->lock);
    return item != NULL;
}

static void copy_lease(struct kv_recent *r, uint64_t id, struct kv_recent_copy *out)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    struct place place;
    const struct item *lease = find(r, (struct record_name){record_lease_key(id, buffer), true}, &place);

    if (lease != NULL && !lease->deleted)
        record_append(&out->records, &lease->record);
}

static bool is_in_span(const struct item *item, struct key_span keys)
{
    if (item == NULL || item->record.is_lease)
        return false;
    return key_span_has(keys, item->record.key);
}

/* Copies the items from `item` on that are in the span. Returns the item that follows them. */
static const struct item *copy_span(struct kv_recent *r, const struct item *item, struct key_span keys,
                                    struct kv_recent_copy *out)
{
    while (is_in_span(item, keys) && !out->records.overflow) {
        const struct record record = record_of(item);

        record_append(&out->records, &record);
        if (record.lease != 0)
            copy_lease(r, record.lease, out);
        out->keys++;
        out->last_change = MAX(out->last_change, item->record.revision);
        item = item->next[0];
    }
    return item;
}

void kv_recent_copy(struct kv_recent *r, const struct key_span *spans, size_t count, struct kv_recent_copy *out)
{
    const struct item *item = NULL;
    struct place place;

    pthread_mutex_lock(&r->lock);
    item = r->first[0];
    for (size_t i = 0; i < count && item != NULL; i++) {
        const struct record_name start = {.key = spans[i].key};

        /* The position never moves back, so overlapping spans copy no item twice. */
        if (record_name_compare(record_name_of(&item->record), start) < 0)
            item = seek(r, start, &place);
        item = copy_span(r, item, spans[i], out);
    }
    out->as_of = as_of_table(r);
    pthread_mutex_unlock(&r->lock);
}

/* ---- beginning and end ---- */

struct kv_recent *kv_recent_new(raft_index committed)
{
    struct kv_recent *r = xcalloc(1, sizeof *r);

    CHECK(pthread_mutex_init(&r->lock, NULL) == 0);
    r->upto = committed;
    return r;
}

void kv_recent_free(struct kv_recent *r)
{
    if (r == NULL)
        return;
    drop_up_to(r, UINT64_MAX);
    pthread_mutex_destroy(&r->lock);
    free(r);
}

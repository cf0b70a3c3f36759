#include "store/kv/kv_recent.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "store/kv/kv_store.h"
#include "store/kv/limits.h"
#include "wire/command.h"

struct item {
    struct item *next; /* in the same bucket */
    bool deleted;
    struct record record;
    uint8_t bytes[]; /* key and value */
};

struct kv_recent {
    pthread_mutex_t lock;      /* guards what follows */
    raft_index upto;           /* index of the last entry that is listed or committed */
    raft_index store_revision; /* after the last change that was listed */
    uint64_t bytes;
    struct item *buckets[KV_RECENT_BUCKETS];
};

/* The link to the key's item, or to where it belongs. The hash seed is a private address, so that
 * clients cannot choose keys that share a bucket. */
static struct item **place_of(struct kv_recent *r, struct record_name name)
{
    struct item **at = &r->buckets[checksum(name.key.data, name.key.size, (uintptr_t)r) % KV_RECENT_BUCKETS];

    while (*at != NULL && record_name_compare(record_name_of(&(*at)->record), name) != 0)
        at = &(*at)->next;
    return at;
}

static size_t size_of(const struct record *record)
{
    return sizeof(struct item) + record->key.size + record->value.size;
}

static void put(struct kv_recent *r, const struct key_change *change)
{
    const struct record *from = &change->record;
    struct item **at = place_of(r, record_name_of(from));
    struct item *item = *at, *next = NULL;
    size_t had = 0;

    if (item != NULL) {
        next = item->next;
        had = size_of(&item->record);
    }
    if (item == NULL || had != size_of(from))
        item = xrealloc(item, size_of(from));
    item->next = next;
    item->deleted = change->kind != KEY_SET;
    item->record = *from;
    item->record.key.data = memcpy(item->bytes, from->key.data, from->key.size);
    item->record.value.data = memcpy(item->bytes + from->key.size, from->value.data, from->value.size);
    *at = item;
    if (!change->keeps_revision)
        r->store_revision = from->revision;
    r->bytes += size_of(from) - had;
}

/* Whether all changes of the entry can be listed. They begin at `offset`. */
static bool fits(const struct kv_recent *r, const struct entry *e, const struct changes *changes, size_t offset)
{
    enum command_op op = command_op_of(e);
    uint64_t bytes = r->bytes, count = 0;
    struct key_change change;

    if (op == COMMAND_SET_MANY)
        return false;
    if (op != COMMAND_TXN && op != COMMAND_EXPIRE && op != COMMAND_UNDO)
        return bytes + e->size <= KV_RECENT_BYTES_MAX; /* it changes one key */
    while (changes_next(changes, &offset, &change) && change.record.revision == entry_pos(e).index) {
        bytes += size_of(&change.record);
        count++;
        if (bytes > KV_RECENT_BYTES_MAX || count > KV_RECENT_ENTRY_KEYS_MAX)
            return false;
    }
    return true;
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
    for (unsigned i = 0; i < KV_RECENT_BUCKETS && r->bytes > 0; i++) {
        for (struct item **at = &r->buckets[i]; *at != NULL;) {
            struct item *item = *at;

            if (item->record.revision > index) {
                at = &item->next;
                continue;
            }
            *at = item->next;
            r->bytes -= size_of(&item->record);
            free(item);
        }
    }
}

void kv_recent_restart(struct kv_recent *r, raft_index index)
{
    pthread_mutex_lock(&r->lock);
    drop_up_to(r, UINT64_MAX);
    r->upto = index;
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

struct kv_as_of kv_recent_as_of(struct kv_recent *r)
{
    struct kv_as_of as_of;

    pthread_mutex_lock(&r->lock);
    as_of = (struct kv_as_of){.applied = r->upto, .store_revision = r->store_revision};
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

    pthread_mutex_lock(&r->lock);
    item = *place_of(r, name);
    if (item != NULL) {
        *out = item->record;
        if (item->deleted)
            out->revision = 0;
        bytes_append(value, out->value.data, out->value.size);
        out->key = name.key;
        out->value = bytes_view(value);
    }
    *as_of = (struct kv_as_of){.applied = r->upto, .store_revision = r->store_revision};
    pthread_mutex_unlock(&r->lock);
    return item != NULL;
}

static bool has_key_of(const struct item *bucket, struct key_span keys)
{
    for (const struct item *item = bucket; item != NULL; item = item->next) {
        if (!item->record.is_lease && key_span_has(keys, item->record.key))
            return true;
    }
    return false;
}

bool kv_recent_touches(struct kv_recent *r, struct key_span keys, struct kv_as_of *as_of)
{
    bool touches = false;

    pthread_mutex_lock(&r->lock);
    for (unsigned i = 0; i < KV_RECENT_BUCKETS && !touches; i++)
        touches = has_key_of(r->buckets[i], keys);
    *as_of = (struct kv_as_of){.applied = r->upto, .store_revision = r->store_revision};
    pthread_mutex_unlock(&r->lock);
    return touches;
}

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

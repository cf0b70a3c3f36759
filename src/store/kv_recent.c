#include "store/kv_recent.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "store/kv_store.h"

#define BYTES_MAX      (6u << 20) /* as much as the pages of the open transaction may take */
#define ENTRY_KEYS_MAX 1024u      /* more would keep readers from the lock */
#define BUCKETS        4096u

struct item {
    struct item *next; /* in the same bucket */
    bool deleted;
    struct record record;
    uint8_t bytes[]; /* key and value */
};

struct kv_recent {
    pthread_mutex_t lock; /* guards what follows */
    raft_index upto;      /* index of the last entry that is listed or committed */
    raft_index changed;   /* the last change that was listed */
    uint64_t bytes;
    struct item *buckets[BUCKETS];
};

/* The link to the key's item, or to where it belongs. The hash seed is a private address, so that
 * clients cannot choose keys that share a bucket. */
static struct item **place_of(struct kv_recent *r, struct view key)
{
    struct item **at = &r->buckets[checksum(key.data, key.size, (uintptr_t)r) % BUCKETS];

    while (*at != NULL && !view_equal((*at)->record.key, key))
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
    struct item **at = place_of(r, from->key), *item = *at, *next = item != NULL ? item->next : NULL;
    size_t had = item != NULL ? size_of(&item->record) : 0;

    if (item == NULL || had != size_of(from))
        item = xrealloc(item, size_of(from));
    item->next = next;
    item->deleted = change->kind != KEY_SET;
    item->record = *from;
    item->record.key.data = memcpy(item->bytes, from->key.data, from->key.size);
    item->record.value.data = memcpy(item->bytes + from->key.size, from->value.data, from->value.size);
    *at = item;
    r->changed = record_raises_revision(from->key) ? from->revision : r->changed;
    r->bytes += size_of(from) - had;
}

/* Whether all changes of the entry can be listed. They begin at `offset`. */
static bool fits(const struct kv_recent *r, const struct entry *e, const struct changes *changes, size_t offset)
{
    uint8_t op = entry_payload(e).data[0];
    uint64_t bytes = r->bytes, count = 0;
    struct key_change change;

    if (op < COMMAND_TXN)
        return op != COMMAND_SET_MANY && bytes + e->size <= BYTES_MAX;
    while (changes_next(changes, &offset, &change) && change.record.revision == entry_pos(e).index)
        if ((bytes += size_of(&change.record)) > BYTES_MAX || ++count > ENTRY_KEYS_MAX)
            return false;
    return true;
}

raft_index kv_recent_add(struct kv_recent *r, struct entry *const *entries, const struct changes *changes,
                         size_t offset)
{
    raft_index upto = changes->last, fitted = 0;
    struct key_change change;

    pthread_mutex_lock(&r->lock);
    if (r->upto + 1 < changes->first || r->upto < changes->unlisted || r->upto > upto)
        upto = r->upto;
    for (size_t next = offset; changes_next(changes, &next, &change) && change.record.revision <= upto; offset = next) {
        const struct entry *e = entries[change.record.revision - changes->first];

        if (change.record.revision <= r->upto)
            continue;
        if (change.record.revision != fitted && !fits(r, e, changes, offset)) {
            upto = change.record.revision - 1;
            break;
        }
        fitted = change.record.revision;
        changes_find_value(&change, e);
        put(r, &change);
    }
    r->upto = upto;
    if (upto == changes->last && changes->store_revision > r->changed) /* as by COMMAND_FORMAT */
        r->changed = changes->store_revision;
    pthread_mutex_unlock(&r->lock);
    return upto;
}

static void drop_up_to(struct kv_recent *r, raft_index index)
{
    for (unsigned i = 0; i < BUCKETS && r->bytes > 0; i++) {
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
    r->upto = index > r->upto ? index : r->upto;
    pthread_mutex_unlock(&r->lock);
}

raft_index kv_recent_upto(struct kv_recent *r)
{
    raft_index upto = 0;

    pthread_mutex_lock(&r->lock);
    upto = r->upto;
    pthread_mutex_unlock(&r->lock);
    return upto;
}

bool kv_recent_find(struct kv_recent *r, struct view key, struct bytes *value, struct record *out,
                    struct kv_as_of *upto)
{
    const struct item *item = NULL;

    pthread_mutex_lock(&r->lock);
    item = *place_of(r, key);
    if (item != NULL) {
        *out = item->record;
        out->revision = item->deleted ? 0 : out->revision;
        bytes_append(value, out->value.data, out->value.size);
        out->key = key;
        out->value = bytes_view(value);
    }
    *upto = (struct kv_as_of){r->upto, r->changed};
    pthread_mutex_unlock(&r->lock);
    return item != NULL;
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

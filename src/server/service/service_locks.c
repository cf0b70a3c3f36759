/* The locks, from the store's index of leases. The store knows no locks, so they are told by the
 * names of their keys. Only the keys of listed locks are read. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/err.h"
#include "base/text.h"
#include "server/service/limits.h"
#include "server/service/service_leases.h"
#include "server/service/service_private.h"
#include "store/kv/kv_store.h"
#include "wire/compression.h"
#include "wire/lock_key.h"

struct found_lock {
    struct service_lock shown;
    uint64_t name_hash; /* tells long names apart that begin alike */
    uint64_t created;   /* of the key that holds it; 0: none is known yet */
    struct bytes key;   /* that one */
};

struct search {
    struct kv_read_txn *txn;
    uint64_t key_count; /* that hold a lock or wait for one */
    unsigned count;
    struct found_lock locks[SERVICE_LISTED_MAX]; /* by name */
};

/* ---- the list ---- */

static bool has_name(const struct found_lock *lock, struct view name)
{
    return view_equal(listed_bytes_view(&lock->shown.name), listed_bytes_part(name)) &&
           lock->name_hash == checksum(name.data, name.size, 0);
}

/* The place after all locks whose names are not greater. */
static unsigned place_after(const struct search *s, struct view name)
{
    unsigned begin = 0, end = s->count;

    while (begin < end) {
        const unsigned middle = (begin + end) / 2;

        if (view_compare(listed_bytes_view(&s->locks[middle].shown.name), name) <= 0)
            begin = middle + 1;
        else
            end = middle;
    }
    return begin;
}

static struct found_lock *find(struct search *s, struct view name)
{
    const unsigned place = place_after(s, listed_bytes_part(name));

    for (unsigned i = place;
         i > 0 && view_equal(listed_bytes_view(&s->locks[i - 1].shown.name), listed_bytes_part(name)); i--)
        if (has_name(&s->locks[i - 1], name))
            return &s->locks[i - 1];
    return NULL;
}

/* NULL: the list is full of earlier names. */
static struct found_lock *find_or_add(struct search *s, struct view name)
{
    struct found_lock *listed = find(s, name);

    if (listed != NULL)
        return listed;

    const unsigned place = place_after(s, listed_bytes_part(name));
    if (place == SERVICE_LISTED_MAX)
        return NULL;
    if (s->count == SERVICE_LISTED_MAX)
        bytes_clear(&s->locks[--s->count].key);
    memmove(&s->locks[place + 1], &s->locks[place], (s->count - place) * sizeof s->locks[0]);
    s->count++;
    s->locks[place] = (struct found_lock){.name_hash = checksum(name.data, name.size, 0), .key.limit = RECORD_KEY_MAX};
    listed_bytes_set(&s->locks[place].shown.name, name);
    return &s->locks[place];
}

/* Of the keys of one name, that which was created first holds the lock. */
static enum err note_key(struct search *s, struct view name, struct view key)
{
    struct found_lock *lock = find_or_add(s, name);
    struct record record;
    enum err err = 0;

    s->key_count++;
    if (lock == NULL)
        return 0;
    err = kv_read_txn_get(s->txn, key, &record);
    if (err != 0)
        return ERR_CORRUPT;
    if (lock->created != 0)
        lock->shown.waiting++;

    const uint64_t created = record.created != 0 ? record.created : record.revision;
    if (lock->created == 0 || created < lock->created) {
        lock->created = created;
        bytes_reset(&lock->key);
        bytes_append(&lock->key, key.data, key.size);
    }
    return 0;
}

/* ---- the two kinds of locks ---- */

/* A ticket sorts after its lock's key. If nobody holds the lock, the ticket is listed under its own
 * name, because it is then what the other waiters are waiting for. */
static enum err note_lock_or_ticket(struct search *s, struct view key)
{
    struct found_lock *awaited = NULL;
    struct view name;

    if (lock_key_parse_ticket(key, &name))
        awaited = find(s, name);
    if (awaited == NULL)
        return note_key(s, key, key);
    s->key_count++;
    awaited->shown.waiting++;
    return 0;
}

static enum err find_locks_of_raftctl(struct search *s)
{
    const struct view prefix = view_of_text(LOCK_KEY_PREFIX);
    struct leased_key found;
    enum err err = kv_read_txn_seek_leased(s->txn, (struct leased_key){.key = prefix}, &found);

    while (err == 0 && found.lease == 0 && view_starts_with(found.key, prefix)) {
        err = note_lock_or_ticket(s, found.key);
        if (err == 0)
            err = kv_read_txn_next_leased(s->txn, &found);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* Whether the key is NAME/LEASE, with the id as a signed hexadecimal number. */
static bool is_candidate(struct leased_key k, struct view *name)
{
    const bool is_negative = (int64_t)k.lease < 0;
    size_t end = k.key.size;

    for (uint64_t digits = is_negative ? -k.lease : k.lease; digits != 0; digits /= 16, end--)
        if (end == 0 || text_hex_value(k.key.data[end - 1]) != (int)(digits % 16))
            return false;

    const struct view separator = view_of_text(is_negative ? "/-" : "/");
    if (end < separator.size || !view_equal(view_of(k.key.data + end - separator.size, separator.size), separator))
        return false;
    *name = view_of(k.key.data, end - separator.size);
    return true;
}

static enum err find_locks_of_etcd(struct search *s)
{
    struct leased_key found;
    struct view name;
    enum err err = kv_read_txn_seek_leased(s->txn, (struct leased_key){.lease = KV_FIRST_LEASE}, &found);

    while (err == 0) {
        if (is_candidate(found, &name))
            err = note_key(s, name, found.key);
        if (err == 0)
            err = kv_read_txn_next_leased(s->txn, &found);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* ---- holders and times ---- */

static bool add_holder_and_time(struct node *n, struct kv_read_txn *t, struct found_lock *lock)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};
    struct record timed; /* the key, or its lease */

    if (kv_read_txn_get(t, bytes_view(&lock->key), &timed) != 0)
        return false;
    compression_expand(&timed, &value);
    listed_bytes_set(&lock->shown.holder, timed.value);
    lock->shown.lease = timed.lease;
    if (timed.lease != 0) {
        if (kv_read_txn_get_lease(t, record_lease_key(timed.lease, buffer), &timed) != 0)
            return false;
        if (lock->shown.holder.size == 0)
            listed_bytes_set(&lock->shown.holder, timed.value);
    }
    lock->shown.ttl_ms = timed.ttl_ms;
    return service_time_left(n, &timed, &lock->shown.left_ms) == SERVICE_OK;
}

static bool fill_list(struct node *n, struct search *s, struct service_locks *out)
{
    if (find_locks_of_raftctl(s) != 0 || find_locks_of_etcd(s) != 0)
        return false;
    out->total = s->key_count;
    out->count = s->count;
    for (unsigned i = 0; i < s->count; i++) {
        if (!add_holder_and_time(n, s->txn, &s->locks[i]))
            return false;
        out->list[i] = s->locks[i].shown;
        out->total -= out->list[i].waiting;
    }
    return true;
}

bool service_list_locks(struct node *n, struct service_locks *out)
{
    struct search *s = xcalloc(1, sizeof *s);
    struct service_result result = {.code = SERVICE_OK};
    bool is_listed = false;

    s->txn = service_open_store(n, &result);
    if (s->txn != NULL)
        is_listed = fill_list(n, s, out);
    kv_read_txn_close(s->txn);
    for (unsigned i = 0; i < s->count; i++)
        bytes_clear(&s->locks[i].key);
    free(s);
    return is_listed;
}

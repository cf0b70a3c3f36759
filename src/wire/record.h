/* record.h -- a key with its value and attributes, and the bytes of the attributes, which are the
 * same in the store and in dumps.
 *
 * A lease over many keys is a record, too, but apart from the keys: it has `is_lease`, its `key` is
 * its id, and its value names the user who made it. In dumps the leases follow all keys. */
#ifndef WIRE_RECORD_H
#define WIRE_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define RECORD_LEASE_KEY_SIZE 8u
#define RECORD_VERSION_MAX    (UINT64_C(1) << 62)

struct record {
    struct view key, value;
    uint64_t revision; /* the index of the entry that changed it last; 0: there is no such key */
    uint64_t created;  /* the revision at which it was created; 0 counts as `revision` */
    uint64_t version;  /* 1 at its creation, and one more with each set; 0 counts as 1 */
    uint64_t lease;    /* it is deleted with the lease of this id; 0: none */
    uint64_t ttl_ms;   /* its own time to live; 0: none */
    /* With a time to live: metadata.elapsed_ms at its set or its last logged renewal. Until the
     * store has committed that entry, a list of changes or the read of one key may show less. */
    uint64_t started_ms;
    bool is_lease; /* it is a lease, not a key of clients */
    bool staged;   /* in a dump: of an unfinished restore, not of the store */
};

static inline bool record_exists(const struct record *r)
{
    return r->revision != 0;
}

/* Whether it has a time to live or a lease. */
static inline bool record_expires(const struct record *r)
{
    return r->ttl_ms != 0 || r->lease != 0;
}

/* It tells one record from all others, where keys and leases stand together. */
struct record_name {
    struct view key;
    bool is_lease;
};

static inline struct record_name record_name_of(const struct record *r)
{
    return (struct record_name){r->key, r->is_lease};
}

static inline void record_set_name(struct record *r, struct record_name name)
{
    r->key = name.key;
    r->is_lease = name.is_lease;
}

/* As view_compare; all keys are less than all leases. */
int record_name_compare(struct record_name a, struct record_name b);
bool record_name_is_valid(struct record_name name);
/* The `key` of the lease with this id, and the reverse. */
struct view record_lease_key(uint64_t id, uint8_t buffer[RECORD_LEASE_KEY_SIZE]);
uint64_t record_lease_id(struct view key);

/* Whether its revision is that of its creation, and its version 1. A restore changes the revision,
 * but not the other two. */
bool record_is_as_created(const struct record *r);

/* Its lease as etcd's API and comparisons show it: a key's own time to live counts as a lease whose
 * id is the key's revision. 0: it has neither. */
uint64_t record_shown_lease(const struct record *r);

/* Whether it has at most one of lease and time to live, the latter within its limit. The record of
 * a lease has no lease, and only a time to live has a start. */
bool record_expiry_is_valid(const struct record *r);

/* This bit of an encoded revision says that the attributes follow: u64 created, version, lease and
 * ttl_ms. Without it they are the revision, 1, 0 and 0, as for all records of store format 3. */
#define RECORD_EXTENDED (UINT64_C(1) << 63)
/* This one beside it says that u64 started_ms follows them, which is never 0 then. Only store
 * format 5 has it. */
#define RECORD_STARTED        (UINT64_C(1) << 62)
#define RECORD_EXTENSION_SIZE 40u /* at most */

/* Returns the encoded revision; `extension` gets what follows it. */
uint64_t record_encode(const struct record *r, uint8_t extension[RECORD_EXTENSION_SIZE]);
size_t record_extension_size(uint64_t encoded_revision);
void record_decode(uint64_t encoded_revision, const uint8_t *extension, struct record *r);

/* The record with its key and value, in one allocation for the caller to free. */
struct record *record_copy(const struct record *r);

/* A list of records that stays in this process, with copies of keys and values. record_take gives
 * views into *rest, which moves on; false: it is empty. */
void record_append(struct bytes *list, const struct record *r);
bool record_take(struct view *rest, struct record *out);

#endif

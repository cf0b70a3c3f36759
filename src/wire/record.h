/* record.h -- a key with its value and attributes, and the encoding of the attributes, which is the
 * same in the store and in dumps.
 *
 * A lease is also a record, but in a namespace separate from the keys. It has `is_lease` set, its
 * `key` is the lease id, and its value is the name of the user who granted it. In dumps the leases
 * follow all keys. */
#ifndef WIRE_RECORD_H
#define WIRE_RECORD_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define RECORD_LEASE_KEY_SIZE 8u
#define RECORD_VERSION_MAX    (UINT64_C(1) << 62)

struct record {
    struct view key, value;
    uint64_t revision; /* the index of the entry that last changed it; 0: the key does not exist */
    uint64_t created;  /* the revision that created the key; 0 is treated as `revision` */
    uint64_t version;  /* 1 at creation, and incremented by each write; 0 is treated as 1 */
    uint64_t lease;    /* the id of the lease that the key is attached to; 0: none */
    uint64_t ttl_ms;   /* the record's own TTL; 0: none */
    /* The time at which the record's TTL last started, if the record has a TTL. The time is a value
     * of the cluster's elapsed-time counter (metadata.elapsed_ms). A TTL starts with each write,
     * and with each renewal that goes through the log. A change list or a single-key read may show
     * a lower value until the entry of that write or renewal is published. */
    uint64_t started_ms;
    /* The value's number in this member's table of large values (store/kv/kv_values.h), or 0. */
    uint64_t value_id;
    /* If this is not 0, `value` is compressed (compression.h), and expands to so many bytes. The
     * service layer returns only plain values. */
    uint32_t plain_size;
    bool is_lease; /* the record is a lease, not a client's key */
    bool staged;   /* in a dump: the record belongs to an unfinished restore */
};

static inline bool record_exists(const struct record *r)
{
    return r->revision != 0;
}

static inline bool record_is_compressed(const struct record *r)
{
    return r->plain_size != 0;
}

/* Returns the size of the value that clients see. */
static inline size_t record_plain_size(const struct record *r)
{
    return record_is_compressed(r) ? r->plain_size : r->value.size;
}

static inline void record_omit_value(struct record *r)
{
    r->value = view_of("", 0);
    r->plain_size = 0;
}

/* Returns whether the record has a TTL or a lease. */
static inline bool record_expires(const struct record *r)
{
    return r->ttl_ms != 0 || r->lease != 0;
}

/* Identifies a record in contexts that hold both keys and leases. */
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

/* Compares like view_compare, but sorts all keys before all leases. */
int record_name_compare(struct record_name a, struct record_name b);
bool record_name_is_valid(struct record_name name);
/* These functions convert between a lease's id and the `key` of its record. */
struct view record_lease_key(uint64_t id, uint8_t buffer[RECORD_LEASE_KEY_SIZE]);
uint64_t record_lease_id(struct view key);

/* Returns whether the record is unchanged since its creation: its revision equals `created`, and
 * its version is 1. The version alone does not show this, because a restore changes the revision,
 * but neither `created` nor the version. */
bool record_is_as_created(const struct record *r);

/* Returns the lease id that etcd clients, and the comparisons in transactions, see for a key. A
 * key's own TTL appears as a lease whose id is the key's revision. Returns 0 if the key has neither
 * a lease nor a TTL. */
uint64_t record_visible_lease(const struct record *r);

/* Returns whether the expiry fields are consistent: the record does not have both a lease and a
 * TTL, the TTL is within its limit, a lease is not attached to a lease, and started_ms is set only
 * together with a TTL. */
bool record_expiry_is_valid(const struct record *r);

/* A flag in an encoded revision. It means that the revision is followed by an "extension", which
 * holds the attributes created, version, lease and ttl_ms (u64 each). Without the flag, `created`
 * equals the revision, `version` is 1, and there is no lease or TTL. No record of store format 3
 * has the flag. */
#define RECORD_EXTENDED (UINT64_C(1) << 63)
/* A flag that accompanies RECORD_EXTENDED: the extension ends with started_ms (u64), which is not
 * 0. It exists from store format 5 on. */
#define RECORD_STARTED        (UINT64_C(1) << 62)
#define RECORD_EXTENSION_SIZE 40u /* the maximum size of an extension */

/* Returns the record's revision with its flags, and writes the extension, if any, to
 * `extension`. */
uint64_t record_encode(const struct record *r, uint8_t extension[RECORD_EXTENSION_SIZE]);
size_t record_extension_size(uint64_t encoded_revision);
void record_decode(uint64_t encoded_revision, const uint8_t *extension, struct record *r);

/* Copies a record with its key and value into one allocation, which the caller frees. */
struct record *record_copy(const struct record *r);

/* These functions handle a list of records that never leaves this process. record_append copies the
 * key and value. record_take returns views into *rest and advances it, or returns false if the list
 * is empty. */
void record_append(struct bytes *list, const struct record *r);
/* Appends all but the bytes of the value, and returns the space for those, or NULL on overflow. */
uint8_t *record_append_head(struct bytes *list, const struct record *r);
bool record_take(struct view *rest, struct record *out);

#endif

/* record.h -- a key with its value and attributes, and the bytes of the attributes, which are the
 * same in the store and in dumps.
 *
 * A lease over many keys is a record, too, under a key that is longer than any of a client and
 * sorts after them all. Its value names the user who made it. So hashes, dumps, backups and
 * countdowns treat it as any key with a time to live. */
#ifndef WIRE_RECORD_H
#define WIRE_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define COMMAND_KEY_MAX   480                     /* of clients; LMDB allows 511 */
#define RECORD_KEY_MAX    (COMMAND_KEY_MAX + 8)   /* the size of a lease's key */
#define RECORD_TTL_MIN_MS 1000                    /* that a client may ask for */
#define RECORD_TTL_MAX_MS UINT64_C(9000000000000) /* as in etcd */

struct record {
    struct view key, value;
    uint64_t revision; /* the index of the entry that changed it last; 0: there is no such key */
    uint64_t created;  /* the revision at which it was created */
    uint64_t version;  /* 1 at its creation, and one more with each set; 0 counts as 1 */
    uint64_t lease;    /* it is deleted with the lease of this id; 0: none */
    uint64_t ttl_ms;   /* its own time to live; 0: none */
    bool staged;       /* in a dump: of an unfinished restore, not of the store */
};

static inline bool record_exists(const struct record *r)
{
    return r->revision != 0;
}

/* Its lease as etcd's API and comparisons show it: a key's own time to live counts as a lease whose
 * id is the key's revision. 0: it has neither. */
uint64_t record_shown_lease(const struct record *r);

/* Whether it has at most one of lease and time to live, the latter within its limit. The record of
 * a lease has no lease. */
bool record_expiry_is_valid(const struct record *r);

/* This bit of an encoded revision says that the attributes follow: u64 created, version, lease and
 * ttl_ms. Without it they are the revision, 1, 0 and 0, as for all records of store format 3. */
#define RECORD_EXTENDED       (UINT64_C(1) << 63)
#define RECORD_EXTENSION_SIZE 32u

/* Returns the encoded revision; `extension` gets what follows it. */
uint64_t record_encode(const struct record *r, uint8_t extension[RECORD_EXTENSION_SIZE]);
size_t record_extension_size(uint64_t encoded_revision);
void record_decode(uint64_t encoded_revision, const uint8_t *extension, struct record *r);

/* Leases are not changes of keys, so they leave the store's revision as it is, except for the one
 * with this id: a member grants it to get a new revision. */
#define RECORD_RAISING_LEASE_ID UINT64_MAX

struct view record_lease_key(uint64_t id, uint8_t buffer[RECORD_KEY_MAX]);
uint64_t record_lease_id(struct view key);    /* 0: it is no key of a lease */
bool record_key_is_valid(struct view key);    /* of a client or of a lease */
bool record_raises_revision(struct view key); /* whether its change moves the store's revision */

/* A list of records that stays in this process, with copies of keys and values. record_take gives
 * views into *rest, which moves on; false: it is empty. */
void record_append(struct bytes *list, const struct record *r);
bool record_take(struct view *rest, struct record *out);

#endif

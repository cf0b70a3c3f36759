/* old_lease.h -- the key under which a lease stands among the keys of clients, in all formats of
 * release 0.2.0: entries without an envelope, dump 3, lines of format 1, and store 4.
 *
 * It is 480 bytes 0xff and the lease's id, so it sorts after all keys that these formats have.
 * Only encoders and decoders use it; in memory a lease is known by `is_lease` (record.h). */
#ifndef WIRE_OLD_OLD_LEASE_H
#define WIRE_OLD_OLD_LEASE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/record.h"

#define OLD_KEY_MAX        480u /* of clients, in those formats */
#define OLD_LEASE_KEY_SIZE (OLD_KEY_MAX + RECORD_LEASE_KEY_SIZE)

/* In store format 4 the changes of the lease with this id raise the store's revision. Members of
 * release 0.2.0 granted it for that purpose. In format 5 it is a lease like any other. */
#define OLD_LEASE_RAISING_ID UINT64_MAX

bool old_lease_is_key(struct view bytes);
/* The bytes that those formats have for a name: a client's key as it is, or a view of `buffer`. */
struct view old_lease_encode(struct record_name name, uint8_t buffer[OLD_LEASE_KEY_SIZE]);
/* The name that they mean, as a view of them. */
struct record_name old_lease_decode(struct view bytes);
/* The same for a record whose `key` has such bytes. */
void old_lease_decode_key(struct record *r);

#endif

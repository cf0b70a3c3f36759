/* old_lease.h -- the special key under which a lease is stored among the clients' keys, in all
 * formats of release 0.2.0: entries in the old command encoding, dump format 3, JSON Lines format
 * 1, and store format 4.
 *
 * The key consists of 480 bytes 0xff and the lease's id, so it sorts after all keys that these
 * formats allow. Only encoders and decoders use the special key. In memory, `is_lease` (record.h)
 * marks a lease. */
#ifndef WIRE_OLD_OLD_LEASE_H
#define WIRE_OLD_OLD_LEASE_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/record.h"

#define OLD_KEY_MAX        480u /* the longest client key in these formats */
#define OLD_LEASE_KEY_SIZE (OLD_KEY_MAX + RECORD_LEASE_KEY_SIZE)

/* In store format 4, a change of the lease with this id raises the store's revision, unlike changes
 * of other leases. Members of release 0.2.0 granted this lease when they needed to raise the
 * revision. In format 5 it is a lease like any other. */
#define OLD_LEASE_RAISING_ID UINT64_MAX

bool old_lease_is_key(struct view bytes);
/* Returns the key that the old formats use for `name`: a client's key unchanged, or a lease's
 * special key in `buffer`. */
struct view old_lease_encode(struct record_name name, uint8_t buffer[OLD_LEASE_KEY_SIZE]);
/* Returns the record name that a key of the old formats stands for. The result points into
 * `bytes`. */
struct record_name old_lease_decode(struct view bytes);
/* Applies old_lease_decode to r->key, and stores the resulting name in the record. */
void old_lease_decode_key(struct record *r);

#endif

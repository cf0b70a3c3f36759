/* lock_key.h -- the key names of the locks that raftctl and the client modules take.
 *
 * A client that waits for a fair lock owns a "ticket": a key that consists of the lock's key,
 * LOCK_KEY_TICKET_INFIX and a random ID (raftd-recipes(7)). */
#ifndef WIRE_LOCK_KEY_H
#define WIRE_LOCK_KEY_H

#include "base/bytes.h"

#define LOCK_KEY_PREFIX       "lock/"
#define LOCK_KEY_TICKET_INFIX ".waiting-"
#define LOCK_KEY_ID_DIGITS    16 /* hexadecimal, in lower case */

/* Returns whether `key` has the form of a ticket. If so, *lock is the part that names its lock. */
bool lock_key_parse_ticket(struct view key, struct view *lock);

#endif

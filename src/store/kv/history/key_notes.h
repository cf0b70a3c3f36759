/* key_notes.h -- a table in memory with a note for each of some keys, of which it keeps only the
 * hashes. */
#ifndef STORE_KV_KEY_NOTES_H
#define STORE_KV_KEY_NOTES_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/* Its user gives the two fields their meaning. Both are 0 at first. */
struct key_note {
    uint64_t hash; /* 0: the slot is free */
    uint64_t revision : 63;
    uint64_t is_marked : 1;
};

/* All but the seed is zero at first. */
struct key_notes {
    uint64_t seed; /* of the hashes; a secret one keeps clients from choosing keys that collide */
    struct key_note *slots;
    size_t slot_count, count;
};

void key_notes_add(struct key_notes *notes, struct view key); /* unless it is there */
/* NULL: the key was not added. The note is valid until the next key is. */
struct key_note *key_notes_find(const struct key_notes *notes, struct view key);
void key_notes_clear(struct key_notes *notes); /* it can be used again */

#endif

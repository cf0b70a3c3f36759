/* key_notes.h -- an in-memory hash table that holds a small annotation (a note) for each key. It
 * stores only the hashes of the keys. */
#ifndef STORE_KV_HISTORY_KEY_NOTES_H
#define STORE_KV_HISTORY_KEY_NOTES_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/* The caller defines the meaning of `revision` and `is_marked`. Both are initially 0. */
struct key_note {
    uint64_t hash; /* the key's hash; 0: this element of the table is unused */
    uint64_t revision : 63;
    uint64_t is_marked : 1;
};

/* The hash table. Initialize all fields except `seed` to zero. */
struct key_notes {
    uint64_t seed; /* the hash seed; a secret seed keeps clients from choosing keys that collide */
    struct key_note *slots;
    size_t slot_count, count;
};

/* Adds the key, unless it is already in the table. */
void key_notes_add(struct key_notes *notes, struct view key);
/* Returns the key's note, or NULL if the key was not added. The note is valid until the next key is
 * added. */
struct key_note *key_notes_find(const struct key_notes *notes, struct view key);
void key_notes_clear(struct key_notes *notes); /* empties the table, which can be used again */

#endif

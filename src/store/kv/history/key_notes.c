/* key_notes.c -- open addressing in a power of two of slots, of which at most three quarters are
 * taken. */
#include "store/kv/history/key_notes.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"

#define FIRST_SLOTS 16u

static uint64_t hash_of(const struct key_notes *notes, struct view key)
{
    const uint64_t hash = checksum(key.data, key.size, notes->seed);

    return MAX(hash, 1);
}

/* The slot that has the hash, or the free one for it. */
static struct key_note *slot_for(const struct key_notes *notes, uint64_t hash)
{
    const size_t mask = notes->slot_count - 1;
    size_t at = (size_t)hash & mask;

    while (notes->slots[at].hash != 0 && notes->slots[at].hash != hash)
        at = (at + 1) & mask;
    return &notes->slots[at];
}

static void grow(struct key_notes *notes)
{
    const struct key_notes old = *notes;

    notes->slot_count = MAX(2 * old.slot_count, FIRST_SLOTS);
    notes->slots = xcalloc(notes->slot_count, sizeof *notes->slots);
    for (size_t i = 0; i < old.slot_count; i++) {
        if (old.slots[i].hash != 0)
            *slot_for(notes, old.slots[i].hash) = old.slots[i];
    }
    free(old.slots);
}

void key_notes_add(struct key_notes *notes, struct view key)
{
    const uint64_t hash = hash_of(notes, key);
    struct key_note *slot = NULL;

    if (notes->count == notes->slot_count / 4 * 3)
        grow(notes);
    slot = slot_for(notes, hash);
    if (slot->hash == 0)
        notes->count++;
    slot->hash = hash;
}

struct key_note *key_notes_find(const struct key_notes *notes, struct view key)
{
    struct key_note *slot = NULL;

    if (notes->count == 0)
        return NULL;
    slot = slot_for(notes, hash_of(notes, key));
    return slot->hash != 0 ? slot : NULL;
}

void key_notes_clear(struct key_notes *notes)
{
    free(notes->slots);
    *notes = (struct key_notes){.seed = notes->seed};
}

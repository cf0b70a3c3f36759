/* feed_values.c -- expands compressed values for watches. A small cache lets all watches of a key
 * share one expansion, and lets a slow watch send a long value in pieces. */
#include "api_common/feed_private.h"
#include "api_common/limits.h"
#include "wire/compression.h"

static size_t bytes_of(const struct expansion *x)
{
    return x->value.capacity + x->previous.capacity;
}

static void drop(struct feed *f, struct expansion *x)
{
    f->expanded_bytes -= bytes_of(x);
    bytes_clear(&x->value);
    bytes_clear(&x->previous);
}

/* Drops the slots after `kept`, which have the oldest revisions, until the cache fits `max`. */
static void trim(struct feed *f, size_t kept, size_t max)
{
    for (size_t i = 1; i < FEED_EXPANSIONS && f->expanded_bytes > max; i++)
        drop(f, &f->expansions[(kept + i) % FEED_EXPANSIONS]);
}

void feed_drop_expansions(struct feed *f)
{
    drop(f, &f->expansions[0]);
    trim(f, 0, 0);
}

static void expand(struct feed *f, struct record *r, struct bytes *cached)
{
    if (!record_is_compressed(r))
        return;
    if (cached->size == 0) {
        cached->limit = r->plain_size;
        compression_expand(r, cached);
        f->expanded_bytes += cached->capacity;
    }
    r->value = bytes_view(cached);
    r->plain_size = 0;
}

void feed_expand(struct feed *f, const struct watch *w, struct key_change *change)
{
    const struct history_position position = {change->record.revision, change->number};
    const size_t slot = (position.revision + position.number) % FEED_EXPANSIONS;
    struct expansion *x = &f->expansions[slot];

    if (!w->wants_previous && record_is_compressed(&change->previous))
        record_omit_value(&change->previous);
    if (!record_is_compressed(&change->record) && !record_is_compressed(&change->previous))
        return;
    if (history_position_compare(x->position, position) != 0)
        drop(f, x);
    x->position = position;
    expand(f, &change->record, &x->value);
    expand(f, &change->previous, &x->previous);
    trim(f, slot, FEED_EXPANDED_BYTES);
}

#include "server/state/tail.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutants.h"
#include "server/state/limits.h"

static struct entry **slot(const struct tail *t, raft_index index)
{
    return &t->ring[index % TAIL_ENTRIES_MAX];
}

void tail_init(struct tail *t, raft_index last)
{
    *t = (struct tail){.first = last + 1, .last = last, .ring = xcalloc(TAIL_ENTRIES_MAX, sizeof(struct entry *))};
}

static void drop(struct tail *t, raft_index index)
{
    struct entry **e = slot(t, index);

    t->bytes -= (*e)->size;
    entry_unref(*e);
    *e = NULL;
}

void tail_reset(struct tail *t, raft_index last)
{
    while (t->first <= t->last)
        drop(t, t->last--);
    t->first = last + 1;
    t->last = last;
}

void tail_clear(struct tail *t)
{
    tail_reset(t, 0);
    free(t->ring);
    t->ring = NULL;
}

bool tail_has_space(const struct tail *t, raft_index durable, uint32_t size)
{
    raft_index unfinished = t->last > durable ? t->last - durable : 0;

    return unfinished < RAFT_UNFINISHED_MAX && t->bytes + size <= TAIL_UNFINISHED_BYTES;
}

void tail_put(struct tail *t, raft_index index, struct entry *e)
{
    while (t->last >= index && t->first <= t->last)
        drop(t, t->last--);
    if (t->first > t->last)
        tail_reset(t, index - 1);
    CHECK(index == t->last + 1);
    CHECK(t->last + 1 - t->first < TAIL_ENTRIES_MAX);
    t->last = index;
    *slot(t, index) = e;
    t->bytes += e->size;
}

/* Half of the ring is for entries not yet on disk, so the window may have the other half. */
static bool exceeds_window(const struct tail *t)
{
    const uint64_t count = t->last + 1 - t->first;

    return t->bytes > TAIL_WINDOW_BYTES || count > TAIL_ENTRIES_MAX / 2;
}

void tail_trim(struct tail *t, raft_index durable)
{
    if (BROKEN(TAIL_STAYS))
        return;
    while (t->first <= t->last && t->first <= durable && exceeds_window(t))
        drop(t, t->first++);
}

unsigned tail_borrow(const struct tail *t, raft_index first, unsigned max_count, uint64_t max_bytes, struct entry **out,
                     uint64_t *bytes)
{
    unsigned count = 0;

    *bytes = 0;
    if (first < t->first)
        return 0;
    for (raft_index i = first; i <= t->last && count < max_count; i++) {
        struct entry *e = *slot(t, i);

        if (count > 0 && *bytes + e->size > max_bytes)
            break;
        out[count++] = entry_ref(e);
        *bytes += e->size;
    }
    return count;
}

void tail_return(struct entry **borrowed, unsigned *count)
{
    for (unsigned i = 0; i < *count; i++)
        entry_unref(borrowed[i]);
    *count = 0;
}

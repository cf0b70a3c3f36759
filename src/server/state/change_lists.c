#include "server/state/change_lists.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/mutants.h"
#include "server/state/shared.h"

#define ALLOCATOR_BYTES 32 /* that malloc needs for a list, besides its content */
#define SPARE_LISTS     64

/* Previous values count a sixteenth: else a few large ones would end the history for all. */
static uint64_t size_of(const struct changes *c)
{
    return sizeof *c + c->list.size - MIN(c->previous_bytes, c->list.size) / 16 * 15 + ALLOCATOR_BYTES;
}

static void forget_up_to(struct change_lists *h, raft_index index)
{
    h->base = MAX(h->base, index);
    while (h->begin < h->end && h->lists[h->begin]->last <= index) {
        h->bytes -= size_of(h->lists[h->begin]);
        changes_unref(h->lists[h->begin]);
        h->begin++;
    }
}

static void forget_compacted(struct shared *s)
{
    forget_up_to(&s->change_lists, raft_status(s->raft).base.index);
}

static void notify(struct shared *s)
{
    if (s->change_lists.awaited)
        requests_wake_loop(s);
    s->change_lists.awaited = false;
}

void change_lists_reset(struct shared *s, raft_index index)
{
    notify(s);
    forget_up_to(&s->change_lists, s->change_lists.last);
    free(s->change_lists.lists);
    s->change_lists = (struct change_lists){.base = index, .last = index};
}

/* Makes room for one more list at the end. */
static void grow(struct change_lists *h)
{
    if (h->begin > 0)
        memmove(h->lists, h->lists + h->begin, (h->end - h->begin) * sizeof(struct changes *));
    h->end -= h->begin;
    h->begin = 0;
    h->capacity = 2 * h->end + SPARE_LISTS;
    h->lists = xrealloc(h->lists, h->capacity * sizeof(struct changes *));
}

void change_lists_add(struct shared *s, struct changes *changes)
{
    struct change_lists *h = &s->change_lists;

    CHECK(changes->first == h->last + 1);
    if (h->end == h->capacity)
        grow(h);
    h->lists[h->end++] = changes_ref(changes);
    h->bytes += size_of(changes);
    h->last = changes->last;
    /* The newest and the oldest list do not count, so that one large list does not end the
     * history. */
    while (h->bytes - size_of(h->lists[h->begin]) > CHANGE_LISTS_BYTES_MAX + size_of(changes))
        forget_up_to(h, h->lists[h->begin]->last);
    if (!BROKEN(WATCH_OVER_RESTORE)) /* no watch may pass an entry whose changes are not known */
        forget_up_to(h, changes->unlisted);
    forget_compacted(s);
    notify(s);
}

static int compare_with_list(const void *index, const void *list)
{
    const struct changes *c = *(struct changes *const *)list;

    return (*(const raft_index *)index > c->last) - (*(const raft_index *)index < c->first);
}

struct changes *change_lists_after(struct shared *s, raft_index index)
{
    struct change_lists *h = &s->change_lists;
    struct changes **found = NULL;
    raft_index next = index + 1;

    h->awaited = !BROKEN(WATCH_SLEEPS);
    forget_compacted(s);
    if (index < h->base || index >= h->last)
        return NULL;
    found = bsearch(&next, h->lists + h->begin, h->end - h->begin, sizeof(struct changes *), compare_with_list);
    CHECK(found != NULL);
    return changes_ref(*found);
}

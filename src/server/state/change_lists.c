#include "server/state/change_lists.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/mutants.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

#define ALLOCATOR_BYTES 32 /* that malloc needs for a list, besides its content */

static uint64_t size_of(const struct changes *c)
{
    return sizeof *c + c->list.size + ALLOCATOR_BYTES;
}

static void forget_up_to(struct change_lists *l, raft_index index)
{
    l->base = MAX(l->base, index);
    while (l->begin < l->end && l->lists[l->begin]->last <= index) {
        l->bytes -= size_of(l->lists[l->begin]);
        changes_unref(l->lists[l->begin]);
        l->begin++;
    }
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
static void grow(struct change_lists *l)
{
    if (l->begin > 0)
        memmove(l->lists, l->lists + l->begin, (l->end - l->begin) * sizeof(struct changes *));
    l->end -= l->begin;
    l->begin = 0;
    l->capacity = 2 * l->end + CHANGE_LISTS_SPARE;
    l->lists = xrealloc(l->lists, l->capacity * sizeof(struct changes *));
}

/* The newest and the oldest list have a limit of their own, so that a large one stays for a while.
 * The applier needs as much again for the next. */
static bool are_too_many(const struct change_lists *l)
{
    const struct changes *oldest = l->lists[l->begin], *newest = l->lists[l->end - 1];
    const bool are_read = l->next_unread > l->base; /* a feed with watches reads each in time */
    uint64_t bytes = 0;

    if (oldest == newest)
        return false;
    bytes = l->bytes - size_of(oldest) - size_of(newest);
    if (size_of(oldest) + size_of(newest) > CHANGES_BYTES_MAX)
        return true;
    return bytes > (are_read ? CHANGE_LISTS_BYTES_MAX : CHANGE_LISTS_UNREAD_BYTES_MAX);
}

void change_lists_add(struct shared *s, struct changes *changes)
{
    struct change_lists *l = &s->change_lists;

    CHECK(changes->first == l->last + 1);
    if (l->end == l->capacity)
        grow(l);
    l->lists[l->end++] = changes_ref(changes);
    l->bytes += size_of(changes);
    l->last = changes->last;
    while (are_too_many(l))
        forget_up_to(l, l->lists[l->begin]->last);
    if (!BROKEN(WATCH_OVER_RESTORE)) /* no watch may pass an entry whose changes are not listed */
        forget_up_to(l, changes->unlisted);
    notify(s);
}

static int compare_with_list(const void *index, const void *list)
{
    const struct changes *c = *(struct changes *const *)list;

    return (*(const raft_index *)index > c->last) - (*(const raft_index *)index < c->first);
}

struct changes *change_lists_after(struct shared *s, raft_index index)
{
    struct change_lists *l = &s->change_lists;
    struct changes **found = NULL;
    raft_index next = index + 1;

    l->awaited = !BROKEN(WATCH_SLEEPS);
    l->next_unread = l->last + 1;
    if (index < l->base || index >= l->last)
        return NULL;
    found = bsearch(&next, l->lists + l->begin, l->end - l->begin, sizeof(struct changes *), compare_with_list);
    CHECK(found != NULL);
    return changes_ref(*found);
}

struct feed_reach change_lists_reach(const struct shared *s)
{
    const struct metadata *metadata = &s->store.metadata;

    return (struct feed_reach){.first = metadata->first, .last = s->change_lists.last, .metadata = *metadata};
}

#include "auth/key_set.h"

#include <stdlib.h>

#include "base/check.h"
#include "wire/txn.h"

/* Whether `next` is `key` and a byte 0. */
static bool follows_at_once(struct view key, struct view next)
{
    return next.size == key.size + 1 && next.data[key.size] == 0 && view_starts_with(next, key);
}

static int compare_with_next_of(struct view key, struct view other)
{
    if (follows_at_once(other, key))
        return 0;
    return view_compare(key, other) <= 0 ? -1 : 1;
}

int key_bound_compare(struct key_bound a, struct key_bound b)
{
    if (a.kind == BOUND_NONE || b.kind == BOUND_NONE)
        return (a.kind == BOUND_NONE) - (b.kind == BOUND_NONE);
    if (a.kind == b.kind)
        return view_compare(a.key, b.key);
    return a.kind == BOUND_BEFORE ? compare_with_next_of(a.key, b.key) : -compare_with_next_of(b.key, a.key);
}

static bool begins_after(const struct key_extent *extent, struct key_bound bound)
{
    return key_bound_compare((struct key_bound){extent->begin, BOUND_BEFORE}, bound) > 0;
}

static struct key_extent extent_of(const struct auth_permission *p)
{
    if (p->end.size == 0)
        return (struct key_extent){p->key, {p->key, BOUND_AFTER}};
    return (struct key_extent){p->key, {p->end, view_equal(p->end, TXN_END_OF_KEYS) ? BOUND_NONE : BOUND_BEFORE}};
}

bool key_set_access_gives(enum auth_access access, enum permission_type permission)
{
    CHECK(permission == PERMISSION_READ || permission == PERMISSION_WRITE);
    return access == AUTH_READWRITE || access == (permission == PERMISSION_READ ? AUTH_READ : AUTH_WRITE);
}

static size_t count_permissions(struct view permissions, enum permission_type permission)
{
    struct auth_permission p;
    size_t count = 0;

    while (auth_permissions_take(&permissions, &p))
        count += key_set_access_gives(p.access, permission);
    return count;
}

/* No extent of the set begins later than this one. */
static void add_extent(struct key_set *set, struct key_extent extent)
{
    struct key_extent *last = set->count > 0 ? &set->extents[set->count - 1] : NULL;

    if (last == NULL || begins_after(&extent, last->end))
        set->extents[set->count++] = extent;
    else if (key_bound_compare(extent.end, last->end) > 0)
        last->end = extent.end;
}

void key_set_init(struct key_set *set, struct view permissions, enum permission_type permission)
{
    const size_t count = count_permissions(permissions, permission);
    struct auth_permission p;

    *set = (struct key_set){};
    if (count == 0)
        return;
    set->extents = xcalloc(count, sizeof *set->extents);
    while (auth_permissions_take(&permissions, &p))
        if (key_set_access_gives(p.access, permission))
            add_extent(set, extent_of(&p));
}

void key_set_clear(struct key_set *set)
{
    free(set->extents);
    *set = (struct key_set){};
}

/* The number of extents that begin at `from` or earlier. */
static size_t count_begun(const struct key_set *set, struct key_bound from)
{
    size_t begin = 0;
    size_t end = set->count;

    while (begin < end) {
        const size_t middle = (begin + end) / 2;

        if (begins_after(&set->extents[middle], from))
            end = middle;
        else
            begin = middle + 1;
    }
    return begin;
}

struct key_bound key_set_reach(const struct key_set *set, struct key_bound from)
{
    const size_t begun = count_begun(set, from);

    if (begun == 0 || key_bound_compare(set->extents[begun - 1].end, from) <= 0)
        return from;
    return set->extents[begun - 1].end;
}

void key_set_collect(const struct key_set *set, struct key_extent keys, struct bytes *extents)
{
    const size_t begun = count_begun(set, (struct key_bound){keys.begin, BOUND_BEFORE});
    const size_t end = count_begun(set, keys.end);

    for (size_t i = begun > 0 ? begun - 1 : 0; i < end; i++)
        bytes_append(extents, &set->extents[i], sizeof set->extents[i]);
}

static int compare_beginnings(const void *a, const void *b)
{
    const struct key_extent *x = a, *y = b;

    return view_compare(x->begin, y->begin);
}

bool key_extents_cover(struct bytes *extents, struct key_extent keys)
{
    struct key_extent *sorted = (void *)extents->data;
    const size_t count = extents->size / sizeof *sorted;
    struct key_bound reach = {keys.begin, BOUND_BEFORE};

    if (count > 0)
        qsort(sorted, count, sizeof *sorted, compare_beginnings);
    for (size_t i = 0; i < count && !begins_after(&sorted[i], reach); i++)
        if (key_bound_compare(sorted[i].end, reach) > 0)
            reach = sorted[i].end;
    return key_bound_compare(reach, keys.end) >= 0;
}

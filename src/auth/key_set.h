/* key_set.h -- the keys that a list of permissions lets one read, or write: sorted ranges, of which
 * no two overlap or adjoin. */
#ifndef AUTH_KEY_SET_H
#define AUTH_KEY_SET_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "wire/auth.h"
#include "wire/right.h"

/* The end of a range: the first key that it does not have. */
struct key_bound {
    struct view key;
    enum {
        BOUND_BEFORE, /* that is `key` */
        BOUND_AFTER,  /* the next one, which has a byte 0 more */
        BOUND_NONE    /* there is none */
    } kind;
};
int key_bound_compare(struct key_bound a, struct key_bound b);

struct key_extent {
    struct view begin;
    struct key_bound end;
};

struct key_set {
    struct key_extent *extents;
    size_t count;
};

/* `right` is RIGHT_READ or RIGHT_WRITE. */
bool key_set_access_gives(enum auth_access access, enum right right);
/* `permissions` is a sorted list (wire/auth.h). The set has views of it. */
void key_set_init(struct key_set *set, struct view permissions, enum right right);
void key_set_clear(struct key_set *set);
/* The first key from `from` on that the set lacks. */
struct key_bound key_set_reach(const struct key_set *set, struct key_bound from);

/* For the union of several sets. Appends to an array the extents that may overlap `keys`. */
void key_set_collect(const struct key_set *set, struct key_extent keys, struct bytes *extents);
/* Sorts such an array, and returns whether its extents together contain all of `keys`. */
bool key_extents_cover(struct bytes *extents, struct key_extent keys);

#endif

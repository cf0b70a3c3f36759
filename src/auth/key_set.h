/* key_set.h -- the set of keys that a list of permissions allows a user to read, or to write. The
 * set consists of sorted ranges that neither overlap nor adjoin. */
#ifndef AUTH_KEY_SET_H
#define AUTH_KEY_SET_H

#include <stddef.h>

#include "base/bytes.h"
#include "wire/auth/auth.h"
#include "wire/auth/permission.h"

/* The exclusive end of a range, that is, the first key after the range. */
struct key_bound {
    struct view key;
    enum {
        BOUND_BEFORE, /* the bound is `key` itself */
        BOUND_AFTER,  /* the bound is the successor of `key`: `key` followed by a zero byte */
        BOUND_NONE    /* the range has no upper bound */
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

/* Returns whether `access` includes the permission, which is PERMISSION_READ or
 * PERMISSION_WRITE. */
bool key_set_access_gives(enum auth_access access, enum permission_type permission);
/* Builds the set from `permissions`, a sorted list (wire/auth/auth.h). The set points into that
 * list. */
void key_set_init(struct key_set *set, struct view permissions, enum permission_type permission);
void key_set_clear(struct key_set *set);
/* Returns the first key at or after `from` that is not in the set. */
struct key_bound key_set_reach(const struct key_set *set, struct key_bound from);

/* Finds the ranges of the set that may overlap `keys`, and appends them to `extents`, which is an
 * array of struct key_extent. Call it for several sets to collect their union. */
void key_set_collect(const struct key_set *set, struct key_extent keys, struct bytes *extents);
/* Sorts an array from key_set_collect, and returns whether its extents together cover `keys`. */
bool key_extents_cover(struct bytes *extents, struct key_extent keys);

#endif

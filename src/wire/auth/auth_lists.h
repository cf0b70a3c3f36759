/* auth_lists.h -- set operations on sorted lists of names or permissions (auth.h). Each function
 * takes linear time, apart from sorting `others`, which may be in any order. */
#ifndef WIRE_AUTH_AUTH_LISTS_H
#define WIRE_AUTH_AUTH_LISTS_H

#include "base/bytes.h"

enum auth_list_kind { AUTH_LIST_OF_NAMES, AUTH_LIST_OF_PERMISSIONS };

/* Appends the union of the two lists, in sorted order. */
void auth_lists_join(enum auth_list_kind kind, struct view sorted, struct view others, struct bytes *out);
/* Appends the items of `sorted` that are not in `others`. Returns false if an item of `others` is
 * missing from `sorted`. */
bool auth_lists_subtract(enum auth_list_kind kind, struct view sorted, struct view others, struct bytes *out);

#endif

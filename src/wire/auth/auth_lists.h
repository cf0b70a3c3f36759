/* auth_lists.h -- sorted lists of names and of permissions (auth.h) as sets. Each function takes
 * time in proportion to the lists, apart from sorting `others`, which may have any order. */
#ifndef WIRE_AUTH_LISTS_H
#define WIRE_AUTH_LISTS_H

#include <stdbool.h>

#include "base/bytes.h"

enum auth_list_kind { AUTH_LIST_OF_NAMES, AUTH_LIST_OF_PERMISSIONS };

/* Appends the sorted list of the items that are in either. */
void auth_lists_join(enum auth_list_kind kind, struct view sorted, struct view others, struct bytes *out);
/* Appends the items of `sorted` that are not among `others`. False: it lacks one of those. */
bool auth_lists_subtract(enum auth_list_kind kind, struct view sorted, struct view others, struct bytes *out);

#endif

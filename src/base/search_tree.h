/* search_tree.h -- libc's balanced trees: tsearch, tfind, tdelete, twalk.
 *
 * search.h declares a `struct entry`, and so does wire/entry.h. This header renames libc's
 * struct. */
#ifndef BASE_SEARCH_TREE_H
#define BASE_SEARCH_TREE_H

#define entry hsearch_entry
#include <search.h>
#undef entry

#endif

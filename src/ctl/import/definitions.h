/* definitions.h -- finds a node by the name that an earlier part of the file has given it: a YAML
 * anchor, or a variable of a .env file. */
#ifndef CTL_IMPORT_DEFINITIONS_H
#define CTL_IMPORT_DEFINITIONS_H

#include "base/bytes.h"
#include "ctl/import/tree.h"

struct definitions {
    void *root; /* for tsearch(3); initially NULL */
};

/* Replaces any earlier definition. The name is not copied. */
void definitions_set(struct definitions *all, struct view name, const struct tree_node *node);
/* Returns NULL if the name is not defined. */
const struct tree_node *definitions_find(const struct definitions *all, struct view name);
void definitions_clear(struct definitions *all);

#endif

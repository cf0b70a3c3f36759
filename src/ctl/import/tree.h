/* tree.h -- a parsed file, in the same form for all formats: mappings, lists and scalars.
 *
 * A YAML alias gives a node several parents, so the tree owns all nodes and frees them together.
 * A function reports an error through source_error, and exits if it reaches a limit. */
#ifndef CTL_IMPORT_TREE_H
#define CTL_IMPORT_TREE_H

#include <stddef.h>

#include "base/bytes.h"
#include "ctl/args/arguments.h"
#include "ctl/import/source.h"

enum tree_kind { TREE_SCALAR, TREE_LIST, TREE_MAPPING };

struct tree_child {
    const struct tree_node *name; /* a scalar; NULL in a list */
    const struct tree_node *value;
    /* Decides between equal names (tree_finish_mapping). In YAML it is 0 for a mapping's own
     * children, and N for those of the Nth mapping that is merged into it. */
    size_t rank;
};

struct tree_node {
    enum tree_kind kind;
    size_t line;
    struct view text; /* a scalar's bytes; a NUL follows them */
    struct tree_child *children;
    size_t count, capacity;
    struct tree_node *older; /* the next in the list of all nodes */
};

struct tree {
    struct source source;
    const struct arguments *args;
    struct tree_node *newest;
    size_t child_count, text_bytes; /* totals of all nodes, for the limits */
};

/* Reads the first operand (source_open). The tree has no nodes yet. */
void tree_open(struct tree *t, const struct arguments *args);
/* Returns an empty node. */
struct tree_node *tree_new_node(struct tree *t, enum tree_kind kind, size_t line);
/* Returns a scalar with a copy of `text`. */
const struct tree_node *tree_new_scalar(struct tree *t, struct view text, size_t line);
void tree_add_child(struct tree *t, struct tree_node *parent, struct tree_child child);
/* Does the same without any check or limit, for a child that is derived from a checked one. */
void tree_append_child(struct tree_node *parent, struct tree_child child);
/* Sorts a mapping by name. Among children with the same name, only the lowest rank is kept. Two
 * children with the same name and rank are an error. */
void tree_finish_mapping(struct tree *t, struct tree_node *mapping);
/* These functions return NULL unless the node is a mapping that has such a child. */
const struct tree_node *tree_find_child(const struct tree_node *node, const char *name);
const struct tree_node *tree_find_scalar(const struct tree_node *node, const char *name);
/* Each recursive function calls this, so that a file cannot overflow the stack. */
void tree_check_depth(const struct tree *t, const struct tree_node *node, unsigned depth);
void tree_close(struct tree *t);

#endif

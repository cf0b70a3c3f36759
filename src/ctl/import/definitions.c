/* A search tree, because a file may define hundreds of thousands of names. */
#include "ctl/import/definitions.h"

#include "base/check.h"
#include "base/search_tree.h"

struct definition {
    struct view name;
    const struct tree_node *node;
};

static int compare_names(const void *first, const void *second)
{
    const struct definition *a = first, *b = second;

    return view_compare(a->name, b->name);
}

static struct definition *find(const struct definitions *all, struct view name)
{
    struct definition *const *found = tfind(&(struct definition){.name = name}, &all->root, compare_names);

    return found != NULL ? *found : NULL;
}

void definitions_set(struct definitions *all, struct view name, const struct tree_node *node)
{
    struct definition *definition = find(all, name);

    if (definition == NULL) {
        definition = xmalloc(sizeof *definition);
        definition->name = name;
        CHECK_ALLOC(tsearch(definition, &all->root, compare_names) != NULL);
    }
    definition->node = node;
}

const struct tree_node *definitions_find(const struct definitions *all, struct view name)
{
    const struct definition *definition = find(all, name);

    return definition != NULL ? definition->node : NULL;
}

void definitions_clear(struct definitions *all)
{
    tdestroy(all->root, free);
    all->root = NULL;
}

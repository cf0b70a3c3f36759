/* All parsers allocate through these functions, which therefore enforce the limits on memory. */
#include "ctl/import/tree.h"

#include <sys/param.h>

#include "base/check.h"
#include "ctl/limits.h"

void tree_open(struct tree *t, const struct arguments *args)
{
    *t = (struct tree){.args = args};
    source_open(&t->source, args->operands[0]);
}

/* The text is stored after the node, in the same allocation. */
static struct tree_node *new_node(struct tree *t, enum tree_kind kind, struct view text, size_t line)
{
    struct tree_node *node = xcalloc(1, sizeof *node + text.size + 1);

    *node = (struct tree_node){.kind = kind, .line = line, .text = view_of(node + 1, text.size), .older = t->newest};
    if (text.size > 0)
        memcpy(node + 1, text.data, text.size);
    t->newest = node;
    return node;
}

struct tree_node *tree_new_node(struct tree *t, enum tree_kind kind, size_t line)
{
    return new_node(t, kind, view_of_text(""), line);
}

const struct tree_node *tree_new_scalar(struct tree *t, struct view text, size_t line)
{
    t->text_bytes += text.size;
    if (t->text_bytes > IMPORT_TREE_MAX_BYTES)
        source_refuse(&t->source, line, "the values are too large for one import: split the file");
    return new_node(t, TREE_SCALAR, text, line);
}

void tree_append_child(struct tree_node *parent, struct tree_child child)
{
    if (parent->count == parent->capacity) {
        parent->capacity = 2 * parent->capacity + 1;
        parent->children = xrealloc(parent->children, parent->capacity * sizeof *parent->children);
    }
    parent->children[parent->count++] = child;
}

void tree_add_child(struct tree *t, struct tree_node *parent, struct tree_child child)
{
    if (++t->child_count > IMPORT_ELEMENTS_MAX)
        source_refuse(&t->source, child.value->line, "the file has too many elements for one import: split it");
    if (child.name != NULL && child.name->text.size == 0)
        source_error(&t->source, child.name->line, "a name is empty: add the name, or remove the entry");
    if (child.name != NULL && child.name->text.size > COMMAND_KEY_MAX)
        source_refuse(&t->source, child.name->line, "the key would be longer than %d bytes: use shorter names",
                      COMMAND_KEY_MAX);
    tree_append_child(parent, child);
}

static int compare_children(const void *first, const void *second)
{
    const struct tree_child *a = first, *b = second;
    const int order = view_compare(a->name->text, b->name->text);

    return order != 0 ? order : (a->rank > b->rank) - (a->rank < b->rank);
}

void tree_finish_mapping(struct tree *t, struct tree_node *mapping)
{
    /* After an error, an apparent name may be part of a secret value. */
    const bool shows_names = t->source.error_count == 0;
    size_t kept = 1;

    if (mapping->count == 0)
        return;
    qsort(mapping->children, mapping->count, sizeof *mapping->children, compare_children);
    for (size_t i = 1; i < mapping->count; i++) {
        const struct tree_child last = mapping->children[kept - 1];
        const struct tree_child next = mapping->children[i];

        if (!view_equal(last.name->text, next.name->text))
            mapping->children[kept++] = next;
        else if (last.rank == next.rank)
            source_error(&t->source, MAX(last.name->line, next.name->line),
                         "%s is also set in line %zu: remove or rename one of them",
                         shows_names ? (const char *)next.name->text.data : "the name",
                         MIN(last.name->line, next.name->line));
    }
    mapping->count = kept;
}

const struct tree_node *tree_find_child(const struct tree_node *node, const char *name)
{
    if (node->kind != TREE_MAPPING)
        return NULL;
    for (size_t i = 0; i < node->count; i++)
        if (view_equal(node->children[i].name->text, view_of_text(name)))
            return node->children[i].value;
    return NULL;
}

const struct tree_node *tree_find_scalar(const struct tree_node *node, const char *name)
{
    const struct tree_node *child = tree_find_child(node, name);

    return child != NULL && child->kind == TREE_SCALAR ? child : NULL;
}

void tree_check_depth(const struct tree *t, const struct tree_node *node, unsigned depth)
{
    if (depth >= IMPORT_DEPTH_MAX)
        source_refuse(&t->source, node->line, "the file is nested more than %u levels deep: use fewer levels",
                      IMPORT_DEPTH_MAX);
}

void tree_close(struct tree *t)
{
    while (t->newest != NULL) {
        struct tree_node *node = t->newest;

        t->newest = node->older;
        free(node->children);
        free(node);
    }
    source_close(&t->source);
}

/* Turns nested names into keys. This is where YAML aliases are expanded: a node is visited once for
 * each path that leads to it, so the number of visits must be limited. */
#include "ctl/import/import.h"
#include "ctl/limits.h"

struct walk {
    struct tree *tree;
    struct tree_node *keys, *lists;
    struct bytes path;
    size_t visits;
    size_t empty_count, empty_line; /* the number of empty containers, and the line of one */
};

static void add_key(struct walk *w, const struct tree_child *child)
{
    const size_t line = child->name != NULL ? child->name->line : child->value->line;
    const struct tree_node *key = tree_new_scalar(w->tree, bytes_view(&w->path), line);

    if (w->keys->count == TXN_LINES_MAX)
        source_refuse(&w->tree->source, line, "one import is limited to %u keys: split the file", TXN_LINES_MAX);
    tree_add_child(w->tree, w->keys, (struct tree_child){.name = key, .value = child->value});
}

/* The rank lets two lists have the same path. */
static void add_list(struct walk *w, const struct tree_node *list)
{
    const struct tree_node *path = tree_new_scalar(w->tree, bytes_view(&w->path), list->line);

    tree_append_child(w->lists, (struct tree_child){.name = path, .value = list, .rank = w->lists->count});
}

static void visit_children(struct walk *w, const struct tree_node *parent, unsigned depth)
{
    const size_t parent_size = w->path.size;

    tree_check_depth(w->tree, parent, depth);
    w->visits += parent->count;
    if (w->visits > IMPORT_ELEMENTS_MAX)
        source_refuse(&w->tree->source, parent->line, "the aliases expand to too many elements: use fewer aliases");
    if (parent->kind == TREE_LIST)
        add_list(w, parent);
    if (parent->count == 0 && depth > 0) {
        w->empty_count++;
        w->empty_line = parent->line;
    }
    for (size_t i = 0; i < parent->count; i++) {
        const struct tree_child *child = &parent->children[i];

        w->path.size = parent_size;
        if (child->name != NULL)
            bytes_append(&w->path, child->name->text.data, child->name->text.size);
        else
            bytes_printf(&w->path, "%zu", i);

        if (child->value->kind == TREE_SCALAR) {
            add_key(w, child);
        } else {
            bytes_append_char(&w->path, '/');
            visit_children(w, child->value, depth + 1);
        }
    }
}

struct flat_file import_flatten(struct tree *t, const struct tree_node *root, struct view prefix)
{
    struct walk w = {.tree = t,
                     .keys = tree_new_node(t, TREE_MAPPING, root->line),
                     .lists = tree_new_node(t, TREE_MAPPING, root->line),
                     .path.limit = BYTES_NO_LIMIT};

    if (root->text.size > 0)
        source_refuse(&t->source, root->line,
                      "the top level is a single value: give it a name, or use -format env for NAME=VALUE lines");
    bytes_append(&w.path, prefix.data, prefix.size);
    visit_children(&w, root, 0);
    bytes_clear(&w.path);
    tree_finish_mapping(t, w.keys); /* "a/b" and "b" within "a" have the same key */
    tree_finish_mapping(t, w.lists);
    source_exit_if_invalid(&t->source);
    if (w.empty_count > 0)
        source_warn(&t->source, w.empty_line, "an empty list or mapping creates no key (%zu in this file)",
                    w.empty_count);
    return (struct flat_file){.keys = w.keys, .lists = w.lists};
}

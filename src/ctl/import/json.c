/* Builds the tree from the events of a JSON text. Each parse function starts at the first event of
 * its node, and ends at the last. */
#include "base/json_events.h"
#include "ctl/import/import.h"

struct parser {
    struct tree *tree;
    struct json_events events;
    enum json_event event;
};

static enum json_event next_event(struct parser *p)
{
    const struct json_events *e = &p->events;

    p->event = json_events_next(&p->events);
    if (p->event == JSON_EVENT_BAD_SCALAR)
        source_error(&p->tree->source, e->cursor.line, "invalid JSON: %s, or check -format", e->advice);
    if (p->event != JSON_EVENT_FAULT)
        return p->event;

    const bool may_be_lines = json_events_depth(e) == 0 && *e->cursor.at == '{';
    source_refuse(&p->tree->source, e->cursor.line, "invalid JSON: %s%s", e->advice,
                  may_be_lines ? "; for JSON Lines, omit -format and the prefix" : "");
}

static const struct tree_node *parse_text(const struct parser *p)
{
    return tree_new_scalar(p->tree, bytes_view(&p->events.text), p->events.cursor.line);
}

static const struct tree_node *parse_value(struct parser *p, unsigned depth);

static const struct tree_node *parse_container(struct parser *p, enum tree_kind kind, unsigned depth)
{
    struct tree_node *node = tree_new_node(p->tree, kind, p->events.cursor.line);

    tree_check_depth(p->tree, node, depth);
    while (next_event(p) != JSON_EVENT_CLOSE) {
        struct tree_child child = {};

        if (p->event == JSON_EVENT_NAME) {
            child.name = parse_text(p);
            next_event(p);
        }
        child.value = parse_value(p, depth + 1);
        tree_add_child(p->tree, node, child);
    }
    if (kind == TREE_MAPPING)
        tree_finish_mapping(p->tree, node);
    return node;
}

static const struct tree_node *parse_value(struct parser *p, unsigned depth)
{
    if (p->event == JSON_EVENT_MAPPING)
        return parse_container(p, TREE_MAPPING, depth);
    if (p->event == JSON_EVENT_LIST)
        return parse_container(p, TREE_LIST, depth);
    return parse_text(p);
}

const struct tree_node *import_parse_json(struct tree *t)
{
    struct parser p = {.tree = t};

    json_events_init(&p.events, t->source.text);
    next_event(&p);
    const struct tree_node *root = parse_value(&p, 0);
    next_event(&p);
    json_events_clear(&p.events);
    return root;
}

/* Builds the tree from libyaml's events. libyaml's own loader has no limits, and its time grows
 * with the square of the number of anchors. Each parse function starts at the first event of its
 * node, and ends at the last. */
#include <yaml.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/yaml_syntax.h"
#include "ctl/import/definitions.h"
#include "ctl/import/import.h"
#include "ctl/limits.h"

static_assert(IMPORT_DEPTH_MAX < YAML_CHECK_DEPTH_MAX, "only a skipped document reaches the second limit");

struct parser {
    struct tree *tree;
    yaml_parser_t yaml;
    yaml_event_t event;
    size_t line;    /* where the event starts */
    unsigned depth; /* of the event, even in a document that is skipped */
    struct definitions anchors;
    const char *at;  /* a position in the text that is not after the event */
    size_t at_index; /* the number of characters before it */
};

[[noreturn]]
static void refuse(const struct parser *p, const char *message)
{
    source_refuse(&p->tree->source, p->line, "%s", message);
}

[[noreturn]]
static void refuse_syntax(const struct parser *p)
{
    const struct source *source = &p->tree->source;
    const struct yaml_fault fault = yaml_syntax_describe(&p->yaml, view_of_text(source->text));

    if (p->yaml.error == YAML_READER_ERROR)
        source_refuse(source, fault.line, "invalid YAML: %s: remove the character", fault.problem);
    source_refuse(source, fault.line, "invalid YAML: %s: check the quotes and the indentation, and use no tabs",
                  fault.problem);
}

static yaml_event_type_t next_event(struct parser *p)
{
    yaml_event_delete(&p->event);
    if (!yaml_parser_parse(&p->yaml, &p->event))
        refuse_syntax(p);
    p->line = p->event.start_mark.line + 1;
    p->depth += p->event.type == YAML_SEQUENCE_START_EVENT || p->event.type == YAML_MAPPING_START_EVENT;
    p->depth -= p->event.type == YAML_SEQUENCE_END_EVENT || p->event.type == YAML_MAPPING_END_EVENT;
    if (p->depth > YAML_CHECK_DEPTH_MAX)
        refuse(p, "this document is nested too deeply to be skipped: remove it");
    return p->event.type;
}

/* ---- scalars ---- */

static bool is_one_of(struct view text, const char *words)
{
    for (struct view rest = view_of_text(words); rest.size > 0;)
        if (view_equal(text, text_cut(&rest, ' ')))
            return true;
    return false;
}

static struct view text_of(const yaml_event_t *scalar)
{
    return view_of(scalar->data.scalar.value, scalar->data.scalar.length);
}

/* A scalar has a special meaning only if it has neither quotes nor a tag. */
static bool is_plain(const yaml_event_t *event)
{
    return event->type == YAML_SCALAR_EVENT && event->data.scalar.plain_implicit;
}

static bool is_null(const yaml_event_t *event)
{
    return is_plain(event) && (text_of(event).size == 0 || is_one_of(text_of(event), "~ null Null NULL"));
}

/* With a tag such as !Ref, !vault or !!binary, the text in the file is not the intended value. */
static void check_tag(const struct parser *p, const yaml_char_t *tag)
{
    if (tag == NULL)
        return;
    struct view name = view_of_text((const char *)tag);
    if (!text_skip(&name, "tag:yaml.org,2002:") || !is_one_of(name, "str int float bool timestamp seq map"))
        source_error(&p->tree->source, p->line,
                     "this YAML tag is not supported: remove it, or quote a value that begins with !");
}

static const struct tree_node *parse_scalar(struct parser *p, unsigned)
{
    return tree_new_scalar(p->tree, is_null(&p->event) ? view_of_text("") : text_of(&p->event), p->line);
}

/* ---- lists and mappings ---- */

static const struct tree_node *parse_node(struct parser *p, unsigned depth);

static const struct tree_node *parse_list(struct parser *p, unsigned depth)
{
    struct tree_node *list = tree_new_node(p->tree, TREE_LIST, p->line);

    tree_check_depth(p->tree, list, depth);
    while (next_event(p) != YAML_SEQUENCE_END_EVENT)
        tree_add_child(p->tree, list, (struct tree_child){.value = parse_node(p, depth + 1)});
    return list;
}

static void merge_one(struct parser *p, struct tree_node *mapping, const struct tree_node *other, size_t rank)
{
    if (other->kind != TREE_MAPPING)
        refuse(p, "<< can merge only mappings: give it an alias of a mapping, or a list of such aliases");
    for (size_t i = 0; i < other->count; i++)
        tree_add_child(p->tree, mapping, (struct tree_child){other->children[i].name, other->children[i].value, rank});
}

/* `others` is the value of a merge key (<<). A mapping's own names take precedence, and then those
 * of the earliest merged mapping. */
static void merge(struct parser *p, struct tree_node *mapping, const struct tree_node *others)
{
    if (others->kind != TREE_LIST) {
        merge_one(p, mapping, others, 1);
        return;
    }
    if (others->count > IMPORT_MERGED_MAX)
        refuse(p, "<< merges too many mappings: combine some of them");
    for (size_t i = 0; i < others->count; i++)
        merge_one(p, mapping, others->children[i].value, i + 1);
}

static const struct tree_node *parse_name(struct parser *p, unsigned depth)
{
    if (is_null(&p->event)) /* as a name, "null" keeps its spelling */
        return tree_new_scalar(p->tree, text_of(&p->event), p->line);
    const struct tree_node *name = parse_node(p, depth);
    if (name->kind != TREE_SCALAR)
        refuse(p, "a list or mapping cannot be a name: put text such as {{ x }} in quotes");
    return name;
}

static const struct tree_node *parse_mapping(struct parser *p, unsigned depth)
{
    struct tree_node *mapping = tree_new_node(p->tree, TREE_MAPPING, p->line);
    bool has_merged = false;

    tree_check_depth(p->tree, mapping, depth);
    while (next_event(p) != YAML_MAPPING_END_EVENT) {
        const bool is_merge = is_plain(&p->event) && view_equal(text_of(&p->event), view_of_text("<<"));
        const struct tree_node *name = parse_name(p, depth + 1);

        if (is_merge && has_merged)
            refuse(p, "the mapping has a second <<: write <<: [*first, *second]");
        has_merged = has_merged || is_merge;
        next_event(p);
        const struct tree_node *value = parse_node(p, depth + 1);
        if (is_merge)
            merge(p, mapping, value);
        else
            tree_add_child(p->tree, mapping, (struct tree_child){.name = name, .value = value});
    }
    tree_finish_mapping(p->tree, mapping);
    return mapping;
}

/* ---- anchors and aliases ---- */

struct node_start {
    const struct tree_node *(*parse)(struct parser *p, unsigned depth);
    const yaml_char_t *anchor, *tag; /* NULL if the node has none */
};

static struct node_start start_of(const yaml_event_t *e)
{
    if (e->type == YAML_SEQUENCE_START_EVENT)
        return (struct node_start){parse_list, e->data.sequence_start.anchor, e->data.sequence_start.tag};
    if (e->type == YAML_MAPPING_START_EVENT)
        return (struct node_start){parse_mapping, e->data.mapping_start.anchor, e->data.mapping_start.tag};
    CHECK(e->type == YAML_SCALAR_EVENT);
    return (struct node_start){parse_scalar, e->data.scalar.anchor, e->data.scalar.tag};
}

static const struct tree_node *parse_alias(const struct parser *p)
{
    const struct tree_node *node =
        definitions_find(&p->anchors, view_of_text((const char *)p->event.data.alias.anchor));

    if (node != NULL)
        return node;
    source_error(&p->tree->source, p->line,
                 "the alias is undefined or refers to itself: define its anchor first, or quote a value that "
                 "begins with *");
    return tree_new_node(p->tree, TREE_MAPPING, p->line);
}

/* libyaml counts characters, not bytes. */
static const char *text_at_event(struct parser *p)
{
    for (; p->at_index < p->event.start_mark.index; p->at_index++)
        p->at += text_utf8_length(view_of(p->at, strnlen(p->at, sizeof(uint32_t))));
    return p->at;
}

/* In "&a:b c" the anchor is a:b, but libyaml ends it after the a, and returns the value ":b c". */
static void check_anchor(struct parser *p, const yaml_char_t *anchor)
{
    struct cursor c = {.at = text_at_event(p)};

    if (!is_plain(&p->event) || text_of(&p->event).size == 0)
        return;
    if (!cursor_skip(&c, "&") || !cursor_skip(&c, (const char *)anchor))
        return;
    if (*c.at == ':' || *c.at == '?')
        source_error(&p->tree->source, p->line, "use only letters, digits, - and _ in the name of an anchor");
}

static const struct tree_node *parse_node(struct parser *p, unsigned depth)
{
    if (p->event.type == YAML_ALIAS_EVENT)
        return parse_alias(p);
    const struct node_start start = start_of(&p->event);
    check_tag(p, start.tag);
    if (start.anchor == NULL)
        return start.parse(p, depth);
    check_anchor(p, start.anchor);

    /* The anchor is undefined until its node is complete, so the tree cannot have a cycle. */
    const struct view anchor = tree_new_scalar(p->tree, view_of_text((const char *)start.anchor), p->line)->text;
    definitions_set(&p->anchors, anchor, NULL);
    const struct tree_node *node = start.parse(p, depth);
    definitions_set(&p->anchors, anchor, node);
    return node;
}

/* ---- the file ---- */

const struct tree_node *import_parse_yaml(struct tree *t)
{
    struct parser p = {.tree = t, .at = t->source.text};
    const struct tree_node *root = NULL;
    const size_t excess_line = yaml_syntax_find_excess_directive(view_of_text(t->source.text));
    uint64_t documents = 0;

    if (excess_line != 0)
        source_refuse(&t->source, excess_line, "the %%TAG directives are too many or too long: remove them");
    CHECK_ALLOC(yaml_parser_initialize(&p.yaml));
    yaml_parser_set_input_string(&p.yaml, (const yaml_char_t *)t->source.text, strlen(t->source.text));
    while (next_event(&p) != YAML_STREAM_END_EVENT) {
        if (p.event.type != YAML_DOCUMENT_START_EVENT)
            continue;
        next_event(&p);
        if (is_null(&p.event)) /* an empty document, as after a final "---" */
            continue;
        documents++;
        if (t->args->document != 0 && documents != t->args->document)
            continue;
        if (root != NULL)
            refuse(&p, "a second YAML document begins here: select one with -document 1, -document 2 and so on");
        root = parse_node(&p, 0);
    }
    if (t->args->document > documents)
        refuse(&p, "the file ends before that document: use a lower -document");
    definitions_clear(&p.anchors);
    yaml_event_delete(&p.event);
    yaml_parser_delete(&p.yaml);
    return root != NULL ? root : tree_new_node(t, TREE_MAPPING, 1);
}

/* The check reads libyaml's events and builds no document, so it never expands an alias. */
#include "base/yaml_syntax.h"

#include <yaml.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/search_tree.h"

struct walk {
    unsigned depth;
    void *anchors; /* a search tree of the document's anchor names */
};

static size_t line_at(struct view text, size_t offset)
{
    size_t line = 1;

    CHECK(offset <= text.size);
    for (size_t at = 0; at < offset; at++)
        line += text.data[at] == '\n';
    return line;
}

static bool is_line_break(uint8_t byte)
{
    return byte == '\n' || byte == '\r';
}

/* libyaml also begins a line after a byte order mark, and after three characters beyond ASCII. */
static bool may_begin_line(struct view text, size_t at)
{
    return at == 0 || is_line_break(text.data[at - 1]) || text.data[at - 1] >= 0x80;
}

static bool is_long_directive(struct view rest)
{
    for (size_t at = 0; at <= YAML_DIRECTIVE_MAX_BYTES; at++)
        if (at == rest.size || is_line_break(rest.data[at]))
            return false;
    return true;
}

size_t yaml_syntax_find_excess_directive(struct view text)
{
    unsigned count = 0;

    for (size_t at = 0; at < text.size; at++) {
        const struct view rest = view_of(text.data + at, text.size - at);

        if (is_line_break(rest.data[0]) && view_starts_with(view_of(rest.data + 1, rest.size - 1), view_of_text("---")))
            count = 0;
        if (!may_begin_line(text, at) || !view_starts_with(rest, view_of_text("%TAG")))
            continue;
        count++;
        if (count > YAML_DIRECTIVES_MAX || is_long_directive(rest))
            return line_at(text, at);
    }
    return 0;
}

static size_t find_line(const yaml_parser_t *parser, struct view text)
{
    if (parser->error == YAML_READER_ERROR)
        return line_at(text, parser->problem_offset);
    /* libyaml notices a missing quote or colon only later. The context is where the text began. */
    const bool is_late =
        strstr(parser->problem, "end of stream") != NULL || strstr(parser->problem, "expected ':'") != NULL;
    return (is_late ? parser->context_mark.line : parser->problem_mark.line) + 1;
}

struct yaml_fault yaml_syntax_describe(const struct yaml_parser_s *parser, struct view text)
{
    CHECK_ALLOC(parser->error != YAML_MEMORY_ERROR);
    return (struct yaml_fault){.line = find_line(parser, text), .problem = parser->problem};
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void define_anchor(struct walk *w, const yaml_char_t *name)
{
    if (name == NULL || tfind(name, &w->anchors, compare_names) != NULL)
        return;
    CHECK_ALLOC(tsearch(xstrdup((const char *)name), &w->anchors, compare_names) != NULL);
}

/* Returns false for an alias without an anchor, which libyaml's parser accepts. */
static bool take_event(struct walk *w, const yaml_event_t *e)
{
    switch (e->type) {
    case YAML_ALIAS_EVENT:
        return tfind(e->data.alias.anchor, &w->anchors, compare_names) != NULL;
    case YAML_SCALAR_EVENT:
        define_anchor(w, e->data.scalar.anchor);
        break;
    case YAML_SEQUENCE_START_EVENT:
        define_anchor(w, e->data.sequence_start.anchor);
        w->depth++;
        break;
    case YAML_MAPPING_START_EVENT:
        define_anchor(w, e->data.mapping_start.anchor);
        w->depth++;
        break;
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        w->depth--;
        break;
    case YAML_DOCUMENT_END_EVENT:
        tdestroy(w->anchors, free);
        w->anchors = NULL;
        break;
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
    case YAML_DOCUMENT_START_EVENT:
        break;
    }
    return true;
}

static bool walk_events(struct walk *w, yaml_parser_t *parser, struct view text, struct yaml_fault *out)
{
    while (w->depth <= YAML_CHECK_DEPTH_MAX) {
        yaml_event_t event;

        if (!yaml_parser_parse(parser, &event)) {
            *out = yaml_syntax_describe(parser, text);
            return true;
        }
        const bool is_last = event.type == YAML_STREAM_END_EVENT;
        const bool is_valid = take_event(w, &event);
        const size_t line = event.start_mark.line + 1;

        yaml_event_delete(&event);
        if (!is_valid) {
            *out = (struct yaml_fault){.line = line, .problem = "found an alias without an anchor"};
            return true;
        }
        if (is_last)
            break;
    }
    return false;
}

bool yaml_syntax_find_fault(struct view text, struct yaml_fault *out)
{
    struct walk w = {};
    yaml_parser_t parser;

    if (text.size == 0 || yaml_syntax_find_excess_directive(text) != 0)
        return false;
    CHECK_ALLOC(yaml_parser_initialize(&parser));
    yaml_parser_set_input_string(&parser, text.data, text.size);
    const bool has_fault = walk_events(&w, &parser, text, out);
    tdestroy(w.anchors, free);
    yaml_parser_delete(&parser);
    return has_fault;
}

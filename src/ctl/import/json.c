/* Parses JSON [RFC 8259], with comments and trailing commas as in .NET. jansson keeps neither line
 * numbers nor the spelling of numbers, so this file parses the structure, and passes only single
 * scalars to jansson. Its error messages are not printed, because they quote the input. */
#include <jansson.h>

#include "ctl/import/import.h"

#define SPACE " \t\n"

struct parser {
    struct tree *tree;
    struct cursor cursor;
};

[[noreturn]]
static void refuse(const struct parser *p, const char *advice)
{
    if (*p->cursor.at == '\0')
        advice = "the file ends too early; check that it is complete";
    else if (*p->cursor.at == '/' || *p->cursor.at == '#')
        advice = "write a comment after // or between /* and */";
    source_refuse(&p->tree->source, p->cursor.line, "invalid JSON: %s", advice);
}

/* Returns false if no comment follows, or if the comment is never closed. */
static bool skip_comment(struct cursor *c)
{
    if (cursor_skip(c, "//")) {
        cursor_take(c, strcspn(c->at, "\n"));
        return true;
    }
    if (strncmp(c->at, "/*", 2) != 0)
        return false;

    const char *end = strstr(c->at + 2, "*/");
    if (end == NULL)
        return false;
    cursor_take(c, (size_t)(end + 2 - c->at));
    return true;
}

static void skip_space(struct cursor *c)
{
    do {
        cursor_take_any(c, SPACE);
    } while (skip_comment(c));
}

/* Skips white space, and then the punctuation mark if it follows. */
static bool skip_mark(struct parser *p, const char *mark)
{
    skip_space(&p->cursor);
    return cursor_skip(&p->cursor, mark);
}

/* Returns the size of the string that begins at `text`, with its quotes. */
static size_t measure_string(const char *text)
{
    size_t size = 1;

    while (text[size] != '"' && text[size] != '\0')
        size += text[size] == '\\' && text[size + 1] != '\0' ? 2 : 1;
    return size + (text[size] == '"');
}

static const struct tree_node *parse_string(struct parser *p)
{
    const size_t size = measure_string(p->cursor.at);
    json_auto_t *string = json_loadb(p->cursor.at, size, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);

    if (string == NULL)
        refuse(p, "close the string in this line, and write a backslash as \\\\, a tab as \\t and a newline as \\n");
    cursor_take(&p->cursor, size);
    return tree_new_scalar(p->tree, view_of(json_string_value(string), json_string_length(string)), p->cursor.line);
}

/* A word is a number, true, false or null. A number is valid even if jansson cannot store it. */
static bool is_valid_word(const char *text, size_t size)
{
    json_error_t error;
    json_auto_t *value = json_loadb(text, size, JSON_DECODE_ANY, &error);

    return value != NULL || (json_error_code(&error) == json_error_numeric_overflow && (size_t)error.position == size);
}

static const struct tree_node *parse_word(struct parser *p)
{
    const size_t size = strcspn(p->cursor.at, SPACE ",]}/");

    if (size == 0)
        refuse(p, "add the missing value, or remove the extra comma");
    if (!is_valid_word(p->cursor.at, size))
        source_error(&p->tree->source, p->cursor.line,
                     "invalid JSON: put the value in double quotes, or check -format");
    else if (cursor_skip(&p->cursor, "null"))
        return tree_new_node(p->tree, TREE_SCALAR, p->cursor.line);
    const struct view word = cursor_take(&p->cursor, size);
    return tree_new_scalar(p->tree, word, p->cursor.line);
}

static const struct tree_node *parse_name(struct parser *p)
{
    if (*p->cursor.at != '"')
        refuse(p, "put the name in double quotes");
    const struct tree_node *name = parse_string(p);
    if (!skip_mark(p, ":"))
        refuse(p, "add a colon after the name");
    return name;
}

static const struct tree_node *parse_value(struct parser *p, unsigned depth);

/* The cursor is after the opening bracket. */
static const struct tree_node *parse_container(struct parser *p, enum tree_kind kind, unsigned depth)
{
    struct tree_node *node = tree_new_node(p->tree, kind, p->cursor.line);
    const char *end = kind == TREE_MAPPING ? "}" : "]";

    tree_check_depth(p->tree, node, depth);
    while (!skip_mark(p, end)) {
        const struct tree_node *name = kind == TREE_MAPPING ? parse_name(p) : NULL;
        tree_add_child(p->tree, node, (struct tree_child){.name = name, .value = parse_value(p, depth + 1)});
        if (skip_mark(p, ","))
            continue;
        if (*p->cursor.at != *end)
            refuse(p, "add the missing comma or closing bracket");
    }
    if (kind == TREE_MAPPING)
        tree_finish_mapping(p->tree, node);
    return node;
}

static const struct tree_node *parse_value(struct parser *p, unsigned depth)
{
    if (skip_mark(p, "{"))
        return parse_container(p, TREE_MAPPING, depth);
    if (skip_mark(p, "["))
        return parse_container(p, TREE_LIST, depth);
    return *p->cursor.at == '"' ? parse_string(p) : parse_word(p);
}

const struct tree_node *import_parse_json(struct tree *t)
{
    struct parser p = {.tree = t, .cursor = {.at = t->source.text, .line = 1}};
    const struct tree_node *root = parse_value(&p, 0);

    skip_space(&p.cursor);
    if (*p.cursor.at != '\0')
        refuse(
            &p,
            "remove the text after the document, or import it separately; for JSON Lines, omit -format and the prefix");
    return root;
}

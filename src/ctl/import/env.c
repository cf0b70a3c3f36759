/* Parses .env files. The format has no specification, and sh, Docker Compose, python-dotenv and
 * Node's dotenv disagree about it. A wrong guess would silently change a password, so a form on
 * which they disagree is an error. The exceptions are common forms whose intention is clear:
 *
 *     A = two words & more    only sh fails
 *     A=["x","y"]             only sh removes the quotes
 *     A="one\ntwo"            only sh keeps the backslash; likewise for \r
 *     A="say \"x\""           only Node keeps the backslashes
 *     A=${EARLIER}/x          only Node does not expand it; likewise for ${B:-default}
 *     A=~/path                only sh expands it
 *     A= # comment            empty, as in sh and Node
 *     A='\\ ${B}'             literal, as in all but python-dotenv
 */
#include <stdlib.h>

#include "base/check.h"
#include "ctl/args/consent.h"
#include "ctl/import/definitions.h"
#include "ctl/import/import.h"
#include "ctl/limits.h"

#define BLANKS         " \t"
#define NO_BREAK_SPACE "\xc2\xa0" /* common in text that is copied from a web page */
#define IN_SHELL_NAME  "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define IN_NAME        IN_SHELL_NAME ".-"

struct parser {
    struct tree *tree;
    struct cursor cursor;
    struct bytes value; /* the value that is being parsed */
    struct definitions variables;
    struct key_names ignored_variables; /* those whose default differs from the environment */
};

static bool is_one_of(char c, const char *characters)
{
    return c != '\0' && strchr(characters, c) != NULL;
}

static void refuse(const struct parser *p, const char *message)
{
    source_error(&p->tree->source, p->cursor.line, "%s", message);
}

static void refuse_ambiguous(const struct parser *p, const char *form)
{
    source_error(&p->tree->source, p->cursor.line, "programs disagree about %s: write the exact value in single quotes",
                 form);
}

/* Returns whether only blanks and a comment remain in the line. */
static bool is_line_end(const char *text)
{
    const size_t blanks = strspn(text, BLANKS);

    return text[blanks] == '\0' || text[blanks] == '\n' || (blanks > 0 && text[blanks] == '#');
}

/* ---- parts of a value ---- */

static void append(struct parser *p, struct view text)
{
    bytes_append(&p->value, text.data, text.size);
}

/* sh and Docker Compose would use the environment's value. */
static void note_if_in_environment(struct parser *p, struct view name, struct view fallback)
{
    char *variable = memcpy(xcalloc(name.size + 1, 1), name.data, name.size);
    const char *value = getenv(variable);
    const bool differs = value != NULL && *value != '\0' && !view_equal(view_of_text(value), fallback);

    if (differs)
        key_names_add(&p->ignored_variables, name);
    free(variable);
}

/* Parses ":-TEXT", and returns false if something else follows the name. */
static bool parse_default(struct parser *p, struct view name, struct view *out)
{
    if (name.size == 0)
        return false;
    if (!cursor_skip(&p->cursor, ":-"))
        return false;
    *out = cursor_take(&p->cursor, strcspn(p->cursor.at, "{}$`\\'\"#\n"));
    return true;
}

/* The cursor is after "${". raftctl's own environment is never used. */
static void parse_reference(struct parser *p)
{
    const struct view name = cursor_take_any(&p->cursor, IN_SHELL_NAME);
    const struct tree_node *value = definitions_find(&p->variables, name);
    struct view fallback = view_of_text("");
    const bool has_default = parse_default(p, name, &fallback);
    bool is_valid = false;

    if (value != NULL || has_default)
        is_valid = cursor_skip(&p->cursor, "}");
    if (!is_valid)
        refuse(p, "${...} must contain a name that an earlier line sets, or NAME:-TEXT with plain text: write the "
                  "exact value in single quotes");
    else if (value == NULL)
        note_if_in_environment(p, name, fallback);
    if (value != NULL && value->text.size > 0)
        append(p, value->text);
    else
        append(p, fallback);
}

/* Parses a reference or one character, outside single quotes. */
static void parse_expandable(struct parser *p)
{
    const char *at = p->cursor.at;

    if (cursor_skip(&p->cursor, "${")) {
        parse_reference(p);
        return;
    }
    if (at[0] == '$' && is_one_of(at[1], IN_SHELL_NAME "([$@*#?!-"))
        refuse(p, "programs disagree about $: put the value in single quotes, or write ${NAME} for a variable");
    else if (at[0] == '`')
        refuse_ambiguous(p, "backticks");
    append(p, cursor_take(&p->cursor, 1));
}

static void parse_in_double_quotes(struct parser *p)
{
    if (p->cursor.at[0] == '\\' && is_one_of(p->cursor.at[1], "abftv0\\$'\n")) {
        refuse_ambiguous(p, "this backslash escape");
        cursor_take(&p->cursor, 2);
        return;
    }
    if (cursor_skip(&p->cursor, "\\n"))
        bytes_append_char(&p->value, '\n');
    else if (cursor_skip(&p->cursor, "\\r"))
        bytes_append_char(&p->value, '\r');
    else if (cursor_skip(&p->cursor, "\\\""))
        bytes_append_char(&p->value, '"');
    else
        parse_expandable(p);
}

/* ---- values ---- */

static void parse_quoted(struct parser *p)
{
    const size_t first_line = p->cursor.line;
    const char quote = *p->cursor.at;

    cursor_take(&p->cursor, 1);
    while (*p->cursor.at != quote) {
        if (*p->cursor.at == '\0')
            source_refuse(&p->tree->source, first_line, "the quoted value does not end: add the closing quote");
        if (quote == '"')
            parse_in_double_quotes(p);
        else
            append(p, cursor_take(&p->cursor, 1));
    }
    cursor_take(&p->cursor, 1);
    if (!is_line_end(p->cursor.at))
        source_error(&p->tree->source, first_line,
                     "text follows the closing quote in line %zu: enclose the whole value in one pair of quotes, of a "
                     "kind that it does not contain",
                     p->cursor.line);
}

/* Recognizes the values in "A=1 B=2", "A=1;" and "A=1; export A", which sh ends after the 1. A
 * connection string, as in "A=host=db port=5432", does not match. */
static bool ends_early_in_shell(const char *value)
{
    const char *end = value + strcspn(value, BLANKS ";=\n");
    const char *next = end + strspn(end, BLANKS ";");
    const size_t name_size = strspn(next, IN_SHELL_NAME);

    if (*end == ';' && (is_line_end(end + 1) || strncmp(next, "export ", strlen("export ")) == 0))
        return true;
    return name_size > 0 && next[name_size] == '=';
}

static void parse_unquoted(struct parser *p)
{
    const bool is_json = is_one_of(*p->cursor.at, "[{");

    if (ends_early_in_shell(p->cursor.at))
        refuse(p, "programs disagree about where this value ends: write only one NAME=VALUE per line, or put the "
                  "value in single quotes");
    while (!is_line_end(p->cursor.at)) {
        append(p, cursor_take_any(&p->cursor, BLANKS));
        if (*p->cursor.at == '#')
            refuse(p, "programs disagree about #: put the value in single quotes, or a space before a comment");
        if (strncmp(p->cursor.at, NO_BREAK_SPACE, strlen(NO_BREAK_SPACE)) == 0)
            refuse_ambiguous(p, "an unquoted no-break space");
        if (*p->cursor.at == '\\')
            refuse_ambiguous(p, "an unquoted backslash");
        if (is_one_of(*p->cursor.at, "'\"") && !is_json)
            refuse(p, "programs disagree about a quote within a value: enclose the value in the other kind of quotes");
        parse_expandable(p);
    }
    /* In A=["x #y"], the apparent comment holds the end of the value. */
    if (is_json && is_one_of(p->cursor.at[strcspn(p->cursor.at, "]}\n")], "]}"))
        refuse_ambiguous(p, "a # within brackets");
}

static void parse_value(struct parser *p)
{
    bytes_reset(&p->value);
    if (is_line_end(p->cursor.at))
        return;
    cursor_take_any(&p->cursor, BLANKS);
    if (is_one_of(*p->cursor.at, "'\""))
        parse_quoted(p);
    else
        parse_unquoted(p);
}

/* ---- lines ---- */

/* Parses "NAME=" or "export NAME=", or returns NULL. */
static const struct tree_node *parse_name(struct parser *p)
{
    if (cursor_skip(&p->cursor, "export ") || cursor_skip(&p->cursor, "export\t"))
        cursor_take_any(&p->cursor, BLANKS);
    const struct view name = cursor_take_any(&p->cursor, IN_NAME);
    cursor_take_any(&p->cursor, BLANKS);
    if (cursor_skip(&p->cursor, "="))
        return tree_new_scalar(p->tree, name, p->cursor.line);
    refuse(p, "expected NAME=VALUE, with only ASCII letters, digits and _ . - in the name: correct the line, quote "
              "a value that has several lines, or check -format");
    return NULL;
}

static const struct tree_node *copy_value(struct parser *p)
{
    if (p->value.overflow)
        source_refuse(&p->tree->source, p->cursor.line, "the value is larger than any cluster accepts: remove it");
    return tree_new_scalar(p->tree, bytes_view(&p->value), p->cursor.line);
}

static struct tree_child parse_assignment(struct parser *p, const struct tree_node *name)
{
    parse_value(p);
    const struct tree_node *value = copy_value(p);
    definitions_set(&p->variables, name->text, value);
    /* raftctl run removes one final newline, so such a value is stored with a second one. */
    if (value->text.size > 0 && value->text.data[value->text.size - 1] == '\n') {
        bytes_append_char(&p->value, '\n');
        value = copy_value(p);
    }
    return (struct tree_child){.name = name, .value = value};
}

static void parse_line(struct parser *p, struct tree_node *mapping)
{
    const struct tree_node *name = parse_name(p);

    if (name != NULL)
        tree_add_child(p->tree, mapping, parse_assignment(p, name));
}

const struct tree_node *import_parse_env(struct tree *t)
{
    struct parser p = {.tree = t, .cursor = {.at = t->source.text, .line = 1}, .value.limit = OPTIONS_VALUE_SIZE_MAX};
    struct tree_node *mapping = tree_new_node(t, TREE_MAPPING, 1);

    for (;;) {
        cursor_take_any(&p.cursor, BLANKS "\n");
        if (*p.cursor.at == '\0')
            break;
        if (*p.cursor.at != '#')
            parse_line(&p, mapping);
        cursor_take(&p.cursor, strcspn(p.cursor.at, "\n"));
    }
    definitions_clear(&p.variables);
    bytes_clear(&p.value);
    tree_finish_mapping(t, mapping);
    /* After an error, an apparent name may be part of a secret value, and must not be printed. */
    source_exit_if_invalid(&t->source);
    if (p.ignored_variables.count > 0)
        consent_object_unless_forced(t->args, PROBLEM_INCOMPLETE,
                                     "the environment sets %s, but import would store the default after :- instead: "
                                     "write the value in the file, or unset the variable",
                                     p.ignored_variables.text);
    return mapping;
}

/* Parses Java's properties files by the rules of java.util.Properties.load. Spring Boot adds one
 * rule: the comment #--- separates documents, which usually belong to different profiles. */
#include <err.h>

#include "base/text.h"
#include "base/unicode.h"
#include "ctl/import/definitions.h"
#include "ctl/import/import.h"
#include "ctl/limits.h"

#define BLANKS      " \t\f"
#define UNIT_DIGITS 4 /* in a Unicode escape */

struct parser {
    struct tree *tree;
    struct cursor cursor;
    struct bytes entry; /* a line and its continuation lines, joined and NUL-terminated */
    size_t entry_line;
    uint64_t document; /* that of the entry, counted from 1; empty documents do not count */
    bool has_document_ended;
    struct definitions names;
    size_t repeated_names;
};

/* ---- lines ---- */

static bool is_continued(struct view line)
{
    size_t backslashes = 0;

    while (backslashes < line.size && line.data[line.size - 1 - backslashes] == '\\')
        backslashes++;
    return backslashes % 2 == 1;
}

/* Within a block of comments, the hyphens are only decoration. */
static bool separates_documents(struct view comment, struct view previous_line)
{
    if (view_starts_with(previous_line, view_of(comment.data, 1)))
        return false;
    comment = text_trim(comment, BLANKS);
    return view_equal(comment, view_of_text("#---")) || view_equal(comment, view_of_text("!---"));
}

/* Returns false at the end of the file. */
static bool read_entry(struct parser *p)
{
    struct view line = view_of_text("");

    bytes_reset(&p->entry);
    while (*p->cursor.at != '\0') {
        const struct view previous_line = line;
        const bool is_indented = cursor_take_any(&p->cursor, BLANKS).size > 0;
        const bool is_comment = p->entry.size == 0 && strspn(p->cursor.at, "#!") > 0;

        if (p->entry.size == 0)
            p->entry_line = p->cursor.line;
        line = cursor_take(&p->cursor, strcspn(p->cursor.at, "\n"));
        (void)cursor_skip(&p->cursor, "\n");
        if (is_comment) {
            if (!is_indented && separates_documents(line, previous_line))
                p->has_document_ended = true;
        } else if (is_continued(line)) {
            bytes_append(&p->entry, line.data, line.size - 1);
        } else {
            bytes_append(&p->entry, line.data, line.size);
            if (p->entry.size > 0)
                break;
        }
    }
    bytes_append_char(&p->entry, '\0');
    return p->entry.size > 1;
}

/* ---- escapes ---- */

/* Parses a Unicode escape, or returns false if none follows. */
static bool parse_unit(struct cursor *c, uint32_t *unit)
{
    uint32_t value = 0;

    if (!cursor_skip(c, "\\u"))
        return false;
    for (int i = 0; i < UNIT_DIGITS; i++) {
        const int digit = text_hex_value((uint8_t)*c->at);

        if (digit < 0)
            return false;
        value = value << 4 | (uint32_t)digit;
        cursor_take(c, 1);
    }
    *unit = value;
    return true;
}

static void parse_unicode(struct parser *p, struct cursor *c, struct bytes *out)
{
    uint32_t units[2] = {};
    uint8_t utf8[UNICODE_UTF8_MAX_BYTES] = {};

    if (!parse_unit(c, &units[0]))
        source_error(&p->tree->source, c->line,
                     "a backslash and u need four hexadecimal digits: add them, or double the backslash");
    struct cursor after_pair = *c;
    (void)parse_unit(&after_pair, &units[1]);
    const uint32_t joined = unicode_join_surrogates(units);
    if (joined != 0)
        *c = after_pair;
    bytes_append(out, utf8, unicode_encode(joined != 0 ? joined : units[0], utf8));
}

static char unescape(char c)
{
    static const char letters[] = "tnfr", controls[] = "\t\n\f\r";
    const char *letter = strchr(letters, c);

    if (letter == NULL)
        return c;
    return controls[letter - letters];
}

/* Parses up to the end of the entry, or up to one of the `terminators` without a backslash. */
static const struct tree_node *parse_text(struct parser *p, struct cursor *c, const char *terminators)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    while (*c->at != '\0' && strchr(terminators, *c->at) == NULL) {
        if (c->at[0] != '\\')
            bytes_append_char(&text, (char)cursor_take(c, 1).data[0]);
        else if (c->at[1] == 'u')
            parse_unicode(p, c, &text);
        else /* read_entry leaves no single backslash at the end */
            bytes_append_char(&text, unescape((char)cursor_take(c, 2).data[1]));
    }
    if (!text_is_utf8(bytes_view(&text)))
        source_error(&p->tree->source, c->line, "an escape is half of a surrogate pair: add the other half");
    return tree_new_scalar(p->tree, bytes_view(&text), c->line);
}

/* ---- entries ---- */

/* The name is not printed, because it may be a line of a secret that lacks a backslash. */
static void warn_if_repeated(struct parser *p, const struct tree_node *name)
{
    const struct tree_node *earlier = definitions_find(&p->names, name->text);

    if (earlier != NULL && ++p->repeated_names <= IMPORT_WARNINGS_MAX)
        source_warn(&p->tree->source, name->line, "this name is also set in line %zu; the last value is used",
                    earlier->line);
    definitions_set(&p->names, name->text, name);
}

static struct tree_child parse_entry(struct parser *p)
{
    struct cursor c = {.at = (const char *)p->entry.data, .line = p->entry_line};
    const struct tree_node *name = parse_text(p, &c, BLANKS "=:");

    warn_if_repeated(p, name);
    cursor_take_any(&c, BLANKS);
    if (*c.at == '=' || *c.at == ':')
        cursor_take(&c, 1);
    cursor_take_any(&c, BLANKS);
    return (struct tree_child){.name = name, .value = parse_text(p, &c, ""), .rank = SIZE_MAX - p->entry_line};
}

const struct tree_node *import_parse_properties(struct tree *t)
{
    struct parser p = {.tree = t,
                       .cursor = {.at = t->source.text, .line = 1},
                       .entry.limit = BYTES_NO_LIMIT,
                       .has_document_ended = true};
    struct tree_node *mapping = tree_new_node(t, TREE_MAPPING, 1);

    while (read_entry(&p)) {
        p.document += p.has_document_ended;
        p.has_document_ended = false;
        if (t->args->document == 0 && p.document > 1)
            source_refuse(&t->source, p.entry_line,
                          "a second Spring document begins here: select one with -document N, or remove the "
                          "preceding --- comment to merge them");
        if (t->args->document == 0 || t->args->document == p.document)
            tree_add_child(t, mapping, parse_entry(&p));
    }
    if (t->args->document > p.document)
        source_refuse(&t->source, p.cursor.line, "the file has too few documents: use a lower -document");
    if (p.repeated_names > IMPORT_WARNINGS_MAX)
        warnx("warning: %zu lines in total repeat a name", p.repeated_names);
    definitions_clear(&p.names);
    bytes_clear(&p.entry);
    tree_finish_mapping(t, mapping);
    source_exit_if_invalid(&t->source);
    return mapping;
}

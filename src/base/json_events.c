/* jansson keeps neither line numbers nor the spelling of numbers, so this file parses the
 * structure, and passes only single scalars to jansson. Its error messages are not used, because
 * they quote the input. */
#include "base/json_events.h"

#include <jansson.h>

#define SPACE " \t\n"

static enum json_event fail(struct json_events *e, const char *advice)
{
    if (*e->cursor.at == '\0')
        advice = "the text ends too early; check that it is complete";
    else if (*e->cursor.at == '/' || *e->cursor.at == '#')
        advice = "write a comment after // or between /* and */";
    e->advice = advice;
    return JSON_EVENT_FAULT;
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
static bool skip_mark(struct cursor *c, const char *mark)
{
    skip_space(c);
    return cursor_skip(c, mark);
}

/* Returns the size of the string that begins at `text`, with its quotes. */
static size_t measure_string(const char *text)
{
    size_t size = 1;

    while (text[size] != '"' && text[size] != '\0')
        size += text[size] == '\\' && text[size + 1] != '\0' ? 2 : 1;
    return size + (text[size] == '"');
}

static enum json_event read_string(struct json_events *e, enum json_event event)
{
    const size_t size = measure_string(e->cursor.at);
    json_auto_t *string = json_loadb(e->cursor.at, size, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);

    if (string == NULL)
        return fail(e,
                    "close the string in this line, and write a backslash as \\\\, a tab as \\t and a newline as \\n");
    cursor_take(&e->cursor, size);
    bytes_append(&e->text, json_string_value(string), json_string_length(string));
    return event;
}

/* A word is a number, true, false or null. A number is valid even if jansson cannot store it. */
static bool is_valid_word(const char *text, size_t size)
{
    json_error_t error;
    json_auto_t *value = json_loadb(text, size, JSON_DECODE_ANY, &error);

    return value != NULL || (json_error_code(&error) == json_error_numeric_overflow && (size_t)error.position == size);
}

static enum json_event read_word(struct json_events *e)
{
    const size_t size = strcspn(e->cursor.at, SPACE ",]}/");

    if (size == 0)
        return fail(e, "add the missing value, or remove the extra comma");
    const struct view word = cursor_take(&e->cursor, size);
    if (!is_valid_word((const char *)word.data, size)) {
        e->advice = "put the value in double quotes";
        return JSON_EVENT_BAD_SCALAR;
    }
    if (!view_equal(word, view_of_text("null")))
        bytes_append(&e->text, word.data, size);
    return JSON_EVENT_SCALAR;
}

static enum json_event read_value(struct json_events *e)
{
    if (skip_mark(&e->cursor, "{")) {
        bytes_append_char(&e->closers, '}');
        return JSON_EVENT_MAPPING;
    }
    if (skip_mark(&e->cursor, "[")) {
        bytes_append_char(&e->closers, ']');
        return JSON_EVENT_LIST;
    }
    return *e->cursor.at == '"' ? read_string(e, JSON_EVENT_SCALAR) : read_word(e);
}

/* Reads the beginning of the next element of the innermost object or array, or its end. */
static enum json_event read_element(struct json_events *e)
{
    const char closer[] = {(char)e->closers.data[e->closers.size - 1], '\0'};
    const bool is_first = e->last == JSON_EVENT_MAPPING || e->last == JSON_EVENT_LIST;
    const bool is_separated = is_first || skip_mark(&e->cursor, ",");

    if (skip_mark(&e->cursor, closer)) {
        e->closers.size--;
        return JSON_EVENT_CLOSE;
    }
    if (!is_separated)
        return fail(e, "add the missing comma or closing bracket");
    if (closer[0] == ']')
        return read_value(e);
    if (*e->cursor.at != '"')
        return fail(e, "put the name in double quotes");
    return read_string(e, JSON_EVENT_NAME);
}

static enum json_event read_event(struct json_events *e)
{
    if (e->last == JSON_EVENT_END) /* nothing has been read yet */
        return read_value(e);
    if (e->last == JSON_EVENT_NAME)
        return skip_mark(&e->cursor, ":") ? read_value(e) : fail(e, "add a colon after the name");
    if (e->closers.size > 0)
        return read_element(e);
    skip_space(&e->cursor);
    if (*e->cursor.at != '\0')
        return fail(e, "remove the text after the document");
    return JSON_EVENT_END;
}

void json_events_init(struct json_events *e, const char *plain_text)
{
    *e = (struct json_events){.cursor = {.at = plain_text, .line = 1},
                              .text.limit = BYTES_NO_LIMIT,
                              .closers.limit = BYTES_NO_LIMIT,
                              .last = JSON_EVENT_END};
}

enum json_event json_events_next(struct json_events *e)
{
    bytes_reset(&e->text);
    e->last = read_event(e);
    return e->last;
}

size_t json_events_depth(const struct json_events *e)
{
    return e->closers.size;
}

void json_events_clear(struct json_events *e)
{
    bytes_clear(&e->text);
    bytes_clear(&e->closers);
}

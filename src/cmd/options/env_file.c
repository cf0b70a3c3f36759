#include "cmd/options/env_file.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/text.h"
#include "base/text_file.h"
#include "cmd/limits.h"

#define BLANKS     " \t"
#define LINE_ENDS  "\r\n"
#define NAME_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

/* ---- a line; each function takes what it reads off the text *at ---- */

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

static bool ends_line(char c)
{
    return c == '\0' || is_one_of(c, LINE_ENDS);
}

/* Before version 254 systemd continues a comment that ends with a backslash, and later it does not.
 * That makes no difference if another comment or an empty line follows. */
static enum err take_comment(const char **at, struct why *why)
{
    const char *end = *at + strcspn(*at, LINE_ENDS);

    *at = end;
    if (end[-1] != '\\' || *end == '\0')
        return 0;
    const char *next = end + 1 + strspn(end + 1, BLANKS);
    if (ends_line(*next) || is_one_of(*next, "#;"))
        return 0;
    return why_set(why, ERR_INVALID, "the comment ends with a backslash, which hides the next line from systemd");
}

static enum err take_name(const char **at, char name[ENV_FILE_NAME_MAX + 1], struct why *why)
{
    const struct view word = view_of(*at, strspn(*at, NAME_BYTES));
    const char *next = *at + word.size + strspn(*at + word.size, BLANKS);

    if (*next != '=' && view_equal(word, view_of_text("export")))
        return why_set(why, ERR_INVALID, "systemd ignores a line with \"export\": write NAME=VALUE alone");
    if (*next != '=' || word.size == 0 || isdigit(word.data[0]))
        return why_set(why, ERR_INVALID, "systemd ignores this line: write NAME=VALUE, or # before a comment");
    if (text_copy(name, ENV_FILE_NAME_MAX + 1, word) != 0)
        return why_set(why, ERR_INVALID, "a variable name must be at most %u characters", ENV_FILE_NAME_MAX);
    *at = next + 1;
    return 0;
}

/* A backslash is special only between double quotes, and there as in sh. */
static enum err take_quoted(const char **at, struct bytes *value, struct why *why)
{
    const char quote = **at;
    const char *c = *at + 1;

    for (; *c != quote; c++) {
        const bool escapes = quote == '"' && c[0] == '\\' && is_one_of(c[1], "\"\\`$\n");

        if (*c == '\0')
            return why_set(why, ERR_INVALID, "unterminated quote: the value would include the rest of the file");
        if (escapes)
            c++;
        if (!escapes || *c != '\n')
            bytes_append_char(value, *c);
    }
    *at = c + 1;
    return 0;
}

/* Takes the rest of the line, without its last blanks. A backslash keeps the next character, or
 * continues the line. */
static void take_unquoted(const char **at, struct bytes *value)
{
    const char *c = *at;
    size_t kept = value->size;

    while (!ends_line(*c)) {
        const bool escapes = c[0] == '\\';

        if (escapes)
            c++;
        if (!ends_line(*c))
            bytes_append_char(value, *c);
        if (escapes || !is_one_of(*c, BLANKS))
            kept = value->size;
        if (*c != '\0')
            c++;
    }
    value->size = kept;
    *at = c;
}

/* Quotes count only before the first character that has none. */
static enum err take_value(const char **at, struct bytes *value, struct why *why)
{
    *at += strspn(*at, BLANKS);
    while (is_one_of(**at, "\"'")) {
        if (take_quoted(at, value, why) != 0)
            return ERR_INVALID;
        *at += strspn(*at, BLANKS);
    }
    take_unquoted(at, value);
    bytes_append_char(value, '\0');
    return 0;
}

static enum err take_line(const char **at, struct why *why)
{
    char name[ENV_FILE_NAME_MAX + 1] = "";
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};
    enum err err = 0;

    if (is_one_of(**at, "#;"))
        return take_comment(at, why);
    if (take_name(at, name, why) != 0)
        return ERR_INVALID;
    err = take_value(at, &value, why);
    if (err == 0 && setenv(name, (const char *)value.data, 1) != 0)
        DIE("no memory for a variable");
    return err;
}

/* ---- the file ---- */

static unsigned line_of(const char *text, const char *place)
{
    unsigned line = 1;

    for (const char *c = text; c < place; c++)
        if (*c == '\n')
            line++;
    return line;
}

/* To systemd a byte-order mark is a part of the first name, so it skips that line. Only an empty
 * line can be spared, or a comment without "=", after which systemd would read a value. */
static enum err check_mark(enum unicode_mark mark, const char *text, struct why *why)
{
    if (unicode_is_utf16(mark))
        return why_set(why, ERR_INVALID, "systemd rejects UTF-16: save the file as UTF-8, without a byte-order mark");
    if (mark == UNICODE_UNMARKED || ends_line(*text))
        return 0;
    if (is_one_of(*text, "#;") && text[strcspn(text, "=" LINE_ENDS)] != '=')
        return 0;
    return why_set(why, ERR_INVALID, "systemd ignores a line after a byte-order mark: save the file without it");
}

static enum err take_lines(const char *path, const struct text_file *file, struct why *why)
{
    const char *text = (const char *)file->text.data, *at = text, *line = text;
    struct why fault = {};
    enum err err = check_mark(file->mark, text, &fault);

    while (err == 0) {
        at += strspn(at, BLANKS LINE_ENDS);
        if (*at == '\0')
            return 0;
        line = at;
        err = take_line(&at, &fault);
    }
    return why_set(why, err, "%s:%u: %s", path, line_of(text, line), fault.text);
}

enum err env_file_load(const char *path, struct why *why)
{
    text_file_auto_t file = {};
    struct why cause;
    const enum err err = strcmp(path, "-") == 0
                             ? text_file_read(&file, STDIN_FILENO, ENV_FILE_MAX_BYTES, TEXT_FILE_STRICT, &cause)
                             : text_file_load(&file, path, ENV_FILE_MAX_BYTES, TEXT_FILE_STRICT, &cause);

    if (err != 0)
        return why_set(why, ERR_INVALID, "-env-file %s cannot be read: %s", path, cause.text);
    return take_lines(path, &file, why);
}

/* Encodings and line endings are converted here, so that the parsers see only one form of text. */
#include "ctl/import/source.h"

#include <err.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text_file.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"

/* ---- messages ---- */

[[gnu::format(printf, 4, 0)]]
static void report(const char *effect, const struct source *s, size_t line, const char *format, va_list arguments)
{
    bytes_auto_t message = {.limit = BYTES_NO_LIMIT};
    char *cause = NULL;

    CHECK_ALLOC(vasprintf(&cause, format, arguments) >= 0);
    visible_append(&message, view_of_text(s->name));
    bytes_printf(&message, ", line %zu: ", line);
    visible_append(&message, view_of_text(cause));
    warnx("%s: %.*s", effect, (int)message.size, message.data);
    free(cause);
}

void source_warn(const struct source *s, size_t line, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    report("warning", s, line, format, arguments);
    va_end(arguments);
}

void source_error(struct source *s, size_t line, const char *format, ...)
{
    va_list arguments;

    if (line == s->error_line)
        return;
    s->error_line = line;
    s->error_count++;
    if (s->error_count > UNUSABLE_KEYS_SHOWN_MAX)
        source_refuse(s, line, "too many errors: check -format");
    va_start(arguments, format);
    report("nothing was written", s, line, format, arguments);
    va_end(arguments);
}

void source_exit_if_invalid(const struct source *s)
{
    if (s->error_count > 0)
        exit(EXIT_REFUSED);
}

void source_refuse(const struct source *s, size_t line, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    report("nothing was written", s, line, format, arguments);
    va_end(arguments);
    exit(EXIT_REFUSED);
}

/* ---- the text ---- */

void source_open(struct source *s, const char *path)
{
    const bool is_input = strcmp(path, "-") == 0;
    text_file_auto_t file = {};
    struct why why;
    const enum err err = is_input ? text_file_read(&file, STDIN_FILENO, IMPORT_TEXT_MAX_BYTES, TEXT_FILE_STRICT, &why)
                                  : text_file_load(&file, path, IMPORT_TEXT_MAX_BYTES, TEXT_FILE_STRICT, &why);

    *s = (struct source){.name = is_input ? "standard input" : path};
    if (err == ERR_TOO_LONG)
        errx(EXIT_REFUSED, "nothing was written: %s is larger than %u MiB: split it", s->name, IMPORT_TEXT_MAX_MIB);
    if (err == ERR_MALFORMED)
        source_refuse(s, file.invalid_line, UNICODE_NOT_TEXT);
    if (err != 0)
        errx(EXIT_LOCAL_ERROR, "%s: %s", s->name, why.text);
    s->text = plain_text_new(file.text);
}

void source_close(struct source *s)
{
    free(s->text);
}

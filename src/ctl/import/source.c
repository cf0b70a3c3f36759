/* Encodings and line endings are converted here, so that the parsers see only one form of text. */
#include "ctl/import/source.h"

#include <err.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/check.h"
#include "base/text.h"
#include "base/unicode.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/spool.h"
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

    if (s->wrong_format != NULL)
        source_refuse(s, line, "%s", s->wrong_format);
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

/* ---- ISO 8859-1 ---- */

/* A UTF-8 sequence indicates mixed encodings, a C1 control character a Windows code page, and a NUL
 * UTF-16. */
static bool is_latin1(struct view text)
{
    if (memchr(text.data, '\0', text.size) != NULL)
        return false;
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] >= 0x80 && text.data[i] < 0xa0)
            return false;
        if (text_utf8_length(view_of(text.data + i, text.size - i)) > 1)
            return false;
    }
    return true;
}

static void convert_latin1(struct bytes *out, struct view text)
{
    for (size_t i = 0; i < text.size; i++)
        unicode_append_character(out, text.data[i]);
}

/* ---- the text ---- */

void source_open(struct source *s, const char *path, enum source_encodings encodings)
{
    bytes_auto_t converted = {.limit = BYTES_NO_LIMIT};
    struct spool file;

    spool_open_file(&file, path);
    *s = (struct source){.name = file.name};
    struct reader *reader = spool_reader(&file);
    const bool is_too_large = reader_has(reader, IMPORT_TEXT_MAX_BYTES + 1);
    reader_free(reader);
    if (is_too_large)
        errx(EXIT_REFUSED, "nothing was written: %s is larger than %u MiB: split it", s->name, IMPORT_TEXT_MAX_MIB);
    spool_map(&file);

    size_t invalid_line = 0;
    s->text = plain_text_new(file.content, &invalid_line);
    if (s->text == NULL && encodings == SOURCE_ALSO_LATIN1 && is_latin1(file.content)) {
        warnx("warning: the file is not UTF-8, and is read as ISO 8859-1; convert any other encoding with iconv");
        convert_latin1(&converted, file.content);
        s->text = plain_text_new(bytes_view(&converted), &invalid_line);
    }
    if (s->text == NULL)
        source_refuse(s, invalid_line, "this is not UTF-8 text: save the file as UTF-8, or convert it with iconv");
    spool_close(&file);
}

void source_close(struct source *s)
{
    free(s->text);
}

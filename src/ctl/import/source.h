/* source.h -- the text of a file for import -format, and messages that point to one of its lines.
 * A message may contain a name from the file, but never a value, because values may be secret. */
#ifndef CTL_IMPORT_SOURCE_H
#define CTL_IMPORT_SOURCE_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/plain_text.h"

struct source {
    const char *name;
    char *text;         /* a plain text (plain_text.h) */
    size_t error_count; /* the number of errors that source_error has printed */
    size_t error_line;  /* the line of the last of those errors */
};

/* Reads the file, or standard input for "-". Exits unless it is text (text_file.h). */
void source_open(struct source *s, const char *path);
void source_close(struct source *s);

/* These functions print a message with the file's name and the line, and escape any control
 * characters in it. source_refuse then exits with EXIT_REFUSED. source_error returns, so that one
 * run reports many lines, and source_exit_if_invalid exits later. */
[[gnu::format(printf, 3, 4)]]
void source_error(struct source *s, size_t line, const char *format, ...);
void source_exit_if_invalid(const struct source *s);
[[gnu::format(printf, 3, 4)]]
void source_warn(const struct source *s, size_t line, const char *format, ...);
[[gnu::format(printf, 3, 4), noreturn]]
void source_refuse(const struct source *s, size_t line, const char *format, ...);

#endif

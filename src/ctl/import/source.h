/* source.h -- the text of a file for import -format, and messages that point to one of its lines.
 * A message may contain a name from the file, but never a value, because values may be secret. */
#ifndef CTL_IMPORT_SOURCE_H
#define CTL_IMPORT_SOURCE_H

#include <stddef.h>

#include "base/bytes.h"

struct source {
    const char *name;
    /* Valid UTF-8 without a byte-order mark. Lines end with LF, and the only NUL is at the end. */
    char *text;
    size_t error_count, error_line; /* how many source_error has printed, and the last one's line */
};

/* A position in a source's text. */
struct cursor {
    const char *at;
    size_t line; /* the first line is 1 */
};

/* Reads the file, or standard input for "-". Exits unless it is text in UTF-8, or in UTF-16 with a
 * byte-order mark. */
void source_open(struct source *s, const char *path);
void source_close(struct source *s);

/* These functions print a message with the file's name and the line, and escape any control
 * characters in it. source_refuse then exits with EXIT_REFUSED. source_error returns, so that one
 * run reports many lines, and source_exit_if_invalid exits later. */
void source_error(struct source *s, size_t line, const char *format, ...) __attribute__((format(printf, 3, 4)));
void source_exit_if_invalid(const struct source *s);
void source_warn(const struct source *s, size_t line, const char *format, ...) __attribute__((format(printf, 3, 4)));
_Noreturn void source_refuse(const struct source *s, size_t line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Advances by `size` bytes, and returns them. */
struct view cursor_take(struct cursor *c, size_t size);
/* Advances past any number of the `characters`, and returns them. */
struct view cursor_take_any(struct cursor *c, const char *characters);
/* Advances past `word`, or returns false if it does not follow. */
bool cursor_skip(struct cursor *c, const char *word);

#endif

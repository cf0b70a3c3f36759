/* plain_text.h -- the one form of text that the parsers read: valid UTF-8 without a
 * byte-order mark, whose lines end with LF, and whose only NUL is at the end. */
#ifndef BASE_PLAIN_TEXT_H
#define BASE_PLAIN_TEXT_H

#include <stddef.h>

#include "base/bytes.h"

/* A position in a plain text. */
struct cursor {
    const char *at;
    size_t line; /* the first line is 1 */
};

/* Converts the line ends of a text that text_file.h has decoded. The caller frees the result. */
char *plain_text_new(struct view text);

/* Advances by `size` bytes, and returns them. */
struct view cursor_take(struct cursor *c, size_t size);
/* Advances past any number of the `characters`, and returns them. */
struct view cursor_take_any(struct cursor *c, const char *characters);
/* Advances past `word`, or returns false if it does not follow. */
bool cursor_skip(struct cursor *c, const char *word);

#endif

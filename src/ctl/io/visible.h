/* visible.h -- prints the text of other users so that it stays text on a terminal.
 *
 * A character that moves the cursor, begins an escape sequence or turns the direction of writing
 * could make the history seem to say something else. Each of its bytes is printed as \xNN, and so
 * is a byte that is not UTF-8. */
#ifndef CTL_IO_VISIBLE_H
#define CTL_IO_VISIBLE_H

#include <stddef.h>

#include "base/bytes.h"

void visible_print(struct view text);                     /* within a line: a tab stays */
void visible_print_text(const char *text);                /* the same */
void visible_append(struct bytes *out, struct view text); /* for a column: no tab stays */
/* In quotes, with \n, \t, \" and \\. Of a text with more characters than `most` it prints the
 * beginning, and then the size. */
void visible_print_quoted(struct view text, size_t most);

#endif

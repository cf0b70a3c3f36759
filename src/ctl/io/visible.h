/* visible.h -- escapes text from other users, so that a terminal displays it as plain text.
 *
 * A character that moves the cursor, begins an escape sequence or changes the writing direction
 * could falsify the displayed history. Each byte of such a character is printed as \xNN, and so is
 * any byte that is not valid UTF-8. */
#ifndef CTL_IO_VISIBLE_H
#define CTL_IO_VISIBLE_H

#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"

void visible_print(struct view text);                     /* prints part of a line; keeps tabs */
void visible_print_text(const char *text);                /* like visible_print, for a C string */
void visible_append(struct bytes *out, struct view text); /* for a table cell; also escapes tabs */
struct why visible_message(struct view text);             /* like visible_append; may truncate */
/* Prints one line of valid JSON. It uses JSON's own escapes, so the meaning is unchanged. */
void visible_print_json(struct view json);
/* Prints the text in quotes, escaping newlines, tabs, quotes and backslashes as in C. If the text
 * has more than `max` characters, it prints only the beginning, followed by the size. */
void visible_print_quoted(struct view text, size_t max);
/* Like visible_print_quoted, but without the size. Returns true if it has omitted a part. */
bool visible_print_beginning(struct view text, size_t max);

#endif

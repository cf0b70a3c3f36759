/* logger_text.h -- puts bytes that a client has chosen, such as a key, into a log line. */
#ifndef BASE_LOGGER_TEXT_H
#define BASE_LOGGER_TEXT_H

#include "base/bytes.h"

#define LOGGER_TEXT_MAX 200 /* bytes between the quotes: two such fields leave room in a line */

/* Appends a space and NAME="TEXT". Text in UTF-8 stays as it is. A byte that could end the field or
 * the line, act on a terminal, or change the direction of writing becomes \xNN, and so does the
 * backslash. A longer text is cut, and ends with "\...". */
void logger_text_append(struct bytes *line, const char *name, struct view text);

#endif

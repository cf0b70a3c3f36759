/* log_field.h -- puts bytes that a client has chosen, such as a key, into a log line. */
#ifndef BASE_LOG_FIELD_H
#define BASE_LOG_FIELD_H

#include "base/bytes.h"

/* Appends a space and NAME="TEXT". Valid UTF-8 is copied unchanged. A byte that could end the field
 * or the line, act on a terminal, or change the direction of writing becomes \xNN, and so does the
 * backslash. A text that exceeds LOG_FIELD_MAX is truncated, and ends with "\...". */
void log_field_append(struct bytes *line, const char *name, struct view text);

#endif

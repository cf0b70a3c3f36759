/* json_text.h -- appends JSON objects to a buffer, field by field. Unlike jansson it builds no
 * tree, so it suits responses with many records, and it can write all 64 bits of a number.
 *
 * A field is preceded by a comma, unless the buffer ends with the opening brace of its object.
 * These functions can therefore continue a line of wire/jsonl/jsonl.h, or fill the empty buffer for
 * error_response.fields. Field names are not escaped. */
#ifndef API_COMMON_JSON_TEXT_H
#define API_COMMON_JSON_TEXT_H

#include <stdint.h>

#include "base/bytes.h"

void json_text_begin(struct bytes *out);

/* Each of these functions appends one field. */
void json_text_number(struct bytes *out, const char *name, uint64_t number);
void json_text_flag(struct bytes *out, const char *name, bool flag);
void json_text_null(struct bytes *out, const char *name);
void json_text_string(struct bytes *out, const char *name, struct view text);
void json_text_key(struct bytes *out, const char *name, struct view key); /* as key_encode does */
/* `items` is JSON text: values that are separated by commas. */
void json_text_array(struct bytes *out, const char *name, struct view items);
/* Begins a field whose value the caller appends. */
void json_text_name(struct bytes *out, const char *name);

void json_text_end(struct bytes *out);
void json_text_end_line(struct bytes *out); /* also appends a newline */

#endif

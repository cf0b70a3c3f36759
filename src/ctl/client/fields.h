/* fields.h -- reads the fields of the JSON objects that members send. Members of different versions
 * send different fields, so neither a missing field nor a NULL object is an error. */
#ifndef CTL_CLIENT_FIELDS_H
#define CTL_CLIENT_FIELDS_H

#include <jansson.h>

#include "base/bytes.h"

/* Parses JSON, and returns a value that the caller owns, or NULL if `text` is not JSON. */
json_t *fields_parse(const struct bytes *text);
/* Parses JSON Lines into an array with one item per line. Returns NULL if any line is not JSON. */
json_t *fields_parse_lines(const struct bytes *text);

bool field_exists(const json_t *object, const char *name);
bool field_has_text(const json_t *object, const char *name);    /* is it a non-empty string? */
const char *field_text(const json_t *object, const char *name); /* the non-empty string, or "-" */
const char *field_text_at(const json_t *array, size_t i);       /* the string, or "?" */
struct view field_view(const json_t *object, const char *name); /* the string, or an empty view */
long field_number(const json_t *object, const char *name);      /* the number, or 0 if missing */
bool field_is_true(const json_t *object, const char *name);

#endif

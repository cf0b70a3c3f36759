/* fields.h -- the fields of the JSON objects that members send. Members of different versions send
 * different fields, so a missing field, or an object that is NULL, is no error. */
#ifndef CTL_CLIENT_FIELDS_H
#define CTL_CLIENT_FIELDS_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"

/* The caller owns the result. NULL: `text` is not JSON. */
json_t *fields_parse(const struct bytes *text);
/* An array with an item for each line. NULL: one of them is not JSON. */
json_t *fields_parse_lines(const struct bytes *text);

bool field_exists(const json_t *object, const char *name);
bool field_has_text(const json_t *object, const char *name);    /* a string that is not empty */
const char *field_text(const json_t *object, const char *name); /* "-" unless it has text */
struct view field_view(const json_t *object, const char *name); /* empty unless it has text */
long field_number(const json_t *object, const char *name);      /* 0 if it is missing */
bool field_is_true(const json_t *object, const char *name);

#endif

/* json_fields.h -- converts between jansson's values and raftd's types. */
#ifndef API_EXCHANGE_JSON_FIELDS_H
#define API_EXCHANGE_JSON_FIELDS_H

#include <jansson.h>
#include <stdint.h>

#include "base/bytes.h"

/* These functions add a field to an object, or replace it. */
static inline void json_add_number(json_t *object, const char *name, uint64_t number)
{
    json_object_set_new(object, name, json_integer((json_int_t)number));
}

static inline void json_add_flag(json_t *object, const char *name, bool flag)
{
    json_object_set_new(object, name, json_boolean(flag));
}

/* Does nothing if the text is not valid UTF-8. */
static inline void json_add_text(json_t *object, const char *name, const char *text)
{
    json_object_set_new(object, name, json_string(text));
}

/* Returns the content of a string, or an empty view for NULL and for any other value. */
static inline struct view json_view_of(const json_t *string)
{
    return view_of(json_string_value(string), json_string_length(string));
}

#endif

/* The fields of JSON objects, on jansson, whose functions all take NULL for a missing value. */
#include "ctl/fields.h"

json_t *fields_parse(const struct bytes *text)
{
    return json_loadb((const char *)text->data, text->size, JSON_ALLOW_NUL, NULL);
}

bool field_exists(const json_t *object, const char *name)
{
    return json_object_get(object, name) != NULL;
}

bool field_has_text(const json_t *object, const char *name)
{
    return json_string_length(json_object_get(object, name)) > 0;
}

const char *field_text(const json_t *object, const char *name)
{
    if (!field_has_text(object, name))
        return "-";
    return json_string_value(json_object_get(object, name));
}

long field_number(const json_t *object, const char *name)
{
    return (long)json_integer_value(json_object_get(object, name));
}

bool field_is_true(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);

    return json_is_true(value);
}

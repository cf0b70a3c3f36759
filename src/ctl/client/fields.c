/* The fields of JSON objects, on jansson, whose functions all take NULL for a missing value. */
#include "ctl/client/fields.h"

#include "base/text.h"

static json_t *parse(struct view text)
{
    return json_loadb((const char *)text.data, text.size, JSON_ALLOW_NUL, NULL);
}

json_t *fields_parse(const struct bytes *text)
{
    return parse(bytes_view(text));
}

json_t *fields_parse_lines(const struct bytes *text)
{
    json_t *lines = json_array();
    struct view rest = bytes_view(text);

    while (rest.size > 0) {
        if (json_array_append_new(lines, parse(text_cut(&rest, '\n'))) != 0) {
            json_decref(lines);
            return NULL;
        }
    }
    return lines;
}

bool field_exists(const json_t *object, const char *name)
{
    return json_object_get(object, name) != NULL;
}

bool field_has_text(const json_t *object, const char *name)
{
    return json_string_length(json_object_get(object, name)) > 0;
}

const char *field_text_at(const json_t *array, size_t i)
{
    const char *text = json_string_value(json_array_get(array, i));

    return text != NULL ? text : "?";
}

const char *field_text(const json_t *object, const char *name)
{
    if (!field_has_text(object, name))
        return "-";
    return json_string_value(json_object_get(object, name));
}

struct view field_view(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);

    return view_of(json_string_value(value), json_string_length(value));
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

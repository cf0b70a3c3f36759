#include "etcd/messages.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>

#include "base/text.h"
#include "front/http_parse.h"
#include "wire/pairs.h"

#define VALUES_MAX 50000 /* jansson needs some hundred bytes for each */
#define DEPTH_MAX  400   /* 128 nested transactions */

#define ETCD_ROW(n, t, label, ...) {.number = (n), .type = PB_##t, .name = #label, __VA_ARGS__},
#define ETCD_TABLE(name, ...)      const struct pb_field etcd_##name[] = {__VA_ARGS__{.number = 0}};

ETCD_MESSAGES(ETCD_TABLE, ETCD_ROW)

/* Empty if the field is no enum, or has no such value. */
static struct view enum_name(const struct pb_field *f, uint64_t value)
{
    struct view names = view_of_text(f->values != NULL ? f->values : "");

    for (; value > 0 && names.size > 0; value--)
        text_cut(&names, ' ');
    return text_cut(&names, ' ');
}

/* ---- from JSON ---- */

/* A field has its name, or that in lowerCamelCase. */
static json_t *find_field(json_t *object, const char *name)
{
    json_t *found = json_object_get(object, name);
    char camel[32] = "";

    for (char *out = camel; *name != '\0'; name++)
        *out++ = (char)(*name == '_' ? toupper((unsigned char)*++name) : *name);
    return found != NULL ? found : json_object_get(object, camel);
}

static bool read_number(const struct pb_field *f, json_t *value, int64_t *out)
{
    const char *text = json_string_value(value);
    char *end = NULL;

    *out = json_is_true(value) ? 1 : json_integer_value(value);
    if (f->type == PB_BOOL || text == NULL)
        return f->type == PB_BOOL ? json_is_boolean(value) : json_is_integer(value);
    for (; enum_name(f, (uint64_t)*out).size > 0; ++*out)
        if (view_equal(enum_name(f, (uint64_t)*out), view_of_text(text)))
            return true;
    errno = 0;
    *out = strtoll(text, &end, 10);
    return errno == 0 && end != text && *end == '\0';
}

/* Many encoders break their lines. */
static bool read_base64(struct view text, struct bytes *out)
{
    struct bytes joined = {.limit = text.size};
    bool valid = false;

    while (text.size > 0) {
        struct view line = text_cut(&text, '\n');

        bytes_append(&joined, line.data, line.size - (line.size > 0 && line.data[line.size - 1] == '\r'));
    }
    valid = joined.size == 0 || pairs_base64_decode(out, bytes_view(&joined));
    bytes_clear(&joined);
    return valid;
}

static int read_object(const struct pb_field *fields, json_t *object, struct bytes *out, struct why *why);

static int read_value(const struct pb_field *f, json_t *value, struct bytes *out, struct why *why)
{
    static const char *const wanted[] = {
        [PB_INT] = "an integer", [PB_SMALL] = "an integer", [PB_BOOL] = "true or false",
        [PB_BYTES] = "base64",   [PB_TEXT] = "a string",    [PB_MESSAGE] = "an object"};
    struct view text = view_of(json_string_value(value), json_string_length(value));
    size_t opened = f->type > PB_ENUMS ? pb_open(out, f) : 0;
    int64_t number = 0;
    int err = 0;

    if (f->type <= PB_ENUMS && read_number(f, value, &number))
        pb_put_number(out, f->number, (uint64_t)number);
    else if (f->type == PB_MESSAGE && json_is_object(value))
        err = read_object(f->fields, value, out, why);
    else if (f->type == PB_TEXT && text.data != NULL)
        bytes_append(out, text.data, text.size);
    else if (f->type != PB_BYTES || text.data == NULL || !read_base64(text, out))
        return why_set(why, ERR_MALFORMED, "\"%s\" takes %s", f->name, f->values != NULL ? f->values : wanted[f->type]);
    if (f->type > PB_ENUMS)
        pb_close(out, opened);
    return err;
}

static int read_object(const struct pb_field *fields, json_t *object, struct bytes *out, struct why *why)
{
    int err = 0;

    for (const struct pb_field *f = fields; f->number != 0 && err == 0; f++) {
        json_t *value = find_field(object, f->name);

        if (json_is_array(value) && (f->repeated || f->type == PB_ENUMS))
            for (size_t i = 0; i < json_array_size(value) && err == 0; i++)
                err = read_value(f, json_array_get(value, i), out, why);
        else if (value != NULL && !json_is_null(value))
            err = read_value(f, value, out, why);
    }
    return err;
}

int message_from_json(const struct pb_field *fields, struct view json, struct bytes *out, struct why *why)
{
    json_error_t error = {.text = "it has too many values, or levels"};
    json_auto_t *object = NULL;
    size_t values = 0;

    for (size_t i = 0; i < json.size; i++)
        values += json.data[i] == ',' || json.data[i] == '{' || json.data[i] == '[';
    text_skip(&json, "\xef\xbb\xbf");
    while (json.size > 0 && isspace(json.data[json.size - 1]))
        json.size--;
    if (json.size > 0 && values <= VALUES_MAX && parse_json_depth(json) <= DEPTH_MAX)
        object = json_loadb((const char *)json.data, json.size, JSON_DECODE_ANY, &error);
    if (json.size > 0 && !json_is_object(object) && !json_is_null(object))
        return why_set(why, ERR_MALFORMED, "the body must be one JSON object in UTF-8: %s", error.text);
    return read_object(fields, object, out, why);
}

/* ---- to JSON ---- */

static void write_value(const struct pb_field *f, const struct pb_item *item, struct bytes *out)
{
    if (f->type == PB_MESSAGE) {
        message_to_json(f->fields, item->bytes, out);
    } else if (f->type == PB_BOOL) {
        bytes_append_text(out, item->value != 0 ? "true" : "false");
    } else if (f->type <= PB_SMALL) {
        bytes_printf(out, f->type == PB_INT ? "\"%" PRId64 "\"" : "%" PRId64, (int64_t)item->value);
    } else {
        bytes_append_char(out, '"');
        (f->type == PB_BYTES ? pairs_base64_encode
                             : text_json_escape)(out, f->values != NULL ? enum_name(f, item->value) : item->bytes);
        bytes_append_char(out, '"');
    }
}

void message_to_json(const struct pb_field *fields, struct view message, struct bytes *out)
{
    unsigned written = 0;

    bytes_append_char(out, '{');
    for (const struct pb_field *f = fields; f->number != 0; f++) {
        struct pb_item item;
        size_t count = 0;

        for (struct view rest = message; (count == 0 || f->repeated) && pb_next(&rest, &item);) {
            if (item.number != f->number)
                continue;
            if (count++ == 0)
                bytes_printf(out, "%s\"%s\":%s", written++ > 0 ? "," : "", f->name, f->repeated ? "[" : "");
            else
                bytes_append_char(out, ',');
            write_value(f, &item, out);
        }
        if (count > 0 && f->repeated)
            bytes_append_char(out, ']');
    }
    bytes_append_char(out, '}');
}

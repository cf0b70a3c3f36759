#include "etcd/message/message_json.h"

#include <ctype.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/text.h"
#include "base/unicode.h"
#include "etcd/limits.h"
#include "etcd/message/json_numbers.h"
#include "wire/base64.h"

#define FIELD_NAME_SIZE 32
#define BLANKS          " \t\n\v\f\r"

/* Empty if the field is no enum, or has no such value. */
static struct view enum_name(const struct pb_field *f, uint64_t value)
{
    struct view names = view_of_text(f->values != NULL ? f->values : "");

    for (uint64_t skipped = 0; skipped < value && names.size > 0; skipped++)
        text_cut(&names, ' ');
    return text_cut(&names, ' ');
}

/* ---- from JSON ---- */

static void to_camel_case(const char *name, char camel[FIELD_NAME_SIZE])
{
    bool begins_word = false;
    size_t size = 0;

    for (const char *c = name; *c != '\0'; c++) {
        CHECK(size < FIELD_NAME_SIZE - 1);
        if (*c != '_')
            camel[size++] = (char)(begins_word ? toupper((unsigned char)*c) : *c);
        begins_word = *c == '_';
    }
    camel[size] = '\0';
}

static json_t *find_field(json_t *object, const char *name)
{
    json_t *found = json_object_get(object, name);
    char camel[FIELD_NAME_SIZE];

    if (found != NULL)
        return found;
    to_camel_case(name, camel);
    return json_object_get(object, camel);
}

static bool parse_enum_name(const struct pb_field *f, struct view text, int64_t *out)
{
    for (uint64_t value = 0; enum_name(f, value).size > 0; value++) {
        if (view_equal(enum_name(f, value), text)) {
            *out = (int64_t)value;
            return true;
        }
    }
    return false;
}

static struct view text_of(const json_t *string)
{
    return view_of(json_string_value(string), json_string_length(string));
}

/* etcd reads the content of the string as JSON, in which null stands for the default. */
static bool parse_quoted_number(struct view text, int64_t *out)
{
    text = text_trim(text, BLANKS);
    if (!view_equal(text, view_of_text("null")))
        return json_numbers_parse(text, out);
    *out = 0;
    return true;
}

/* False: the value is not of the field's type. */
static bool number_of_value(const struct pb_field *f, json_t *value, int64_t *out)
{
    if (f->type == PB_BOOL) {
        *out = json_is_true(value);
        return json_is_boolean(value);
    }
    if (json_is_integer(value)) {
        *out = json_integer_value(value);
        return true;
    }
    if (!json_is_string(value))
        return false;
    if (parse_enum_name(f, text_of(value), out))
        return true;
    return parse_quoted_number(text_of(value), out);
}

static bool append_array_of_bytes(const json_t *array, struct bytes *out)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        const json_t *item = json_array_get(array, i);
        const json_int_t byte = json_integer_value(item);

        if (!json_is_integer(item) || byte < 0 || byte > UINT8_MAX)
            return false;
        bytes_append_char(out, (char)byte);
    }
    return true;
}

/* OpenSSL decodes the usual form several times as fast, which counts for large values. */
static bool append_base64(struct view text, struct bytes *out)
{
    const size_t size_before = out->size;

    if (base64_decode(out, text))
        return true;
    out->size = size_before;
    return base64_decode_tolerantly(out, text);
}

/* False: the value is not of the field's type. */
static bool append_string(const struct pb_field *f, const json_t *value, struct bytes *out)
{
    if (f->type == PB_BYTES && json_is_array(value))
        return append_array_of_bytes(value, out);
    if (!json_is_string(value))
        return false;
    if (f->type == PB_BYTES)
        return append_base64(text_of(value), out);
    bytes_append(out, json_string_value(value), json_string_length(value));
    return true;
}

static enum err refuse_value(const struct pb_field *f, struct why *why)
{
    static const char *const wanted[] = {[PB_INT] = "an integer",     [PB_SMALL] = "an integer",
                                         [PB_BOOL] = "true or false", [PB_BYTES] = "base64",
                                         [PB_TEXT] = "a string",      [PB_MESSAGE] = "an object"};

    return why_set(why, ERR_MALFORMED, "\"%s\" takes %s", f->name, f->values != NULL ? f->values : wanted[f->type]);
}

static enum err read_number(const struct pb_field *f, json_t *value, struct bytes *out, struct why *why)
{
    int64_t number = 0;

    if (!number_of_value(f, value, &number))
        return refuse_value(f, why);
    pb_put_number(out, f->number, (uint64_t)number);
    return 0;
}

static enum err read_string(const struct pb_field *f, json_t *value, struct bytes *out, struct why *why)
{
    const size_t opened = pb_open(out, f);

    if (!append_string(f, value, out))
        return refuse_value(f, why);
    pb_close(out, opened);
    return 0;
}

static enum err read_object(const struct pb_field *fields, json_t *object, struct bytes *out, struct why *why);

static enum err read_nested(const struct pb_field *f, json_t *value, struct bytes *out, struct why *why)
{
    size_t opened = 0;
    enum err err = 0;

    if (!json_is_object(value))
        return refuse_value(f, why);
    opened = pb_open(out, f);
    err = read_object(f->fields, value, out, why);
    pb_close(out, opened);
    return err;
}

static enum err read_value(const struct pb_field *f, json_t *value, struct bytes *out, struct why *why)
{
    switch (f->type) {
    case PB_INT:
    case PB_SMALL:
    case PB_BOOL:
    case PB_ENUM:
    case PB_ENUMS:
        return read_number(f, value, out, why);
    case PB_BYTES:
    case PB_TEXT:
        return read_string(f, value, out, why);
    case PB_MESSAGE:
        break;
    }
    return read_nested(f, value, out, why);
}

/* A repeated field takes an array, or a single value. */
static enum err read_field(const struct pb_field *f, json_t *value, struct bytes *out, struct why *why)
{
    const bool is_repeated = f->repeated || f->type == PB_ENUMS;
    enum err err = 0;

    if (!is_repeated || !json_is_array(value))
        return read_value(f, value, out, why);
    for (size_t i = 0; i < json_array_size(value) && err == 0; i++)
        err = read_value(f, json_array_get(value, i), out, why);
    return err;
}

static enum err read_object(const struct pb_field *fields, json_t *object, struct bytes *out, struct why *why)
{
    enum err err = 0;

    for (const struct pb_field *f = fields; f->number != 0 && err == 0; f++) {
        json_t *value = find_field(object, f->name);

        if (value != NULL && !json_is_null(value))
            err = read_field(f, value, out, why);
    }
    return err;
}

/* Bounds the memory and the stack that jansson will need, before it sees the text. One of the three
 * characters stands before each value; those inside strings count, too. */
static bool is_too_complex(struct view json, size_t values_max)
{
    size_t values = 0;

    for (size_t i = 0; i < json.size; i++)
        if (json.data[i] == ',' || json.data[i] == '{' || json.data[i] == '[')
            values++;
    return values > values_max || text_json_depth(json) > GATEWAY_DEPTH_MAX;
}

static enum err refuse_body(const char *reason, struct why *why)
{
    return why_set(why, ERR_MALFORMED, "the body must be one JSON object in UTF-8: %s", reason);
}

/* Appends the body in the form that jansson is to get. */
static enum err prepare_body(struct view json, size_t values_max, struct bytes *out, struct why *why)
{
    json = text_trim(unicode_without_mark(json), BLANKS);
    if (is_too_complex(json, values_max))
        return refuse_body("it has too many values, or is nested too deeply", why);
    if (json.size == 0)
        bytes_append_text(out, "{}");
    json_numbers_simplify(json, out);
    return 0;
}

/* Reads the object at the front of *json, and moves past it. */
static enum err take_message(const struct pb_field *fields, struct view *json, struct bytes *out, struct why *why)
{
    const size_t flags = JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DISABLE_EOF_CHECK;
    json_error_t error;
    json_auto_t *object = json_loadb((const char *)json->data, json->size, flags, &error);

    if (!json_is_object(object) && !json_is_null(object))
        return refuse_body(error.text, why);
    CHECK(error.position > 0);
    CHECK((size_t)error.position <= json->size);
    *json = view_of(json->data + error.position, json->size - (size_t)error.position);
    return json_is_null(object) ? 0 : read_object(fields, object, out, why);
}

/* etcd ignores all after the first object. That would drop a second write without a word. */
enum err message_from_json(const struct pb_field *fields, struct view json, size_t values_max, struct bytes *out,
                           struct why *why)
{
    bytes_auto_t prepared = {.limit = BYTES_NO_LIMIT};
    enum err err = prepare_body(json, values_max, &prepared, why);
    struct view rest = bytes_view(&prepared);

    if (err == 0)
        err = take_message(fields, &rest, out, why);
    if (err == 0 && rest.size > 0)
        err = refuse_body("more text follows it", why);
    return err;
}

enum err message_list_from_json(const struct pb_field *fields, struct view json, size_t values_max, struct bytes *out,
                                struct why *why)
{
    static const struct pb_field item = {.number = 1, .type = PB_MESSAGE};
    bytes_auto_t prepared = {.limit = BYTES_NO_LIMIT};
    enum err err = prepare_body(json, values_max, &prepared, why);
    struct view rest = bytes_view(&prepared);

    while (err == 0 && rest.size > 0) {
        const size_t opened = pb_open(out, &item);

        err = take_message(fields, &rest, out, why);
        pb_close(out, opened);
    }
    return err;
}

/* ---- to JSON ---- */

static void write_text(struct view text, struct bytes *out)
{
    bytes_append_char(out, '"');
    text_json_escape(out, text);
    bytes_append_char(out, '"');
}

static void write_value(const struct pb_field *f, const struct pb_item *item, struct bytes *out)
{
    switch (f->type) {
    case PB_INT:
        bytes_printf(out, "\"%" PRId64 "\"", (int64_t)item->value);
        break;
    case PB_SMALL:
        bytes_printf(out, "%" PRId64, (int64_t)item->value);
        break;
    case PB_BOOL:
        bytes_append_text(out, item->value != 0 ? "true" : "false");
        break;
    case PB_ENUM:
    case PB_ENUMS:
        write_text(enum_name(f, item->value), out);
        break;
    case PB_BYTES:
        bytes_append_char(out, '"');
        base64_encode(out, item->bytes);
        bytes_append_char(out, '"');
        break;
    case PB_TEXT:
        write_text(item->bytes, out);
        break;
    case PB_MESSAGE:
        message_to_json(f->fields, item->bytes, out);
        break;
    }
}

/* Moves *rest past the next item of that field. False: it has none. */
static bool take_item_of(const struct pb_field *f, struct view *rest, struct pb_item *item)
{
    while (pb_next(rest, item))
        if (item->number == f->number)
            return true;
    return false;
}

static void end_field(const struct pb_field *fields, unsigned number, struct bytes *out)
{
    for (const struct pb_field *f = fields; f->number != 0; f++) {
        if (f->number == number && f->repeated)
            bytes_append_char(out, ']');
    }
}

/* Writes what stands between the last value and one of the field `f`. */
static void begin_value(const struct pb_field *fields, const struct pb_field *f, unsigned last_field, struct bytes *out)
{
    if (last_field == f->number) {
        bytes_append_char(out, ',');
        return;
    }
    end_field(fields, last_field, out);
    bytes_append_text(out, last_field == 0 ? "{\"" : ",\"");
    bytes_append_text(out, f->name);
    bytes_append_text(out, f->repeated ? "\":[" : "\":");
}

/* Handlers append fields in any order, and the items of an array need not be neighbours. So the
 * part is searched once for each field of its table. */
void message_part_to_json(const struct pb_field *fields, struct view part, unsigned *last_field, struct bytes *out)
{
    for (const struct pb_field *f = fields; f->number != 0; f++) {
        struct view rest = part;
        struct pb_item item;

        while (take_item_of(f, &rest, &item)) {
            begin_value(fields, f, *last_field, out);
            write_value(f, &item, out);
            *last_field = f->number;
            if (!f->repeated)
                break;
        }
    }
}

void message_end_json(const struct pb_field *fields, unsigned last_field, struct bytes *out)
{
    end_field(fields, last_field, out);
    bytes_append_text(out, last_field == 0 ? "{}" : "}");
}

void message_to_json(const struct pb_field *fields, struct view message, struct bytes *out)
{
    unsigned last_field = 0;

    message_part_to_json(fields, message, &last_field, out);
    message_end_json(fields, last_field, out);
}

/* ---- a long message ---- */

/* An object that has begun. */
struct level {
    const struct pb_field *fields;
    struct view message;
    const struct pb_field *field; /* that is being written */
    struct view rest;             /* of the message, with the further items of that field */
    unsigned last_field;
};

struct json_writer {
    struct bytes message;
    struct bytes levels; /* an array of struct level, with the innermost last */
};

static void begin_level(struct json_writer *w, const struct pb_field *fields, struct view message)
{
    const struct level level = {.fields = fields, .message = message, .field = fields, .rest = message};

    bytes_append(&w->levels, &level, sizeof level);
}

struct json_writer *json_writer_new(const struct pb_field *fields, struct bytes *message)
{
    struct json_writer *w = xmalloc(sizeof *w);

    w->message = bytes_move(message);
    bytes_init(&w->levels, BYTES_NO_LIMIT);
    begin_level(w, fields, bytes_view(&w->message));
    return w;
}

static void go_to_next_field(struct level *l)
{
    l->field++;
    l->rest = l->message;
}

static void write_next_item(struct json_writer *w, struct bytes *out)
{
    struct level *l = (void *)(w->levels.data + w->levels.size - sizeof *l);
    const struct pb_field *f = l->field;
    struct pb_item item;

    if (f->number == 0) {
        message_end_json(l->fields, l->last_field, out);
        w->levels.size -= sizeof *l;
        return;
    }
    if (!take_item_of(f, &l->rest, &item)) {
        go_to_next_field(l);
        return;
    }
    begin_value(l->fields, f, l->last_field, out);
    l->last_field = f->number;
    if (!f->repeated)
        go_to_next_field(l);
    if (f->type == PB_MESSAGE)
        begin_level(w, f->fields, item.bytes);
    else
        write_value(f, &item, out);
}

bool json_writer_write(struct json_writer *w, size_t size, struct bytes *out)
{
    const size_t end = out->size + size;

    while (w->levels.size > 0 && out->size < end)
        write_next_item(w, out);
    return w->levels.size == 0;
}

void json_writer_free(struct json_writer *w)
{
    if (w == NULL)
        return;
    bytes_clear(&w->message);
    bytes_clear(&w->levels);
    free(w);
}

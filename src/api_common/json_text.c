#include "api_common/json_text.h"

#include <inttypes.h>

#include "base/text.h"
#include "wire/key.h"

void json_text_begin(struct bytes *out)
{
    bytes_append_char(out, '{');
}

/* No value ends with an opening brace. */
static bool is_first_field(const struct bytes *out)
{
    if (out->size == 0)
        return false;
    return out->data[out->size - 1] == '{';
}

void json_text_name(struct bytes *out, const char *name)
{
    if (!is_first_field(out))
        bytes_append_char(out, ',');
    bytes_append_char(out, '"');
    bytes_append_text(out, name);
    bytes_append_text(out, "\":");
}

void json_text_number(struct bytes *out, const char *name, uint64_t number)
{
    json_text_name(out, name);
    bytes_printf(out, "%" PRIu64, number);
}

void json_text_flag(struct bytes *out, const char *name, bool flag)
{
    json_text_name(out, name);
    bytes_append_text(out, flag ? "true" : "false");
}

void json_text_null(struct bytes *out, const char *name)
{
    json_text_name(out, name);
    bytes_append_text(out, "null");
}

void json_text_string(struct bytes *out, const char *name, struct view text)
{
    json_text_name(out, name);
    bytes_append_char(out, '"');
    text_json_escape(out, text);
    bytes_append_char(out, '"');
}

void json_text_key(struct bytes *out, const char *name, struct view key)
{
    json_text_name(out, name);
    bytes_append_char(out, '"');
    key_encode(out, key);
    bytes_append_char(out, '"');
}

void json_text_array(struct bytes *out, const char *name, struct view items)
{
    json_text_name(out, name);
    bytes_append_char(out, '[');
    bytes_append(out, items.data, items.size);
    bytes_append_char(out, ']');
}

void json_text_end(struct bytes *out)
{
    bytes_append_char(out, '}');
}

void json_text_end_line(struct bytes *out)
{
    bytes_append_text(out, "}\n");
}

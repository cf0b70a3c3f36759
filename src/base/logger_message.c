#include "base/logger_message.h"

#include <ctype.h>
#include <stdcountof.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text.h"

#define NUMBER_MAX 20 /* characters of a 64-bit integer; a longer value becomes a string */

void logger_message_as_text(struct bytes *out, struct view in)
{
    while (in.size > 0) {
        size_t length = text_utf8_length(in);
        uint8_t first = in.data[0];

        if (first == '\n') {
            bytes_append_text(out, "\\n");
        } else if (first == '\t') {
            bytes_append_text(out, "\\t");
        } else if (length == 0 || first < 0x20 || first == 0x7f) {
            bytes_printf(out, "\\x%02x", (unsigned)first);
            length = 1;
        } else if (first == 0xc2 && in.data[1] < 0xa0) { /* the C1 controls */
            bytes_printf(out, "\\x%02x", (unsigned)in.data[1]);
        } else {
            bytes_append(out, in.data, length);
        }
        in = view_of(in.data + length, in.size - length);
    }
}

/* The length of the key if "key=" is at `p`, else 0. Names of the standard fields are no keys: a
 * value cannot forge them. */
static size_t key_length(const char *p)
{
    static const char *const own[] = {"time", "level", "node", "event", "message", "ts", "msg"};
    size_t length = 0;

    while (isalnum((unsigned char)p[length]) || p[length] == '_' || p[length] == '-')
        length++;
    if (p[length] != '=')
        return 0;
    for (size_t i = 0; i < countof(own); i++) {
        if (strlen(own[i]) == length && memcmp(own[i], p, length) == 0)
            return 0;
    }
    return length;
}

/* Whether a value can end at `p`: the text ends there, or " key=" follows. */
static bool ends_value(const char *p)
{
    return *p == '\0' || (*p == ' ' && key_length(p + 1) > 0);
}

/* The end of the words at `p`: before the next " key=", or the end of the text. */
static const char *end_of_words(const char *p)
{
    while (!ends_value(p))
        p++;
    return p;
}

/* The end of the value at `p`: like words, or after its closing quote, so that a quoted value may
 * contain " key=". */
static const char *end_of_value(const char *p)
{
    const char *quote = *p == '"' ? strchr(p + 1, '"') : NULL;

    while (quote != NULL && !ends_value(quote + 1))
        quote = strchr(quote + 1, '"');
    return quote != NULL ? quote + 1 : end_of_words(p);
}

/* An integer as JSON writes it. */
static bool is_number(const char *value, size_t size)
{
    const size_t sign = *value == '-' ? 1 : 0;
    const size_t digits = strspn(value + sign, "0123456789");

    if (digits == 0 || sign + digits != size || size > NUMBER_MAX)
        return false;
    return value[sign] != '0' || digits == 1; /* JSON has no leading zeros */
}

/* Appends the value that ends at `end`; returns the start of the next pair. */
static const char *append_value(struct bytes *out, const char *value, const char *end)
{
    size_t size = (size_t)(end - value);
    bool quoted = size >= 2 && *value == '"' && end[-1] == '"';
    const char *quote = is_number(value, size) ? "" : "\"";

    bytes_append_text(out, quote);
    text_json_escape_for_log(out, quoted ? view_of(value + 1, size - 2) : view_of(value, size));
    bytes_append_text(out, quote);
    return *end == ' ' ? end + 1 : end;
}

struct view logger_message_words(const char *message)
{
    size_t size = (size_t)(end_of_words(message) - message);

    if (size > 0 && message[size - 1] == ':')
        size--;
    return view_of(message, size);
}

void logger_message_as_json(struct bytes *out, const char *message)
{
    const char *end = end_of_words(message);
    const char *colon = strstr(message, ": ");
    const bool has_colon = colon != NULL && colon < end;
    const char *p = has_colon ? colon : end;

    bytes_append_text(out, ",\"event\":\"");
    text_json_escape_for_log(out, view_of(message, (size_t)(p - message)));
    bytes_append_char(out, '"');
    if (has_colon)
        p++;
    p += strspn(p, " ");
    if (*p != '\0' && key_length(p) == 0) {
        bytes_append_text(out, ",\"message\":");
        p = append_value(out, p, end_of_words(p));
    }
    while (*p != '\0') {
        const char *value = p + key_length(p) + 1;

        bytes_printf(out, ",\"%.*s\":", (int)key_length(p), p);
        p = append_value(out, value, end_of_value(value));
    }
}

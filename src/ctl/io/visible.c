/* Text without the characters that a terminal would obey. */
#include "ctl/io/visible.h"

#include <stdcountof.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/text.h"

static const struct {
    uint32_t first, last;
} controls[] = {
    {0x00, 0x08},     /* C0, up to the tab */
    {0x0a, 0x1f},     /* the rest of C0 */
    {0x7f, 0x9f},     /* DEL and C1 */
    {0x061c, 0x061c}, /* a mark of direction */
    {0x200e, 0x200f}, /* two more */
    {0x2028, 0x202e}, /* separators of lines, embeddings and overrides of direction */
    {0x2066, 0x2069}, /* isolates of direction */
};

static uint32_t code_point_of(struct view character)
{
    uint32_t code = character.data[0];

    if (character.size > 1)
        code &= 0x7fu >> character.size;
    for (size_t i = 1; i < character.size; i++)
        code = code << 6 | (character.data[i] & 0x3fu);
    return code;
}

static bool is_harmless(struct view character)
{
    if (!text_is_utf8(character))
        return false;
    const uint32_t code = code_point_of(character);
    for (size_t i = 0; i < countof(controls); i++)
        if (code >= controls[i].first && code <= controls[i].last)
            return false;
    return true;
}

/* A sequence of UTF-8, or else one byte. */
static struct view take_character(struct view *rest)
{
    const size_t length = text_utf8_length(*rest);
    const struct view character = view_of(rest->data, length > 0 ? length : 1);

    *rest = view_of(rest->data + character.size, rest->size - character.size);
    return character;
}

static void print_character(struct view character)
{
    if (is_harmless(character)) {
        fwrite(character.data, 1, character.size, stdout);
        return;
    }
    for (size_t i = 0; i < character.size; i++)
        printf("\\x%02x", character.data[i]);
}

void visible_print(struct view text)
{
    while (text.size > 0)
        print_character(take_character(&text));
}

void visible_print_text(const char *text)
{
    visible_print(view_of_text(text));
}

void visible_append(struct bytes *out, struct view text)
{
    while (text.size > 0) {
        const struct view character = take_character(&text);

        if (is_harmless(character) && character.data[0] != '\t') {
            bytes_append(out, character.data, character.size);
            continue;
        }
        for (size_t i = 0; i < character.size; i++)
            bytes_printf(out, "\\x%02x", character.data[i]);
    }
}

struct why visible_message(struct view text)
{
    bytes_auto_t escaped = {.limit = BYTES_NO_LIMIT};
    struct why message;

    visible_append(&escaped, view_of(text.data, MIN(text.size, sizeof message.text)));
    bytes_append_char(&escaped, '\0');
    why_printf(&message, "%s", (const char *)escaped.data);
    return message;
}

void visible_print_json(struct view json)
{
    while (json.size > 0) {
        const struct view character = take_character(&json);

        if (is_harmless(character))
            fwrite(character.data, 1, character.size, stdout);
        else
            printf("\\u%04X", (unsigned)code_point_of(character));
    }
}

static void print_quoted_character(struct view character)
{
    const int first = character.data[0];

    if (first == '\n')
        fputs("\\n", stdout);
    else if (first == '\t')
        fputs("\\t", stdout);
    else if (first == '"' || first == '\\')
        printf("\\%c", first);
    else
        print_character(character);
}

bool visible_print_beginning(struct view text, size_t max)
{
    struct view rest = text;
    size_t left = max;

    putchar('"');
    while (left > 0 && rest.size > 0) {
        const size_t plain = text_plain_length(view_of(rest.data, MIN(rest.size, left)));

        if (plain == 0) {
            print_quoted_character(take_character(&rest));
            left--;
            continue;
        }
        fwrite(rest.data, 1, plain, stdout); /* many times faster than one at a time */
        rest = view_of(rest.data + plain, rest.size - plain);
        left -= plain;
    }
    putchar('"');
    return rest.size > 0;
}

void visible_print_quoted(struct view text, size_t max)
{
    if (visible_print_beginning(text, max))
        printf("... (%zu bytes)", text.size);
}

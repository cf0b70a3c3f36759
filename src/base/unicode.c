#include "base/unicode.h"

#define HIGH_SURROGATE 0xd800u
#define LOW_SURROGATE  0xdc00u
#define SURROGATE_MASK 0xfc00u

/* `text` begins with a byte-order mark. Returns 0 if it has no complete code unit at the offset. */
static uint32_t unit_at(struct view text, size_t offset)
{
    if (offset + 2 > text.size)
        return 0;
    const uint32_t first = text.data[offset], second = text.data[offset + 1];
    return text.data[0] == 0xfe ? first << 8 | second : second << 8 | first;
}

void unicode_append_character(struct bytes *out, uint32_t character)
{
    static const uint8_t lead[] = {0, 0xc0, 0xe0, 0xf0};
    int following = (character >= 0x80) + (character >= 0x800) + (character >= 0x10000);

    bytes_append_char(out, (char)(lead[following] | character >> 6 * following));
    while (following-- > 0)
        bytes_append_char(out, (char)(0x80 | (character >> 6 * following & 0x3f)));
}

size_t unicode_append_units(struct bytes *out, const uint32_t units[2])
{
    if ((units[0] & SURROGATE_MASK) == HIGH_SURROGATE && (units[1] & SURROGATE_MASK) == LOW_SURROGATE) {
        unicode_append_character(out, 0x10000 + ((units[0] - HIGH_SURROGATE) << 10) + (units[1] - LOW_SURROGATE));
        return 2;
    }
    unicode_append_character(out, units[0]);
    return 1;
}

struct view unicode_as_utf8(struct view text, struct bytes *space)
{
    if (!view_starts_with(text, view_of_text("\xff\xfe")) && !view_starts_with(text, view_of_text("\xfe\xff")))
        return text;
    for (size_t offset = 0; offset < text.size;) {
        const uint32_t units[] = {unit_at(text, offset), unit_at(text, offset + 2)};

        offset += 2 * unicode_append_units(space, units);
    }
    return bytes_view(space);
}

#include "base/unicode.h"

#include <errno.h>
#include <iconv.h>
#include <stdcountof.h>

#include "base/check.h"

#define HIGH_SURROGATE 0xd800u
#define LOW_SURROGATE  0xdc00u
#define SURROGATE_MASK 0xfc00u

/* ---- texts ---- */

static const struct {
    const char *mark, *name;
} encodings[] = {
    [UNICODE_UTF8] = {"\xef\xbb\xbf", "UTF-8"},
    [UNICODE_UTF16LE] = {"\xff\xfe", "UTF-16LE"},
    [UNICODE_UTF16BE] = {"\xfe\xff", "UTF-16BE"},
};

enum unicode_mark unicode_take_mark(struct view *bytes)
{
    for (size_t i = UNICODE_UTF8; i < countof(encodings); i++) {
        const struct view mark = view_of_text(encodings[i].mark);

        if (!view_starts_with(*bytes, mark))
            continue;
        while (view_starts_with(*bytes, mark)) /* iconv(1) adds one to that of its input */
            *bytes = view_of(bytes->data + mark.size, bytes->size - mark.size);
        return (enum unicode_mark)i;
    }
    return UNICODE_UNMARKED;
}

bool unicode_is_utf16(enum unicode_mark mark)
{
    return mark == UNICODE_UTF16LE || mark == UNICODE_UTF16BE;
}

struct view unicode_without_mark(struct view line)
{
    struct view rest = line;

    return unicode_take_mark(&rest) == UNICODE_UTF8 ? rest : line;
}

/* GCC's analyzer does not know that iconv_open returns -1 if it fails. */
#pragma GCC diagnostic push
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wanalyzer-malloc-leak"
#endif
enum err unicode_convert(enum unicode_mark mark, struct view *rest, struct bytes *out, struct why *why)
{
    if (!unicode_is_utf16(mark) || rest->size == 0) {
        bytes_append(out, rest->data, rest->size);
        rest->size = 0;
        return 0;
    }
    iconv_t converter = iconv_open("UTF-8", encodings[mark].name);
    if ((intptr_t)converter == -1)
        return why_set(why, ERR_NOT_FOUND,
                       "it is UTF-16, and iconv(3) cannot load its module for that: save the file as UTF-8");

    size_t space = rest->size / 2 * 3 + UNICODE_UTF8_MAX_BYTES; /* up to 3 bytes for a unit */
    char *from = (char *)(uintptr_t)rest->data, *to = (char *)bytes_reserve(out, space);

    CHECK(to != NULL);
    const bool is_invalid = iconv(converter, &from, &rest->size, &to, &space) == SIZE_MAX && errno != EINVAL;
    iconv_close(converter);
    rest->data = (const uint8_t *)from;
    out->size = (size_t)((uint8_t *)to - out->data);
    return is_invalid ? why_set(why, ERR_MALFORMED, UNICODE_NOT_TEXT) : 0;
}
#pragma GCC diagnostic pop

/* ---- characters ---- */

bool unicode_is_surrogate(uint32_t unit)
{
    return (unit & SURROGATE_MASK) == HIGH_SURROGATE || (unit & SURROGATE_MASK) == LOW_SURROGATE;
}

uint32_t unicode_join_surrogates(const uint32_t units[2])
{
    if ((units[0] & SURROGATE_MASK) != HIGH_SURROGATE || (units[1] & SURROGATE_MASK) != LOW_SURROGATE)
        return 0;
    return 0x10000 + ((units[0] - HIGH_SURROGATE) << 10) + (units[1] - LOW_SURROGATE);
}

size_t unicode_encode(uint32_t character, uint8_t *out)
{
    static const uint8_t lead[] = {0, 0xc0, 0xe0, 0xf0};
    const int following = (character >= 0x80) + (character >= 0x800) + (character >= 0x10000);

    out[0] = (uint8_t)(lead[following] | character >> 6 * following);
    for (int i = 1; i <= following; i++)
        out[i] = (uint8_t)(0x80 | (character >> 6 * (following - i) & 0x3f));
    return (size_t)following + 1;
}

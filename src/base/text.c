#include "base/text.h"

#include <ctype.h>
#include <errno.h>
#include <stdckdint.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/err.h"

#define NS_PER_MS UINT64_C(1000000)
#define DIGITS    "0123456789"
#define SPACES    " \t\r\n"

struct view text_cut(struct view *rest, char c)
{
    const uint8_t *end = rest->size == 0 ? NULL : memchr(rest->data, c, rest->size);
    struct view before = *rest;

    if (end == NULL) {
        rest->size = 0;
        return before;
    }
    before.size = (size_t)(end - rest->data);
    *rest = view_of(end + 1, rest->size - before.size - 1);
    return before;
}

bool text_skip(struct view *text, const char *prefix)
{
    size_t length = strlen(prefix);

    if (text->size < length || strncasecmp((const char *)text->data, prefix, length) != 0)
        return false;
    *text = view_of(text->data + length, text->size - length);
    return true;
}

bool text_equals_in_any_case(struct view text, const char *other)
{
    return text.size == strlen(other) && text_skip(&text, other);
}

struct view text_trim(struct view text, const char *blanks)
{
    while (text.size > 0 && memchr(blanks, text.data[0], strlen(blanks)) != NULL)
        text = view_of(text.data + 1, text.size - 1);
    while (text.size > 0 && memchr(blanks, text.data[text.size - 1], strlen(blanks)) != NULL)
        text.size--;
    return text;
}

struct view text_word(struct view *rest, const char *separators)
{
    const struct view text = text_trim(*rest, separators);
    size_t size = 0;

    while (size < text.size && memchr(separators, text.data[size], strlen(separators)) == NULL)
        size++;
    *rest = size < text.size ? view_of(text.data + size, text.size - size) : view_of_text("");
    return view_of(text.data, size);
}

enum err text_copy(char *out, size_t size, struct view text)
{
    if (text.size >= size)
        return ERR_TOO_LONG;
    if (text.size > 0)
        memcpy(out, text.data, text.size);
    out[text.size] = '\0';
    return strlen(out) == text.size ? 0 : ERR_INVALID;
}

char *text_new(struct view text)
{
    char *copy = xcalloc(text.size + 1, 1);

    if (text.size > 0)
        memcpy(copy, text.data, text.size);
    return copy;
}

bool text_consists_of(const char *text, const char *characters)
{
    return *text != '\0' && text[strspn(text, characters)] == '\0';
}

/* The number at the start of `digits`, times `factor`. */
static enum err scale(const char *digits, uint64_t factor, uint64_t max, uint64_t *out)
{
    uint64_t value;

    errno = 0;
    value = strtoull(digits, NULL, 10);
    if (errno != 0 || ckd_mul(&value, value, factor) || value > max)
        return ERR_TOO_LONG;
    *out = value;
    return 0;
}

enum err text_digits(struct view text, uint64_t max, uint64_t *out)
{
    uint64_t value = 0;
    bool overflows = false;

    if (text.size == 0)
        return ERR_INVALID;
    for (size_t i = 0; i < text.size; i++) {
        if (!isdigit(text.data[i]))
            return ERR_INVALID;
        overflows |= ckd_mul(&value, value, 10);
        overflows |= ckd_add(&value, value, text.data[i] - '0');
    }
    if (overflows || value > max)
        return ERR_TOO_LONG;
    *out = value;
    return 0;
}

enum err text_u64(const char *text, uint64_t max, uint64_t *out)
{
    return text_digits(view_of_text(text), max, out);
}

struct unit {
    uint64_t factor;      /* 0: the end of a list */
    const char *names[6]; /* then NULL */
};

/* Takes a word and the spaces around it off *text. Returns the unit of that name, in any case, or
 * NULL. */
static const struct unit *take_unit(const char **text, const struct unit *units)
{
    const char *begin = *text + strspn(*text, SPACES);
    const size_t length = strcspn(begin, DIGITS SPACES);

    *text = begin + length + strspn(begin + length, SPACES);
    for (; units->factor != 0; units++)
        for (const char *const *name = units->names; *name != NULL; name++)
            if (text_equals_in_any_case(view_of(begin, length), *name))
                return units;
    return NULL;
}

enum err text_size(const char *text, uint64_t max, uint64_t *out)
{
    static const struct unit units[] = {{1, {"", "B", "bytes"}},
                                        {1ULL << 10, {"K", "Ki", "KB", "KiB"}},
                                        {1ULL << 20, {"M", "Mi", "MB", "MiB"}},
                                        {1ULL << 30, {"G", "Gi", "GB", "GiB"}},
                                        {1ULL << 40, {"T", "Ti", "TB", "TiB"}},
                                        {}};
    const char *number = text + strspn(text, SPACES);
    const char *rest = number + strspn(number, DIGITS);
    const struct unit *unit = NULL;

    if (rest == number)
        return ERR_INVALID;
    unit = take_unit(&rest, units);
    if (unit == NULL || *rest != '\0')
        return ERR_INVALID;
    return scale(number, unit->factor, max, out);
}

/* The length of the number at the start of `text`: 15, 1.5 or .5; 0: there is none. */
static size_t decimal_length(const char *text)
{
    const size_t whole = strspn(text, DIGITS);
    const size_t fraction = text[whole] == '.' ? strspn(text + whole + 1, DIGITS) : 0;

    return fraction > 0 ? whole + 1 + fraction : whole;
}

/* Adds such a number times `factor`, rounded up, to *sum. The fraction is multiplied as on paper,
 * from its last digit on, so that 1.1s is 1100 exactly. */
static enum err add_decimal(const char *number, uint64_t factor, uint64_t max, uint64_t *sum)
{
    const size_t point = strspn(number, DIGITS);
    uint64_t whole = 0, carry = 0;

    if (scale(number, factor, max - *sum, &whole) != 0)
        return ERR_TOO_LONG;
    for (size_t end = decimal_length(number); end > point + 1; end--)
        carry = ((uint64_t)(number[end - 1] - '0') * factor + carry + 9) / 10;
    if (carry > max - *sum - whole)
        return ERR_TOO_LONG;
    *sum += whole + carry;
    return 0;
}

static enum err parse_time(const char *text, uint64_t bare_factor, uint64_t max, uint64_t *out)
{
    static const struct unit units[] = {{604800000, {"w", "week", "weeks"}},
                                        {86400000, {"d", "day", "days"}},
                                        {3600000, {"h", "hr", "hrs", "hour", "hours"}},
                                        {60000, {"m", "min", "mins", "minute", "minutes"}},
                                        {1000, {"s", "sec", "secs", "second", "seconds"}},
                                        {1, {"ms", "msec", "millisecond", "milliseconds"}},
                                        {}};
    const struct unit *allowed = units; /* those after the last one that was used */
    uint64_t sum = 0;

    text += strspn(text, SPACES);
    do {
        const char *number = text;
        uint64_t factor = bare_factor;

        text += decimal_length(number);
        if (text == number)
            return ERR_INVALID;
        text += strspn(text, SPACES);
        /* Only a number alone needs no unit: the 30 of 1h30 could have any. */
        if (*text != '\0' || allowed != units) {
            const struct unit *unit = take_unit(&text, allowed);

            if (unit == NULL)
                return ERR_INVALID;
            factor = unit->factor;
            allowed = unit + 1;
        }
        if (add_decimal(number, factor, max, &sum) != 0)
            return ERR_TOO_LONG;
    } while (*text != '\0');
    *out = sum;
    return 0;
}

enum err text_ms(const char *text, uint64_t max, uint64_t *out)
{
    return parse_time(text, 1, max, out);
}

enum err text_seconds_to_ms(const char *text, uint64_t max, uint64_t *out)
{
    return parse_time(text, 1000, max, out);
}

/* Returns the nanoseconds in a unit of Go's durations, or 0 if there is no such unit. */
static uint64_t ns_of_go_unit(struct view name)
{
    static const struct {
        const char *name;
        uint64_t ns;
    } units[] = {{"ns", 1},
                 {"us", 1000},
                 {"\u00b5s", 1000},
                 {"\u03bcs", 1000},
                 {"ms", NS_PER_MS},
                 {"s", 1000 * NS_PER_MS},
                 {"m", 60000 * NS_PER_MS},
                 {"h", 3600000 * NS_PER_MS}};

    for (size_t i = 0; i < countof(units); i++)
        if (view_equal(name, view_of_text(units[i].name)))
            return units[i].ns;
    return 0;
}

enum err text_go_ms(const char *text, uint64_t max, uint64_t *out)
{
    const uint64_t max_ns = MIN(max, INT64_MAX / NS_PER_MS) * NS_PER_MS;
    const enum err err = text_ms(text, max, out);
    uint64_t ns = 0;

    if (err != ERR_INVALID)
        return err;
    if (*text == '+')
        text++;
    do {
        const char *number = text;

        text += strspn(text, DIGITS);
        if (*text == '.')
            text += 1 + strspn(text + 1, DIGITS);
        const struct view unit = view_of(text, strcspn(text, DIGITS "."));
        const uint64_t unit_ns = ns_of_go_unit(unit);

        if (unit_ns == 0 || decimal_length(number) == 0)
            return ERR_INVALID;
        if (add_decimal(number, unit_ns, max_ns, &ns) != 0)
            return ERR_TOO_LONG;
        text += unit.size;
    } while (*text != '\0');
    *out = howmany(ns, NS_PER_MS);
    return 0;
}

int text_hex_value(uint8_t c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    c |= 0x20; /* lower case */
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

void text_hex(char *out, const uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++)
        snprintf(out + 2 * i, 3, "%02x", bytes[i]);
}

enum err text_percent_decode(struct view in, uint8_t *out, size_t size, size_t *length)
{
    size_t used = 0;

    for (size_t i = 0; i < in.size; i++) {
        uint8_t byte = in.data[i];

        if (byte == '%') {
            int high = i + 2 < in.size ? text_hex_value(in.data[i + 1]) : -1;
            int low = i + 2 < in.size ? text_hex_value(in.data[i + 2]) : -1;

            if (high < 0 || low < 0)
                return ERR_MALFORMED;
            byte = (uint8_t)(high << 4 | low);
            i += 2;
        }
        if (used == size)
            return ERR_TOO_LONG;
        out[used++] = byte;
    }
    *length = used;
    return 0;
}

/* The unreserved characters of RFC 3986, and "/". */
static bool stands_for_itself(uint8_t c)
{
    const bool is_mark = c == '-' || c == '.' || c == '_' || c == '~';

    return isalnum(c) || is_mark || c == '/';
}

void text_percent_encode(struct bytes *out, struct view in)
{
    static const char hex[] = "0123456789ABCDEF";

    for (size_t i = 0; i < in.size; i++) {
        const uint8_t c = in.data[i];

        if (stands_for_itself(c))
            bytes_append_char(out, (char)c);
        else
            bytes_append(out, (char[]){'%', hex[c >> 4], hex[c & 15]}, 3);
    }
}

bool text_query(struct view query, const char *name, struct view *value)
{
    while (query.size > 0) {
        struct view rest = text_cut(&query, '&');
        struct view found = text_cut(&rest, '=');

        if (view_equal(found, view_of_text(name))) {
            *value = rest;
            return true;
        }
    }
    return false;
}

bool text_is_almost(struct view a, struct view b)
{
    const char *p = (const char *)a.data, *q = (const char *)b.data;
    const size_t shorter = a.size < b.size ? a.size : b.size;
    size_t begin = 0, end = 0; /* how many letters agree at the beginning, and at the end */
    size_t rest_of_a, rest_of_b;

    while (begin < shorter && strncasecmp(p + begin, q + begin, 1) == 0)
        begin++;
    while (begin + end < shorter && strncasecmp(p + a.size - end - 1, q + b.size - end - 1, 1) == 0)
        end++;
    rest_of_a = a.size - begin - end;
    rest_of_b = b.size - begin - end;
    if (rest_of_a <= 1 && rest_of_b <= 1)
        return true; /* a letter is missing, added or replaced */
    if (rest_of_a != 2 || rest_of_b != 2)
        return false;
    return p[begin] == q[begin + 1] && p[begin + 1] == q[begin]; /* two letters are swapped */
}

/* The length that the first byte of a sequence announces, if it is not ASCII. */
static size_t announced_length(uint8_t first)
{
    if (first < 0xe0)
        return 2;
    if (first < 0xf0)
        return 3;
    return 4;
}

size_t text_utf8_length(struct view in)
{
    const uint8_t *p = in.data;
    size_t length;

    if (in.size == 0)
        return 0;
    if (p[0] < 0x80)
        return 1;
    if (p[0] < 0xc2 || p[0] > 0xf4) /* a continuation, an overlong form, or beyond U+10FFFF */
        return 0;
    length = announced_length(p[0]);
    if (in.size < length)
        return 0;
    for (size_t i = 1; i < length; i++) {
        if ((p[i] & 0xc0) != 0x80) /* no continuation */
            return 0;
    }
    if (p[0] == 0xe0 && p[1] < 0xa0) /* an overlong form of three bytes */
        return 0;
    if (p[0] == 0xf0 && p[1] < 0x90) /* an overlong form of four */
        return 0;
    if (p[0] == 0xed && p[1] > 0x9f) /* a surrogate */
        return 0;
    if (p[0] == 0xf4 && p[1] > 0x8f) /* beyond U+10FFFF */
        return 0;
    return length;
}

/* With & in the place of && it has no branch, which would keep its loop from being vectorised. */
static bool is_plain(uint8_t c)
{
    return (c >= 0x20) & (c < 0x7f) & (c != '"') & (c != '\\');
}

size_t text_plain_length(struct view in)
{
    enum { BLOCK = 16 }; /* bytes tested together: the compiler vectorises the loop */
    size_t at = 0;

    for (; in.size - at >= BLOCK; at += BLOCK) {
        uint8_t others = 0;

        for (size_t i = 0; i < BLOCK; i++)
            others = (uint8_t)(others | !is_plain(in.data[at + i]));
        if (others != 0)
            break;
    }
    while (at < in.size && is_plain(in.data[at]))
        at++;
    return at;
}

/* The length of a run of plain characters, or else of one character; 0: invalid UTF-8. */
static size_t piece_length(struct view text)
{
    const size_t plain = text_plain_length(text);

    return plain > 0 ? plain : text_utf8_length(text);
}

bool text_is_utf8(struct view text)
{
    while (text.size > 0) {
        const size_t length = piece_length(text);

        if (length == 0)
            return false;
        text = view_of(text.data + length, text.size - length);
    }
    return true;
}

/* Whether valid UTF-8 begins with a control character. JSON allows DEL and the C1 controls, but
 * terminals execute them. */
static bool is_control(const uint8_t *utf8)
{
    const bool is_c1 = utf8[0] == 0xc2 && utf8[1] < 0xa0;

    return utf8[0] < 0x20 || utf8[0] == 0x7f || is_c1;
}

void text_json_escape(struct bytes *out, struct view in)
{
    static const char hex[] = "0123456789abcdef";
    static const char letters[256] = {['"'] = '"',  ['\\'] = '\\', ['\b'] = 'b', ['\f'] = 'f',
                                      ['\n'] = 'n', ['\r'] = 'r',  ['\t'] = 't'};

    while (in.size > 0) {
        size_t length = piece_length(in);
        uint8_t first = in.data[0];

        if (length == 0) {
            bytes_append_text(out, "\xef\xbf\xbd");
            length = 1;
        } else if (letters[first] != '\0') {
            bytes_append(out, (char[]){'\\', letters[first]}, 2);
        } else if (is_control(in.data)) {
            const uint8_t code = in.data[length - 1];

            bytes_append(out, (char[]){'\\', 'u', '0', '0', hex[code >> 4], hex[code & 15]}, 6);
        } else {
            bytes_append(out, in.data, length);
        }
        in = view_of(in.data + length, in.size - length);
    }
}

/* Returns the JSON escape if the three bytes are U+2028 or U+2029 in UTF-8, and otherwise NULL. */
static const char *escape_of_separator(const uint8_t *bytes)
{
    if (bytes[0] != 0xe2 || bytes[1] != 0x80)
        return NULL;
    if (bytes[2] == 0xa8)
        return "\\u2028";
    if (bytes[2] == 0xa9)
        return "\\u2029";
    return NULL;
}

void text_json_escape_for_log(struct bytes *out, struct view in)
{
    size_t begin = 0;

    for (size_t i = 0; i + 3 <= in.size; i++) {
        const char *escape = escape_of_separator(in.data + i);

        if (escape == NULL)
            continue;
        text_json_escape(out, view_of(in.data + begin, i - begin));
        bytes_append_text(out, escape);
        begin = i + 3;
    }
    if (begin < in.size)
        text_json_escape(out, view_of(in.data + begin, in.size - begin));
}

unsigned text_json_depth(struct view json)
{
    unsigned depth = 0, deepest = 0;
    bool is_in_string = false;

    for (size_t i = 0; i < json.size; i++) {
        const uint8_t c = json.data[i];

        if (c == '"')
            is_in_string = !is_in_string;
        else if (is_in_string && c == '\\')
            i++; /* the next byte may be a quote */
        else if (!is_in_string && (c == '[' || c == '{'))
            depth++;
        else if (!is_in_string && (c == ']' || c == '}') && depth > 0)
            depth--;
        deepest = MAX(deepest, depth);
    }
    return deepest;
}

enum err path_join(char *out, size_t size, const char *dir, const char *name)
{
    size_t length = strlen(dir);
    const char *slash = length == 0 || dir[length - 1] == '/' ? "" : "/";

    if (length + strlen(slash) + strlen(name) >= size)
        return ERR_TOO_LONG;
    snprintf(out, size, "%s%s%s", dir, slash, name);
    return 0;
}

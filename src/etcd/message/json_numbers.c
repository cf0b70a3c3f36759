#include "etcd/message/json_numbers.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"

#define EXPONENT_MAX INT64_C(1000000000000) /* more than a request can have digits */
#define NO_INTEGER   "0.5"

/* ---- one number ---- */

struct number {
    bool is_negative;
    struct view whole, fraction; /* the digits before and after the point */
    int64_t exponent;
};

static struct view take_digits(struct view *text)
{
    struct view digits = view_of(text->data, 0);

    while (digits.size < text->size && isdigit(text->data[digits.size]))
        digits.size++;
    *text = view_of(text->data + digits.size, text->size - digits.size);
    return digits;
}

/* Returns whether the sign is a minus. */
static bool take_sign(struct view *text)
{
    if (text_skip(text, "+"))
        return false;
    return text_skip(text, "-");
}

static bool take_exponent(struct view *text, int64_t *out)
{
    const bool is_negative = take_sign(text);
    const struct view digits = take_digits(text);
    int64_t exponent = 0;

    for (size_t i = 0; i < digits.size; i++)
        exponent = MIN(10 * exponent + (digits.data[i] - '0'), EXPONENT_MAX);
    *out = is_negative ? -exponent : exponent;
    return digits.size > 0;
}

/* False: the text does not begin with a number. */
static bool take_number(struct view *text, struct number *out)
{
    *out = (struct number){.is_negative = take_sign(text)};
    out->whole = take_digits(text);
    if (out->whole.size == 0)
        return false;
    if (text_skip(text, ".")) {
        out->fraction = take_digits(text);
        if (out->fraction.size == 0)
            return false;
    }
    if (text_skip(text, "e"))
        return take_exponent(text, &out->exponent);
    return true;
}

/* Counts from the first digit of the number, across the point. Zeros follow the last one. */
static unsigned digit_at(const struct number *n, size_t place)
{
    if (place < n->whole.size)
        return n->whole.data[place] - (unsigned)'0';
    if (place - n->whole.size < n->fraction.size)
        return n->fraction.data[place - n->whole.size] - (unsigned)'0';
    return 0;
}

static bool to_integer(const struct number *n, int64_t *out)
{
    const uint64_t max = n->is_negative ? (uint64_t)INT64_MAX + 1 : INT64_MAX;
    const int64_t written = (int64_t)(n->whole.size + n->fraction.size);
    const int64_t point = (int64_t)n->whole.size + n->exponent;
    uint64_t magnitude = 0;

    for (int64_t place = MAX(point, 0); place < written; place++)
        if (digit_at(n, (size_t)place) != 0)
            return false;
    for (int64_t place = 0; place < point; place++) {
        const unsigned digit = digit_at(n, (size_t)place);

        if (place >= written && magnitude == 0) /* no exponent changes a zero */
            break;
        if (magnitude > (max - digit) / 10)
            return false;
        magnitude = 10 * magnitude + digit;
    }
    *out = (int64_t)(n->is_negative ? 0 - magnitude : magnitude);
    return true;
}

bool json_numbers_parse(struct view text, int64_t *out)
{
    struct number n;

    if (!take_number(&text, &n) || text.size > 0)
        return false;
    return to_integer(&n, out);
}

/* ---- all numbers of a text ---- */

static bool is_one_of(uint8_t c, const char *characters)
{
    return c != '\0' && strchr(characters, c) != NULL;
}

/* The size of the string, the number or the single other character at the front. */
static size_t token_size(struct view json)
{
    size_t size = 1;

    if (json.data[0] == '"') {
        while (size < json.size && json.data[size] != '"')
            size += json.data[size] == '\\' ? 2 : 1;
        return MIN(size + 1, json.size);
    }
    if (is_one_of(json.data[0], "-0123456789"))
        while (size < json.size && is_one_of(json.data[size], "+-.0123456789Ee"))
            size++;
    return size;
}

/* JSON has no zero before another digit, which a client might mean as octal. */
static bool is_json_number(struct view token, struct number *out)
{
    if (!take_number(&token, out) || token.size > 0)
        return false;
    return out->whole.size == 1 || out->whole.data[0] != '0';
}

static void append_token(struct view token, struct bytes *out)
{
    struct number n;
    int64_t integer = 0;

    if (!is_json_number(token, &n))
        bytes_append(out, token.data, token.size);
    else if (to_integer(&n, &integer))
        bytes_printf(out, "%" PRId64, integer);
    else
        bytes_append_text(out, NO_INTEGER);
}

void json_numbers_simplify(struct view json, struct bytes *out)
{
    while (json.size > 0) {
        const size_t size = token_size(json);

        append_token(view_of(json.data, size), out);
        json = view_of(json.data + size, json.size - size);
    }
}

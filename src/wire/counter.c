#include "wire/counter.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>

#include "base/check.h"
#include "base/text.h"
#include "base/unicode.h"
#include "wire/compression.h"
#include "wire/limits.h"

static_assert(COUNTER_VALUE_MAX_BYTES < COMPRESSION_VALUE_MIN, "no number is stored compressed");

enum err counter_parse(struct view text, int64_t *out)
{
    uint64_t magnitude = 0;

    if (text.size > COUNTER_VALUE_MAX_BYTES)
        return ERR_INVALID;
    if (unicode_is_utf16(unicode_take_mark(&text)))
        return ERR_INVALID;
    text = text_trim(text, " \t\r\n");

    const bool is_negative = text_skip(&text, "-");
    if (!is_negative)
        (void)text_skip(&text, "+");

    const enum err err = text_digits(text, UINT64_MAX, &magnitude);
    if (err != 0)
        return err;
    return ckd_mul(out, magnitude, is_negative ? -1 : 1) ? ERR_TOO_LONG : 0;
}

struct counter_text counter_text_of(int64_t number)
{
    struct counter_text out;

    snprintf(out.text, sizeof out.text, "%" PRId64, number);
    return out;
}

enum counter_outcome counter_add(const struct record *old, int64_t delta, int64_t *sum)
{
    int64_t number = 0;

    if (record_is_compressed(old))
        return COUNTER_NOT_A_NUMBER;
    if (record_exists(old) && counter_parse(old->value, &number) != 0)
        return COUNTER_NOT_A_NUMBER;
    return ckd_add(sum, number, delta) ? COUNTER_OVERFLOW : COUNTER_DONE;
}

const char *counter_outcome_text(enum counter_outcome outcome)
{
    switch (outcome) {
    case COUNTER_NOT_A_NUMBER:
        return "the key's value is not a 64-bit integer in decimal: nothing was changed";
    case COUNTER_OVERFLOW:
        return "the result would not fit in a signed 64-bit integer: nothing was changed";
    case COUNTER_OLD_FORMAT:
        return "an increment needs store format 9: upgrade all members, and wait for the format upgrade; nothing was "
               "changed";
    case COUNTER_DONE:
        break;
    }
    DIE("no refusal of an increment");
}

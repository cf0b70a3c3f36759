#include "wire/lock_key.h"

#include <ctype.h>

static bool is_id(const uint8_t digits[LOCK_KEY_ID_DIGITS])
{
    for (size_t i = 0; i < LOCK_KEY_ID_DIGITS; i++)
        if (!isxdigit(digits[i]) || isupper(digits[i]))
            return false;
    return true;
}

bool lock_key_parse_ticket(struct view key, struct view *lock)
{
    const struct view infix = view_of_text(LOCK_KEY_TICKET_INFIX);
    const size_t suffix_size = infix.size + LOCK_KEY_ID_DIGITS;

    if (key.size <= suffix_size)
        return false;
    const size_t lock_size = key.size - suffix_size;
    const struct view suffix = view_of(key.data + lock_size, suffix_size);
    if (!view_starts_with(suffix, infix))
        return false;
    if (!is_id(suffix.data + infix.size))
        return false;
    *lock = view_of(key.data, lock_size);
    return true;
}

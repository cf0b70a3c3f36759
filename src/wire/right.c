#include "wire/right.h"

#include <stddef.h>

#include "base/check.h"
#include "base/text.h"

static const char *const names[] = {
    [RIGHT_STATUS] = "-",
    [RIGHT_READ] = "read",
    [RIGHT_WRITE] = "write",
    [RIGHT_ADMIN] = "admin",
};

const char *right_name(enum right right)
{
    CHECK(right <= RIGHT_ADMIN);
    return names[right];
}

static bool parse_name(struct view name, enum right *out)
{
    for (unsigned right = RIGHT_STATUS; right <= RIGHT_ADMIN; right++) {
        if (view_equal(name, view_of_text(names[right]))) {
            *out = (enum right)right;
            return true;
        }
    }
    return false;
}

bool right_parse(struct view text, enum right *right, uint8_t buffer[COMMAND_KEY_MAX], struct view *prefix)
{
    struct view encoded = text;
    const struct view name = text_cut(&encoded, ':');
    const bool has_colon = name.size < text.size;
    enum right found = RIGHT_STATUS;
    size_t size = 0;

    if (!parse_name(name, &found))
        return false;
    if (has_colon && found != RIGHT_READ && found != RIGHT_WRITE)
        return false;
    /* "read:" is refused, so that a template with an unset variable does not allow all keys. */
    if (has_colon && encoded.size == 0)
        return false;
    if (text_percent_decode(encoded, buffer, COMMAND_KEY_MAX, &size) != 0)
        return false;
    *right = found;
    *prefix = view_of(buffer, size);
    return true;
}

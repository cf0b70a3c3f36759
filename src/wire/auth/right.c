#include "wire/auth/right.h"

#include <ctype.h>
#include <stddef.h>
#include <string.h>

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

/* ---- doubts ---- */

#define MARKS_MAX 8

static const char not_separated[] =
    "write a comma between permissions, as in read:a/,write:b/, or %3B, %7C and %3A for ;|:";

/* Any byte may be part of a key, so one that is percent-encoded raises no doubt. */
static const struct {
    const char *marks[MARKS_MAX];
    struct right_doubt doubt;
} doubts[] = {
    {{"*"},
     {"* is not a wildcard",
      "write read:config/ for the keys below config/, read for all keys, or %2A for an asterisk"}},
    {{"\"", "'", "`", "\u2018", "\u2019", "\u201c", "\u201d"},
     {"quotation marks are part of the keys", "leave them out, as in read:a/, or write %22 and %27 for them"}},
    {{";", "|"}, {"; and | are not separators", not_separated}},
    {{"$", "{{"}, {"variables are not expanded", "write its value, or %24 and %7B for $ and {"}},
    {{"\u00a0"}, {"a no-break space is not a separator", "write an ordinary space after the permissions, or %C2%A0"}},
};

static bool has_mark(struct view prefix, const char *const marks[MARKS_MAX])
{
    for (size_t i = 0; i < MARKS_MAX && marks[i] != NULL; i++)
        if (memmem(prefix.data, prefix.size, marks[i], strlen(marks[i])) != NULL)
            return true;
    return false;
}

/* As in read:a/write:b/, and not in read:thread:1. */
static bool has_another_right(struct view prefix)
{
    for (size_t at = 0; at < prefix.size; at++) {
        const struct view rest = view_of(prefix.data + at, prefix.size - at);

        if (at > 0 && isalnum(prefix.data[at - 1]))
            continue;
        if (view_starts_with(rest, view_of_text("read:")) || view_starts_with(rest, view_of_text("write:")))
            return true;
    }
    return false;
}

static const struct right_doubt *doubt_about(struct view prefix)
{
    static const struct right_doubt another_right = {"it seems to contain another permission", not_separated};

    if (prefix.size == 0)
        return NULL;
    for (size_t i = 0; i < sizeof doubts / sizeof doubts[0]; i++)
        if (has_mark(prefix, doubts[i].marks))
            return &doubts[i].doubt;
    return has_another_right(prefix) ? &another_right : NULL;
}

const struct right_doubt *right_find_doubt(struct view rights)
{
    const struct right_doubt *doubt = NULL;

    while (doubt == NULL && rights.size > 0) {
        struct view prefix = text_cut(&rights, ',');

        (void)text_cut(&prefix, ':');
        doubt = doubt_about(prefix);
    }
    return doubt;
}

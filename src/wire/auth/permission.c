#include "wire/auth/permission.h"

#include <ctype.h>
#include <stdcountof.h>
#include <stddef.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"

static const char *const names[] = {
    [PERMISSION_STATUS] = "-",
    [PERMISSION_READ] = "read",
    [PERMISSION_WRITE] = "write",
    [PERMISSION_ADMIN] = "admin",
};

const char *permission_type_name(enum permission_type permission)
{
    CHECK(permission <= PERMISSION_ADMIN);
    return names[permission];
}

static bool parse_name(struct view name, enum permission_type *out)
{
    for (unsigned permission = PERMISSION_STATUS; permission <= PERMISSION_ADMIN; permission++) {
        if (view_equal(name, view_of_text(names[permission]))) {
            *out = (enum permission_type)permission;
            return true;
        }
    }
    return false;
}

bool permission_parse(struct view text, enum permission_type *permission, uint8_t buffer[COMMAND_KEY_MAX],
                      struct view *prefix)
{
    struct view encoded = text;
    const struct view name = text_cut(&encoded, ':');
    const bool has_colon = name.size < text.size;
    enum permission_type found = PERMISSION_STATUS;
    size_t size = 0;

    if (!parse_name(name, &found))
        return false;
    if (has_colon && found != PERMISSION_READ && found != PERMISSION_WRITE)
        return false;
    /* "read:" is refused, so that a template with an unset variable does not allow all keys. */
    if (has_colon && encoded.size == 0)
        return false;
    if (text_percent_decode(encoded, buffer, COMMAND_KEY_MAX, &size) != 0)
        return false;
    *permission = found;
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
    struct permission_warning doubt;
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
static bool has_another_permission(struct view prefix)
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

static const struct permission_warning *doubt_about(struct view prefix)
{
    static const struct permission_warning another_permission = {"it seems to contain another permission",
                                                                 not_separated};

    if (prefix.size == 0)
        return NULL;
    for (size_t i = 0; i < countof(doubts); i++)
        if (has_mark(prefix, doubts[i].marks))
            return &doubts[i].doubt;
    return has_another_permission(prefix) ? &another_permission : NULL;
}

const struct permission_warning *permission_find_warning(struct view permissions)
{
    const struct permission_warning *doubt = NULL;

    while (doubt == NULL && permissions.size > 0) {
        struct view prefix = text_cut(&permissions, ',');

        (void)text_cut(&prefix, ':');
        doubt = doubt_about(prefix);
    }
    return doubt;
}

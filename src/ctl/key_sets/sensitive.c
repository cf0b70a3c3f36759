#include "ctl/key_sets/sensitive.h"

#include <stdcountof.h>
#include <string.h>

#include "base/text.h"

static bool is_lower(uint8_t c)
{
    return c >= 'a' && c <= 'z';
}

static bool is_upper(uint8_t c)
{
    return c >= 'A' && c <= 'Z';
}

/* Whether a word may begin or end before key.data[at]: as in DB_PASS and dbPass, but not bypass. */
static bool is_word_boundary(struct view key, size_t at)
{
    if (at == 0 || at == key.size)
        return true;
    const uint8_t before = key.data[at - 1], after = key.data[at];

    if (is_lower(before))
        return !is_lower(after);
    return !is_upper(before) || !(is_lower(after) || is_upper(after));
}

/* Whether `rest` begins with the two parts, in any case, with at most one separator between
 * them. */
static bool begins_with_parts(struct view rest, const char *first, const char *second)
{
    if (!text_skip(&rest, first))
        return false;
    if (rest.size > 0 && memchr("-_. ", rest.data[0], 4) != NULL)
        rest = view_of(rest.data + 1, rest.size - 1);
    return text_skip(&rest, second);
}

static bool is_sensitive_at(struct view key, size_t at)
{
    static const char *const parts[][2] = {{"pass", "word"}, {"pass", "wd"},     {"pass", "phrase"},
                                           {"api", "key"},   {"private", "key"}, {"pwd", ""},
                                           {"secret", ""},   {"token", ""},      {".env", ""}};
    struct view rest = view_of(key.data + at, key.size - at);

    for (size_t i = 0; i < countof(parts); i++)
        if (begins_with_parts(rest, parts[i][0], parts[i][1]))
            return true;
    if (!text_skip(&rest, "pass") && !text_skip(&rest, "pw"))
        return false;
    return is_word_boundary(key, at) && is_word_boundary(key, key.size - rest.size);
}

static bool has_sensitive_word(struct view key)
{
    for (size_t at = 0; at < key.size; at++)
        if (is_sensitive_at(key, at))
            return true;
    return false;
}

bool sensitive_field(struct view name)
{
    const size_t size = strlen("key");

    if (has_sensitive_word(name))
        return true;
    if (text_equals_in_any_case(name, "authorization"))
        return true;
    if (name.size <= size || !is_word_boundary(name, name.size - size))
        return false;
    return text_equals_in_any_case(view_of(name.data + name.size - size, size), "key");
}

bool sensitive_key(struct view key)
{
    const uint8_t *slash = key.size > 0 ? memrchr(key.data, '/', key.size) : NULL;
    const size_t begin = slash != NULL ? (size_t)(slash + 1 - key.data) : 0;

    return has_sensitive_word(key) || sensitive_field(view_of(key.data + begin, key.size - begin));
}

#include "api/exchange/etag.h"

#include <string.h>

#include "base/err.h"
#include "base/text.h"

#define BLANKS      " \t"
#define FOREIGN_TAG 0          /* in the place of a revision */
#define NO_REVISION UINT64_MAX /* no key has it */

enum next_tag { NEXT_IS_TAG, NEXT_IS_END, NEXT_IS_MALFORMED };

static uint64_t revision_in(struct view quoted)
{
    uint64_t revision = FOREIGN_TAG;

    if (text_digits(quoted, UINT64_MAX, &revision) != 0)
        return FOREIGN_TAG;
    return revision;
}

/* Takes the next tag [RFC 9110 8.8.3] from the front of a list, which may have empty items. A tag
 * may contain commas, so net/http_list.h cannot split it. */
static enum next_tag take_tag(const char **list, uint64_t *revision)
{
    const char *begin = *list + strspn(*list, "," BLANKS);
    const char *end;

    if (*begin == '\0')
        return NEXT_IS_END;
    if (strncmp(begin, "W/", strlen("W/")) == 0)
        begin += strlen("W/");
    if (*begin != '"')
        return NEXT_IS_MALFORMED;
    begin++;
    end = strchr(begin, '"');
    if (end == NULL)
        return NEXT_IS_MALFORMED;
    *revision = revision_in(view_of(begin, (size_t)(end - begin)));
    end++;
    *list = end + strspn(end, BLANKS);
    return **list == '\0' || **list == ',' ? NEXT_IS_TAG : NEXT_IS_MALFORMED;
}

static bool is_star(const char *list)
{
    return view_equal(text_trim(view_of_text(list), BLANKS), view_of_text("*"));
}

struct tag_summary {
    bool is_valid; /* it has at least one tag, and is well-formed */
    unsigned count;
    bool has_foreign;
    bool has_wanted;
    uint64_t first; /* the first that is not foreign, or NO_REVISION */
};

static struct tag_summary summarise(const char *list, uint64_t wanted)
{
    struct tag_summary s = {.first = NO_REVISION};
    enum next_tag next;
    uint64_t revision = FOREIGN_TAG;

    while ((next = take_tag(&list, &revision)) == NEXT_IS_TAG) {
        s.count++;
        if (revision == wanted)
            s.has_wanted = true;
        if (revision == FOREIGN_TAG)
            s.has_foreign = true;
        else if (s.first == NO_REVISION)
            s.first = revision;
    }
    s.is_valid = next == NEXT_IS_END && s.count > 0;
    return s;
}

enum tag_match etag_list_match(const char *list, uint64_t revision)
{
    struct tag_summary tags;

    if (is_star(list))
        return TAG_MATCHES;
    tags = summarise(list, revision);
    if (!tags.is_valid)
        return TAG_MALFORMED;
    return tags.has_wanted ? TAG_MATCHES : TAG_OTHER;
}

enum err etag_parse(const char *value, uint64_t *revision)
{
    const struct tag_summary tags = summarise(value, NO_REVISION);

    if (!tags.is_valid || tags.count != 1)
        return ERR_INVALID;
    *revision = tags.has_foreign ? FOREIGN_TAG : tags.first;
    return 0;
}

/* ---- the condition of a write ---- */

static enum err condition_of_match(const char *list, enum command_condition *condition, uint64_t *expected)
{
    const struct tag_summary tags = summarise(list, NO_REVISION);

    if (is_star(list)) {
        *condition = COMMAND_IF_EXISTS;
        *expected = 0;
        return 0;
    }
    if (!tags.is_valid)
        return ERR_INVALID;
    *condition = COMMAND_IF_REVISION;
    *expected = tags.first;
    return 0;
}

static enum err condition_of_none_match(const char *list, enum command_condition *condition, uint64_t *expected)
{
    const struct tag_summary tags = summarise(list, NO_REVISION);

    /* A foreign tag is probably a mistake, such as "*" in quotes, and every write would succeed. */
    if (!is_star(list) && (!tags.is_valid || tags.has_foreign))
        return ERR_INVALID;
    if (tags.count == 1) {
        *condition = COMMAND_IF_NOT_REVISION;
        *expected = tags.first;
    } else { /* for several tags this is the first try */
        *condition = COMMAND_IF_ABSENT;
        *expected = 0;
    }
    return 0;
}

enum err etag_write_condition(const char *if_match, const char *if_none_match, enum command_condition *condition,
                              uint64_t *expected)
{
    if (if_match != NULL && if_none_match != NULL)
        return ERR_INVALID;
    if (if_match != NULL)
        return condition_of_match(if_match, condition, expected);
    if (if_none_match != NULL)
        return condition_of_none_match(if_none_match, condition, expected);
    *condition = COMMAND_ALWAYS;
    *expected = 0;
    return 0;
}

bool etag_conditions_hold(const char *if_match, const char *if_none_match, uint64_t revision)
{
    const bool exists = revision != 0;

    if (if_match != NULL)
        return exists && etag_list_match(if_match, revision) == TAG_MATCHES;
    if (if_none_match != NULL && exists)
        return etag_list_match(if_none_match, revision) == TAG_OTHER;
    return true;
}

#include "api/exchange/query.h"

#include <stdcountof.h>
#include <string.h>
#include <sys/param.h>

#include "api/limits.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "net/http_list.h"

#define A_LISTING "GET /db/?prefix=KEY or DELETE /db/?prefix=KEY"
#define THE_PAST  "GET /db/KEY?at=AT or GET /db/?at=AT, which read the past, or POST /undo?prefix=P&to=AT"

/* Parameters of other systems, and raftd's way to do the same. */
static const struct {
    const char *name, *ours;
} elsewhere[] = {
    {"prevExist", "the header If-None-Match: * or If-Match: *"}, /* etcd 2 */
    {"prevIndex", "the header If-Match: \"ETAG\""},
    {"prevValue", "the header If-Match: \"ETAG\""},
    {"recursive", A_LISTING},
    {"waitIndex", "GET /db/?prefix=KEY&watch&since=N"},
    {"refresh", "PATCH /db/KEY"},
    {"cas", "the header If-Match: \"ETAG\", or If-None-Match: * for 0"}, /* Consul */
    {"acquire", "the header If-None-Match: *"},
    {"release", "the header If-Match: \"ETAG\""},
    {"recurse", A_LISTING},
    {"rev", THE_PAST},     /* etcd 3 */
    {"prefix", A_LISTING}, /* of raftd's other requests */
    {"watch", "GET /db/?prefix=KEY&watch"},
    {"at", THE_PAST},
    {"revision", THE_PAST},
    {"ttl", "PUT /db/KEY?ttl=30s or \"ttl\":30 in a line (PATCH renews without it)"},
};

/* The first name of the list that `matches` this one; empty: there is none. */
static struct view find_name(const char *names, bool (*matches)(struct view, struct view), struct view name)
{
    struct view list = view_of_text(names), item;

    while (http_list_take(&list, &item))
        if (matches(name, item))
            return item;
    return view_of_text("");
}

static bool is_one_of(struct view name, const char *names)
{
    return find_name(names, view_equal, name).size > 0;
}

/* ---- values ---- */

bool query_has(struct view query, const char *name)
{
    struct view value;

    return text_query(query, name, &value);
}

bool query_take(struct view *rest, const char *name, struct view *value)
{
    while (rest->size > 0) {
        struct view pair = text_cut(rest, '&');

        if (text_query(pair, name, value))
            return true;
    }
    return false;
}

enum err query_flag(struct view query, const char *name, bool *out)
{
    struct view value;

    if (!text_query(query, name, &value) || is_one_of(value, "0, false, no"))
        *out = false;
    else if (value.size == 0 || is_one_of(value, "1, true, yes"))
        *out = true;
    else
        return ERR_INVALID;
    return 0;
}

enum err query_number(struct view query, const char *name, uint64_t max, uint64_t *out)
{
    struct view value;
    uint64_t number = 0;
    enum err err;

    if (!text_query(query, name, &value))
        return 0;
    err = text_digits(value, max, &number);
    if (err != 0)
        return err;
    if (number == 0)
        return ERR_INVALID;
    *out = number;
    return 0;
}

enum err query_decode(struct view raw, uint8_t *out, size_t size, struct view *value)
{
    size_t length = 0, raw_at = 0;
    enum err err = text_percent_decode(raw, out, size, &length);

    if (err != 0)
        return err;
    /* The raw text decides which plus is a space, since "%2B" has to stay a plus. */
    for (size_t i = 0; i < length; i++) {
        if (raw.data[raw_at] == '+')
            out[i] = ' ';
        raw_at += raw.data[raw_at] == '%' ? sizeof "%2B" - 1 : 1;
    }
    *value = view_of(out, length);
    return 0;
}

enum err query_time(struct view value, uint64_t max_ms, uint64_t *ms)
{
    uint8_t bytes[QUERY_TIME_MAX_BYTES];
    char text[QUERY_TIME_MAX_BYTES + 1];
    struct view decoded;

    if (query_decode(value, bytes, sizeof bytes, &decoded) != 0)
        return ERR_INVALID;
    if (text_copy(text, sizeof text, decoded) != 0)
        return ERR_INVALID;
    return text_seconds_to_ms(text, max_ms, ms);
}

enum err query_as_of(struct view value, struct service_as_of *out, struct why *why)
{
    uint8_t bytes[QUERY_TIME_MAX_BYTES];
    struct view text;
    uint64_t number = 0;

    if (query_decode(value, bytes, sizeof bytes, &text) != 0)
        return why_set(why, ERR_INVALID, "the value is too long, or has a %% without two hexadecimal digits");
    if (text_digits(text, INT64_MAX, &number) == 0) {
        *out = (struct service_as_of){.kind = AS_OF_REVISION, .revision = number};
        return 0;
    }
    if (view_starts_with(text, view_of_text("\"")))
        return why_set(why, ERR_INVALID, "leave out the quotes");
    if (timestamp_parse(text, &number, why) != 0)
        return ERR_INVALID;
    *out = (struct service_as_of){.kind = AS_OF_TIME, .time_ms = number};
    return 0;
}

enum err query_page(struct view value, struct service_page *out)
{
    struct service_page page = {.passed = PAGE_ALL_PASSED};
    struct view passed = value;
    const struct view revision = text_cut(&passed, '.');
    const bool has_dot = revision.size < value.size;

    if (text_digits(revision, INT64_MAX, &page.revision) != 0 || page.revision == 0)
        return ERR_INVALID;
    if (has_dot && text_digits(passed, INT64_MAX, &page.passed) != 0)
        return ERR_INVALID;
    *out = page;
    return 0;
}

/* ---- names ---- */

struct view query_name_meant(struct view name, const char *known)
{
    if (is_one_of(name, known))
        return view_of_text("");
    return find_name(known, text_is_almost, name);
}

/* Too many names are one letter away from one that has only two. */
static bool resembles(struct view name, const char *other)
{
    if (strlen(other) <= 2)
        return text_equals_in_any_case(name, other);
    return text_is_almost(name, view_of_text(other));
}

static struct view suggestion_for(struct view name, const char *known)
{
    const struct view meant = query_name_meant(name, known);

    if (meant.size > 0)
        return meant;
    if (resembles(name, "rev") && is_one_of(view_of_text("revision"), known))
        return view_of_text("revision");
    if ((resembles(name, "rev") || resembles(name, "revision")) && is_one_of(view_of_text("at"), known))
        return view_of_text("at");
    for (size_t i = 0; i < countof(elsewhere); i++)
        if (resembles(name, elsewhere[i].name))
            return view_of_text(elsewhere[i].ours);
    return view_of_text("");
}

static void explain_unknown(struct view name, const char *known, struct why *why)
{
    const struct view meant = suggestion_for(name, known);
    const int quoted = (int)MIN(name.size, QUOTED_NAME_MAX);

    if (meant.size > 0)
        why_printf(why, "unknown parameter \"%.*s\": did you mean %.*s?", quoted, (const char *)name.data,
                   (int)meant.size, (const char *)meant.data);
    else
        why_printf(why, "unknown parameter \"%.*s\": this request takes %s", quoted, (const char *)name.data,
                   known[0] != '\0' ? known : "none");
}

bool query_has_only(struct view query, const char *known, const char *repeated, struct why *why)
{
    while (query.size > 0) {
        struct view pair = text_cut(&query, '&');
        struct view name;
        char text[32]; /* enough for any known name */

        if (pair.size == 0)
            continue;
        name = text_cut(&pair, '=');
        if (view_starts_with(name, view_of_text("_"))) /* such as the cache buster of jQuery */
            continue;
        if (!is_one_of(name, known)) {
            explain_unknown(name, known, why);
            return false;
        }
        if (repeated != NULL && view_equal(name, view_of_text(repeated)))
            continue;
        if (text_copy(text, sizeof text, name) == 0 && query_has(query, text)) {
            why_printf(why, "%s is given more than once", text);
            return false;
        }
    }
    return true;
}

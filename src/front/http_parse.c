#include "front/http_parse.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/err.h"

const char *const method_names[METHODS] = {"GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PATCH", "other"};

int parse_query_value(struct view raw, uint8_t *out, size_t size, struct view *value)
{
    size_t length = 0;
    int err = text_percent_decode(raw, out, size, &length);

    if (err != 0)
        return err;
    for (size_t i = 0, at = 0; i < length; i++) { /* "%2B" stays a plus */
        out[i] = raw.data[at] == '+' ? ' ' : out[i];
        at += raw.data[at] == '%' ? 3 : 1;
    }
    *value = view_of(out, length);
    return 0;
}

static const char *skip_space(const char *p)
{
    return p + strspn(p, " \t");
}

/* Reads the next entity tag [RFC 9110 8.8.3] of a comma-separated list, which may have empty items.
 * 1: *index is the tag's, or 0 for a foreign one. 0: end of the list. ERR_INVALID. */
static int next_tag(const char **list, uint64_t *index)
{
    const char *p = *list + strspn(*list, ", \t"), *end;
    char digits[21] = "";

    if (*p == '\0')
        return 0;
    p += strncmp(p, "W/", 2) == 0 ? 2 : 0;
    end = *p == '"' ? strchr(p + 1, '"') : NULL;
    if (end == NULL)
        return ERR_INVALID;
    if ((size_t)(end - p) <= sizeof digits)
        memcpy(digits, p + 1, (size_t)(end - p) - 1);
    *index = 0;
    (void)text_u64(digits, UINT64_MAX, index);
    *list = skip_space(end + 1);
    return **list == '\0' || **list == ',' ? 1 : ERR_INVALID;
}

static bool is_star(const char *list)
{
    list = skip_space(list);
    return *list == '*' && *skip_space(list + 1) == '\0';
}

enum tag_match parse_tag_list(const char *list, uint64_t etag)
{
    enum tag_match found = TAG_MALFORMED;
    uint64_t index;
    int more;

    if (is_star(list))
        return TAG_MATCHES;
    while ((more = next_tag(&list, &index)) > 0)
        found = found == TAG_MATCHES || index == etag ? TAG_MATCHES : TAG_OTHER;
    return more < 0 ? TAG_MALFORMED : found;
}

int parse_tag(const char *value, uint64_t *etag)
{
    uint64_t other;

    return next_tag(&value, etag) == 1 && next_tag(&value, &other) == 0 ? 0 : ERR_INVALID;
}

int parse_write_condition(const char *if_match, const char *if_none_match, enum command_condition *condition,
                          uint64_t *expected)
{
    const char *list = if_match != NULL ? if_match : if_none_match;
    uint64_t index, first = UINT64_MAX; /* no key has it */
    unsigned count = 0;
    int more;

    if (if_match != NULL && if_none_match != NULL)
        return ERR_INVALID;
    if (list == NULL || is_star(list)) {
        *condition = list == NULL ? COMMAND_ALWAYS : if_match != NULL ? COMMAND_IF_EXISTS : COMMAND_IF_ABSENT;
        *expected = 0;
        return 0;
    }
    for (; (more = next_tag(&list, &index)) > 0; count++) {
        /* probably a mistake, such as "*" in quotes, and every write would succeed */
        if (index == 0 && if_match == NULL)
            return ERR_INVALID;
        first = first == UINT64_MAX && index != 0 ? index : first;
    }
    if (more < 0 || count == 0)
        return ERR_INVALID;
    *condition = if_match != NULL ? COMMAND_IF_REVISION : count == 1 ? COMMAND_IF_NOT_REVISION : COMMAND_IF_ABSENT;
    *expected = *condition == COMMAND_IF_ABSENT ? 0 : first;
    return 0;
}

bool parse_condition_holds(const char *if_match, const char *if_none_match, uint64_t etag)
{
    if (if_match != NULL)
        return etag != 0 && parse_tag_list(if_match, etag) == TAG_MATCHES;
    return if_none_match == NULL || etag == 0 || parse_tag_list(if_none_match, etag) == TAG_OTHER;
}

int parse_number(struct view query, const char *name, uint64_t max, uint64_t *out)
{
    struct view value;
    char digits[24];
    uint64_t number;
    int err;

    if (!text_query(query, name, &value))
        return 0;
    err = text_copy(digits, sizeof digits, value) == 0 ? text_u64(digits, max, &number) : ERR_INVALID;
    if (err != 0 || number == 0)
        return err != 0 ? err : ERR_INVALID;
    *out = number;
    return 0;
}

int parse_time(struct view value, uint64_t max_ms, uint64_t *ms)
{
    char text[24];

    if (value.size == 0 || value.size + 1 >= sizeof text)
        return ERR_INVALID;
    snprintf(text, sizeof text, "%.*s%s", (int)value.size, (const char *)value.data,
             value.data[value.size - 1] <= '9' ? "s" : "");
    return text_ms(text, max_ms, ms);
}

/* The next item of a comma-separated list, without the space around it and without its parameters
 * (after ";"). */
static bool next_item(const char **list, struct view *item)
{
    const char *p = *list + strspn(*list, ", \t");

    if (*p == '\0')
        return false;
    *item = text_trim(view_of(p, strcspn(p, ",;")), " \t");
    *list = p + strcspn(p, ",");
    return true;
}

/* The weight in the parameters from p to `end`, in thousandths [RFC 9110 12.4.2]. */
static unsigned weight_in(const char *p, const char *end)
{
    while ((p = memchr(p, ';', (size_t)(end - p))) != NULL) {
        unsigned weight = 0;

        p = skip_space(p + 1);
        if (strncasecmp(p, "q=0", 3) != 0)
            continue;
        p += 3 + (p[3] == '.');
        for (unsigned unit = 100; unit > 0 && *p >= '0' && *p <= '9'; unit /= 10)
            weight += unit * (unsigned)(*p++ - '0');
        return weight;
    }
    return 1000;
}

/* 0: the list does not have the token, or has it with q=0. */
static unsigned weight_of(const char *list, const char *token)
{
    size_t size = strlen(token);
    unsigned weight = 0;
    struct view item;

    while (weight == 0 && next_item(&list, &item))
        if (item.size == size && strncasecmp((const char *)item.data, token, size) == 0)
            weight = weight_in((const char *)item.data + size, list);
    return weight;
}

#define A_LISTING "GET /db/?prefix=KEY or DELETE /db/?prefix=KEY"

/* Parameters of other systems, and the equivalent in raftd. */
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
    {"prefix", A_LISTING}, /* of other requests */
    {"ttl", "PUT /db/KEY?ttl=30s or \"ttl\":30 in a line (PATCH renews without it)"},
};

/* The first item of a list that `matches` the name; empty: there is none. */
static struct view find_item(const char *list, bool (*matches)(struct view, struct view), struct view name)
{
    struct view item;

    while (next_item(&list, &item))
        if (matches(name, item))
            return item;
    return view_of_text("");
}

int parse_flag(struct view query, const char *name, bool *out)
{
    struct view value;
    bool set = text_query(query, name, &value) && find_item("0, false, no", view_equal, value).size == 0;

    if (set && value.size > 0 && find_item("1, true, yes", view_equal, value).size == 0)
        return ERR_INVALID;
    *out = set;
    return 0;
}

bool parse_field(const char *name, const char *known, char *fault, size_t size)
{
    struct view meant = find_item(known, text_is_almost, view_of_text(name));

    snprintf(fault, size, "unknown field \"%.40s\": did you mean %.*s?", name, (int)meant.size,
             (const char *)meant.data);
    return meant.size == 0 || find_item(known, view_equal, view_of_text(name)).size > 0;
}

static bool refuse_parameter(struct view name, const char *known, char *fault, size_t size)
{
    struct view meant = find_item(known, text_is_almost, name);
    int used = snprintf(fault, size, "unknown parameter \"%.*s\": ", name.size < 40 ? (int)name.size : 40,
                        (const char *)name.data);

    for (size_t i = 0; i < sizeof elsewhere / sizeof elsewhere[0] && meant.size == 0; i++)
        if (text_is_almost(name, view_of_text(elsewhere[i].name)))
            meant = view_of_text(elsewhere[i].ours);
    if (meant.size > 0)
        snprintf(fault + used, size - (size_t)used, "did you mean %.*s?", (int)meant.size, (const char *)meant.data);
    else
        snprintf(fault + used, size - (size_t)used, "this request takes %s", known[0] != '\0' ? known : "none");
    return false;
}

bool parse_parameters(const char *query, const char *known, char *fault, size_t size)
{
    for (struct view rest = view_of_text(query); rest.size > 0;) {
        struct view pair = text_cut(&rest, '&'), value = pair, name = text_cut(&value, '=');
        char text[32];

        if (pair.size > 0 && find_item(known, view_equal, name).size == 0)
            return refuse_parameter(name, known, fault, size);
        if (pair.size > 0 && text_copy(text, sizeof text, name) == 0 && text_query(rest, text, &value)) {
            snprintf(fault, size, "%s comes twice", text);
            return false;
        }
    }
    return true;
}

bool parse_prefers(const char *accept, const char *type, const char *other)
{
    unsigned weight = accept != NULL ? weight_of(accept, type) : 0;

    return weight > 0 && weight >= weight_of(accept, other);
}

bool parse_has_token(const char *value, const char *token)
{
    return weight_of(value, token) > 0;
}

unsigned parse_json_depth(struct view json)
{
    unsigned depth = 0, deepest = 0;
    bool quoted = false;

    for (size_t i = 0; i < json.size; i++) {
        uint8_t c = json.data[i];

        if (c == '"')
            quoted = !quoted;
        else if (quoted)
            i += c == '\\';
        else if (c == '[' || c == '{')
            depth++;
        else if ((c == ']' || c == '}') && depth > 0)
            depth--;
        deepest = depth > deepest ? depth : deepest;
    }
    return deepest;
}

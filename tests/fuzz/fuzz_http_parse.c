/* Small parsers of HTTP requests: keys, conditions, queries, media types, the depth of
 * JSON, UTF-8, permissions. */
#include <jansson.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "api/exchange/etag.h"
#include "api/exchange/exchange.h"
#include "api/exchange/query.h"
#include "api/users/permissions_text.h"
#include "base/check.h"
#include "base/text.h"
#include "fuzz.h"
#include "net/http_list.h"
#include "wire/key.h"

/* Whether a client removes segments of dots from the path before it sends it [RFC 3986 5.2.4]. */
static bool has_dots(struct view path)
{
    for (size_t i = 0, begin = 0; i <= path.size; i++) {
        if (i < path.size && path.data[i] != '/')
            continue;
        if (i - begin >= 1 && i - begin <= 2 && memcmp(path.data + begin, "..", i - begin) == 0)
            return true;
        begin = i + 1;
    }
    return false;
}

/* A key encoded as in a listing decodes to the same key, in a path and in a query. */
static void check_key(struct view raw)
{
    uint8_t room[COMMAND_KEY_MAX], room_again[COMMAND_KEY_MAX];
    struct view key, again;
    struct bytes encoded;

    if (key_decode(raw, room, &key) != 0)
        return;
    CHECK(key.size <= COMMAND_KEY_MAX);
    CHECK(key.size <= raw.size);
    bytes_init(&encoded, 3 * COMMAND_KEY_MAX);
    key_encode(&encoded, key);
    CHECK(key_decode(bytes_view(&encoded), room_again, &again) == 0);
    CHECK(view_equal(key, again));
    CHECK(query_decode(bytes_view(&encoded), room_again, sizeof room_again, &again) == 0);
    CHECK(view_equal(key, again));
    CHECK(!has_dots(bytes_view(&encoded)) || key.size <= 2);
    bytes_clear(&encoded);
}

/* Whether the service accepts a write if the key has that tag; 0: there is no such key. */
static bool lets_through(enum command_condition condition, uint64_t expected, uint64_t etag)
{
    switch (condition) {
    case COMMAND_ALWAYS:
        return true;
    case COMMAND_IF_EXISTS:
        return etag != 0;
    case COMMAND_IF_REVISION:
        return etag == expected && etag != 0;
    case COMMAND_IF_ABSENT:
        return etag == 0;
    case COMMAND_IF_NOT_REVISION:
        return etag != expected;
    }
    return false;
}

/* A write is accepted only if its headers allow it, and a read interprets the same tags in the same
 * way. */
static void check_conditions(const char *text)
{
    enum command_condition match, none_match;
    uint64_t expected, other, tags[] = {0, 1, 2, 17, 18, 0, 0};

    CHECK(etag_write_condition(text, text, &match, &expected) != 0);
    if (etag_write_condition(text, NULL, &match, &expected) != 0) {
        CHECK(etag_write_condition(NULL, text, &none_match, &other) != 0);
        CHECK(etag_list_match(text, 17) == TAG_MALFORMED);
        return;
    }
    CHECK(etag_list_match(text, 17) != TAG_MALFORMED);
    CHECK(match != COMMAND_IF_REVISION || expected == UINT64_MAX || etag_list_match(text, expected) == TAG_MATCHES);
    tags[5] = expected != UINT64_MAX ? expected : 0;
    for (size_t i = 0; i < countof(tags); i++)
        CHECK(!lets_through(match, expected, tags[i]) || etag_conditions_hold(text, NULL, tags[i]));
    if (etag_write_condition(NULL, text, &none_match, &other) != 0)
        return;
    tags[6] = other;
    for (size_t i = 0; i < countof(tags); i++) {
        CHECK(!lets_through(none_match, other, tags[i]) || etag_conditions_hold(NULL, text, tags[i]));
        CHECK(etag_conditions_hold(text, NULL, tags[i]) != etag_conditions_hold(NULL, text, tags[i]));
    }
}

/* An accepted query has only these parameters. */
static void check_parameters(const char *query)
{
    static const char *const known[] = {"prefix", "after", "dry-run"};
    struct why why = {};
    size_t expected = 0;
    struct view value;

    if (!query_has_only(view_of_text(query), "prefix, after, dry-run", NULL, &why)) {
        CHECK(why.text[0] != '\0');
        return;
    }
    for (const char *p = query; *p != '\0'; p += *p == '&')
        expected += (size_t)(strcspn(p, "&") > 0), p += strcspn(p, "&");
    for (size_t i = 0; i < countof(known); i++)
        expected -= text_query(view_of_text(query), known[i], &value);
    CHECK(expected == 0);
}

static void check_query(struct view query)
{
    uint64_t limit = 0, ms = 0;
    struct service_as_of moment;
    struct service_page page = {.revision = 1};
    bool stale;

    (void)query_flag(query, "stale", &stale);
    if (query_number(query, "limit", JSON_NUMBER_MAX, &limit) == 0)
        CHECK(limit <= JSON_NUMBER_MAX);
    else
        CHECK(limit == 0);
    (void)query_time(query, 600000, &ms);
    CHECK(ms <= 600000);
    (void)query_as_of(query, &moment, NULL);
    (void)query_page(query, &page);
    CHECK(page.revision > 0);
}

static void check_headers(const char *text)
{
    uint64_t etag;

    if (etag_parse(text, &etag) == 0)
        CHECK(etag_list_match(text, etag) == TAG_MATCHES);
    if (http_list_prefers(view_of_text(text), "application/json", "text/plain"))
        CHECK(strcasestr(text, "application/json") != NULL);
    if (http_list_has(view_of_text(text), "keep-alive"))
        CHECK(strcasestr(text, "keep-alive") != NULL);
}

static unsigned depth_of(const json_t *value)
{
    unsigned deepest = 0;
    const char *key;
    json_t *child;
    size_t i;

    if (!json_is_object(value) && !json_is_array(value))
        return 0;
    if (json_is_array(value)) {
        json_array_foreach(value, i, child) deepest = depth_of(child) > deepest ? depth_of(child) : deepest;
        return deepest + 1;
    }
    for (void *at = json_object_iter((json_t *)(uintptr_t)value); at != NULL;
         at = json_object_iter_next((json_t *)(uintptr_t)value, at)) {
        key = json_object_iter_key(at);
        child = json_object_get(value, key);
        deepest = depth_of(child) > deepest ? depth_of(child) : deepest;
    }
    return deepest + 1;
}

/* jansson is the reference for nesting depth and UTF-8. */
static void check_against_jansson(struct view text)
{
    json_t *value = json_stringn(text.size == 0 ? "" : (const char *)text.data, text.size);

    CHECK((value != NULL) == text_is_utf8(text));
    json_decref(value);
    if (text_json_depth(text) > 8)
        return;
    value = json_loadb(text.size == 0 ? "" : (const char *)text.data, text.size, 0, NULL);
    CHECK(depth_of(value) <= text_json_depth(text));
    json_decref(value);
}

/* Rights mean the same when they are sent back as the list of users has them. */
static void check_permissions(struct view text)
{
    struct bytes roles = {.limit = BYTES_NO_LIMIT}, permissions = roles, again = roles;
    struct why why;

    if (permissions_text_parse(text, &roles, &permissions, &why) == 0) {
        json_auto_t *list = permissions_text_list(bytes_view(&roles), bytes_view(&permissions));

        for (size_t i = 0; i < json_array_size(list); i++)
            CHECK(permissions_text_parse(view_of_text(json_string_value(json_array_get(list, i))), &roles, &again,
                                         &why) == 0);
        CHECK(view_equal(bytes_view(&permissions), bytes_view(&again)));
    }
    bytes_clear(&roles);
    bytes_clear(&permissions);
    bytes_clear(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = xmalloc(size + 1);

    if (size > 0)
        memcpy(text, data, size);
    text[size] = '\0';
    check_key(view_of(data, size));
    check_conditions(text);
    check_query(view_of(data, size));
    check_parameters(text);
    check_headers(text);
    check_permissions(view_of(data, size));
    check_against_jansson(view_of(data, size));
    free(text);
    return 0;
}

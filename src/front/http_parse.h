/* http_parse.h -- parsers for the small grammars of the HTTP API: conditions, query values, media
 * types.
 *
 * Pure functions: no civetweb, no allocation, no state. tests/fuzz calls them with any input. */
#ifndef FRONT_HTTP_PARSE_H
#define FRONT_HTTP_PARSE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "server/service/service.h"

enum http_method {
    METHOD_GET,
    METHOD_HEAD,
    METHOD_POST,
    METHOD_PUT,
    METHOD_DELETE,
    METHOD_OPTIONS,
    METHOD_PATCH,
    METHOD_OTHER
};
#define METHODS       (METHOD_OTHER + 1)
#define METHOD_BIT(m) (1U << (m))
extern const char *const method_names[METHODS];

/* Ids and indexes are below 2^53, so that JSON parsers in every language keep them exactly. */
#define JSON_NUMBER_MAX ((1ULL << 53) - 1)

/* Percent-decodes the value of a query parameter once, strictly; "+" is a space, as in forms and
 * curl --data-urlencode. 0, ERR_MALFORMED, ERR_TOO_LONG. */
int parse_query_value(struct view raw, uint8_t *out, size_t size, struct view *value);

enum tag_match { TAG_OTHER, TAG_MATCHES, TAG_MALFORMED };
/* Whether `list`, "*" or entity tags with commas between, contains `etag` (not 0). Tags that raftd
 * did not make are valid and match nothing. A weak tag matches like a strong one: compressing
 * proxies weaken tags, and a log index identifies one value exactly. */
enum tag_match parse_tag_list(const char *list, uint64_t etag);

/* The number in a header with one entity tag; 0 for a tag that raftd did not make. ERR_INVALID. */
int parse_tag(const char *value, uint64_t *etag);

/* The condition of a write with these headers (NULL: not sent). A list may have more tags than a
 * condition can hold: if the write fails because of a tag for which parse_condition_holds is true,
 * repeat it with that tag. ERR_INVALID: both headers, a malformed list, or a foreign tag in
 * If-None-Match. */
int parse_write_condition(const char *if_match, const char *if_none_match, enum command_condition *condition,
                          uint64_t *expected);
/* Whether a key with that tag satisfies these headers; 0: there is no such key. */
bool parse_condition_holds(const char *if_match, const char *if_none_match, uint64_t etag);

/* Whether the query has only parameters from `known` (with commas between), each at most once. If
 * not, `fault` gets the error, with a suggestion. */
bool parse_parameters(const char *query, const char *known, char *fault, size_t size);

/* False if a field of a JSON object is a misspelt name from `known`; `fault` gets a suggestion
 * then. Other unknown fields are ignored, so that versions can differ. */
bool parse_field(const char *name, const char *known, char *fault, size_t size);

/* NAME, NAME=1, =true, =yes: true. Missing, =0, =false, =no: false. Else ERR_INVALID. */
int parse_flag(struct view query, const char *name, bool *out);
/* NAME=N with N from 1 to `max`; if missing, *out is unchanged. ERR_INVALID, ERR_TOO_LONG. */
int parse_number(struct view query, const char *name, uint64_t max, uint64_t *out);

/* A time: digits and ms, s, m or h; without a unit it is in seconds. ERR_INVALID, ERR_TOO_LONG. */
int parse_time(struct view value, uint64_t max_ms, uint64_t *ms);

/* Whether an Accept header (NULL: not sent) names exactly this media type, not with q=0, and does
 * not give `other` a greater weight. Wildcards do not count: all clients send them. */
bool parse_prefers(const char *accept, const char *type, const char *other);
/* Whether a comma-separated header value has this token; case does not matter. */
bool parse_has_token(const char *value, const char *token);

/* The maximum nesting of arrays and objects. jansson recurses, and a worker's stack is small. */
unsigned parse_json_depth(struct view json);

#endif

/* etag.h -- evaluates the conditions If-Match and If-None-Match [RFC 9110 13.1]. The entity tag of
 * a key is its revision, in quotes.
 *
 * A "foreign" tag is one that raftd did not generate. Such a tag is valid, and matches nothing. A
 * weak tag (W/"...") matches like a strong one. That is needed because compressing proxies turn
 * strong tags into weak ones. It is safe because a revision identifies exactly one value.
 *
 * These functions have no state and allocate nothing; tests/fuzz calls them with any input. */
#ifndef API_EXCHANGE_ETAG_H
#define API_EXCHANGE_ETAG_H

#include <stdint.h>

#include "base/err.h"
#include "wire/command.h"

enum tag_match { TAG_OTHER, TAG_MATCHES, TAG_MALFORMED };
/* Matches `revision`, which is not 0, against `list`, which is "*" or comma-separated tags. */
enum tag_match etag_list_match(const char *list, uint64_t revision);

/* Parses a header that has one tag. Sets *revision to 0 for a foreign tag. Returns ERR_INVALID if
 * the header is malformed. */
enum err etag_parse(const char *value, uint64_t *revision);

/* Converts the headers, which are NULL if absent, into the condition of a write. Returns
 * ERR_INVALID if both headers are present, a list is malformed, or If-None-Match has a foreign tag.
 *
 * A header may list several tags, but the condition of a write can name only one revision. If the
 * write fails, pass the key's actual revision to etag_conditions_hold. If that returns true, repeat
 * the write with that revision as its condition. */
enum err etag_write_condition(const char *if_match, const char *if_none_match, enum command_condition *condition,
                              uint64_t *expected);
/* Returns whether a key at `revision` satisfies the headers. `revision` is 0 for a missing key. */
bool etag_conditions_hold(const char *if_match, const char *if_none_match, uint64_t revision);

#endif

/* etag.h -- the conditions If-Match and If-None-Match [RFC 9110 13.1]. The entity tag of a key is
 * its revision, in quotes.
 *
 * Tags that raftd did not make are valid and match nothing. A weak tag matches like a strong one:
 * compressing proxies weaken tags, and a revision identifies one value exactly.
 *
 * These functions have no state and allocate nothing; tests/fuzz calls them with any input. */
#ifndef API_EXCHANGE_ETAG_H
#define API_EXCHANGE_ETAG_H

#include <stdbool.h>
#include <stdint.h>

#include "wire/command.h"

enum tag_match { TAG_OTHER, TAG_MATCHES, TAG_MALFORMED };
/* Whether `list`, which is "*" or tags with commas between, has this revision (not 0). */
enum tag_match etag_list_match(const char *list, uint64_t revision);

/* The number in a header with one tag; 0 for a tag that raftd did not make. ERR_INVALID. */
int etag_parse(const char *value, uint64_t *revision);

/* The condition of a write with these headers (NULL: not sent). A list may have more tags than a
 * condition can hold: if the write fails at a revision for which etag_conditions_hold is true,
 * repeat it with that revision. ERR_INVALID: both headers, a malformed list, or a foreign tag in
 * If-None-Match. */
int etag_write_condition(const char *if_match, const char *if_none_match, enum command_condition *condition,
                         uint64_t *expected);
/* Whether a key with that revision satisfies these headers; 0: there is no such key. */
bool etag_conditions_hold(const char *if_match, const char *if_none_match, uint64_t revision);

#endif

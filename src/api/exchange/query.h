/* query.h -- parses the query parameters of a request, and suggests corrections for misspelt names.
 *
 * These functions have no state and allocate nothing; tests/fuzz calls them with any input. */
#ifndef API_EXCHANGE_QUERY_H
#define API_EXCHANGE_QUERY_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "server/service/service_history.h"

bool query_has(struct view query, const char *name);
/* Finds the next value of a repeatable parameter in *rest, and advances *rest past it. Returns
 * false if there is no further value. */
bool query_take(struct view *rest, const char *name, struct view *value);
/* Parses a boolean parameter. It is true without a value or with 1, true or yes, and false if it is
 * absent or has the value 0, false or no. Returns ERR_INVALID for any other value. */
enum err query_flag(struct view query, const char *name, bool *out);
/* Parses a parameter whose value is a number from 1 to `max`. Leaves *out unchanged if the
 * parameter is absent. Fails with ERR_INVALID or ERR_TOO_LONG. */
enum err query_number(struct view query, const char *name, uint64_t max, uint64_t *out);

/* Percent-decodes a value once, strictly. "+" is a space, as in forms and curl --data-urlencode.
 * Fails with ERR_MALFORMED or ERR_TOO_LONG. */
enum err query_decode(struct view raw, uint8_t *out, size_t size, struct view *value);
/* Parses a duration: digits followed by ms, s, m or h. The default unit is seconds. Fails with
 * ERR_INVALID or ERR_TOO_LONG. */
enum err query_time(struct view value, uint64_t max_ms, uint64_t *ms);
/* Parses a decimal revision or a timestamp (base/timestamp.h). Fails with ERR_INVALID, and then
 * sets *why to the cause. */
enum err query_as_of(struct view value, struct service_as_of *out, struct why *why);
/* Parses the position at which a page of history starts (struct service_page). Pages list the
 * newest changes first. With "REVISION", the page starts with the changes older than that revision.
 * With "REVISION.COUNT", it starts within that revision, and skips the first COUNT changes. Fails
 * with ERR_INVALID. */
enum err query_page(struct view value, struct service_page *out);

/* Returns whether all parameters of the query are in the comma-separated list `known`, and none but
 * `repeated`, which may be NULL, occurs twice. If not, it sets *why to the cause, with a
 * suggestion. Names that begin with an underscore are skipped. */
bool query_has_only(struct view query, const char *known, const char *repeated, struct why *why);
/* Returns the name in `known` of which `name` is a misspelling. The result is empty if `name` is in
 * `known`, or resembles none of its names. */
struct view query_name_meant(struct view name, const char *known);

#endif

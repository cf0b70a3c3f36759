/* query.h -- the parameters after the "?" of a request, and hints for misspelt names.
 *
 * These functions have no state and allocate nothing; tests/fuzz calls them with any input. */
#ifndef API_EXCHANGE_QUERY_H
#define API_EXCHANGE_QUERY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "server/service/service_history.h"

bool query_has(struct view query, const char *name);
/* For a parameter that may come several times: takes its next value from *rest, which moves on. */
bool query_take(struct view *rest, const char *name, struct view *value);
/* NAME, NAME=1, =true, =yes: true. Missing, =0, =false, =no: false. Else ERR_INVALID. */
int query_flag(struct view query, const char *name, bool *out);
/* NAME=N with N from 1 to `max`; if it is missing, *out is unchanged. ERR_INVALID, ERR_TOO_LONG. */
int query_number(struct view query, const char *name, uint64_t max, uint64_t *out);

/* Percent-decodes a value once, strictly; "+" is a space, as in forms and curl --data-urlencode.
 * ERR_MALFORMED, ERR_TOO_LONG. */
int query_decode(struct view raw, uint8_t *out, size_t size, struct view *value);
/* A time: digits and ms, s, m or h; without a unit it is in seconds. ERR_INVALID, ERR_TOO_LONG. */
int query_time(struct view value, uint64_t max_ms, uint64_t *ms);
/* A revision in digits, or a time (base/timestamp.h). ERR_INVALID: *why has the cause. */
int query_moment(struct view value, struct service_moment *out, struct why *why);
/* REVISION for the changes before that one, or REVISION.PASSED. ERR_INVALID. */
int query_page(struct view value, struct service_page *out);

/* Whether the query has only parameters from `known`, which has commas between them, and each at
 * most once. If not, *why says so, with a suggestion. */
bool query_has_only(struct view query, const char *known, struct why *why);
/* The same, but the parameter `repeated` may come any number of times; NULL: none may. */
bool query_has_only_with(struct view query, const char *known, const char *repeated, struct why *why);
/* The name from `known` that this one is a misspelling of; empty: it is right, or like none. */
struct view query_name_meant(struct view name, const char *known);

#endif

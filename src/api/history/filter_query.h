/* filter_query.h -- parses the query parameters with which a search or an undo selects history
 * rows.
 *
 * A function that returns false has already sent an error response. */
#ifndef API_HISTORY_FILTER_QUERY_H
#define API_HISTORY_FILTER_QUERY_H

#include "api/exchange/exchange.h"
#include "wire/history_filter.h"

/* The parsed parameters. Zero the struct before use, and do not move or copy it. */
struct filter_query {
    struct history_choice rows;
    bool has_all_keys; /* true if one of the prefixes is empty, or no prefix was given */

    struct bytes more_prefixes;
    uint8_t user[ORIGIN_TEXT_MAX];
};

/* Parses all `prefix` parameters, and also sets x->key to the first one. */
bool filter_query_take_prefixes(struct exchange *x, struct filter_query *c);
bool filter_query_take_user(struct exchange *x, const char *name, struct filter_query *c);
bool filter_query_take_kinds(struct exchange *x, struct filter_query *c);
/* Checks that the request's user has the permission for each prefix in `c`, as access_may does. */
bool filter_query_is_allowed(struct exchange *x, enum permission_type permission, const struct filter_query *c);
void filter_query_clear(struct filter_query *c);

#endif

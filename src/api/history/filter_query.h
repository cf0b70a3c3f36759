/* filter_query.h -- the parameters by which a search and an undo choose rows of the history.
 *
 * A function that returns false has answered with an error. */
#ifndef API_HISTORY_FILTER_QUERY_H
#define API_HISTORY_FILTER_QUERY_H

#include <stdbool.h>

#include "api/exchange/exchange.h"
#include "wire/history_filter.h"

/* All zero at first. It must stay at its address. */
struct filter_query {
    struct history_choice rows;
    bool has_all_keys; /* a prefix is empty, or there is none */

    struct bytes more_prefixes;
    uint8_t user[ORIGIN_TEXT_MAX];
};

/* Each prefix=. The first is x->key, too. */
bool filter_query_take_prefixes(struct exchange *x, struct filter_query *c);
bool filter_query_take_user(struct exchange *x, const char *name, struct filter_query *c);
bool filter_query_take_kinds(struct exchange *x, struct filter_query *c);
/* As access_may, for each prefix. */
bool filter_query_is_allowed(struct exchange *x, enum right right, const struct filter_query *c);
void filter_query_clear(struct filter_query *c);

#endif

/* dry_run.h -- the parameters `dry-run` and `growth` of POST /txn and POST /db/.
 *
 * A client that splits a change into several requests passes the field "growth" of each response to
 * the next dry run, so that the member keeps no state between them. */
#ifndef API_KV_DRY_RUN_H
#define API_KV_DRY_RUN_H

#include <jansson.h>

#include "api/exchange/exchange.h"

struct dry_run_query {
    bool is_requested;
    struct service_growth growth;
};

/* Returns false if it has responded with an error. */
bool dry_run_take(struct exchange *x, struct dry_run_query *out);
/* Returns the field "growth" of the response. The caller owns it. */
json_t *dry_run_describe(const struct exchange *x, const struct dry_run_query *d);

#endif

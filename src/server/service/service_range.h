/* service_range.h -- reads the keys of a range as of one revision, in steps between which any time
 * may pass, and the thread may change.
 *
 * An open range keeps a read transaction, and exchanges it for a new one several times a second. So
 * a slow reader keeps no old pages of the store from reuse. Only when the history loses the range's
 * revision does it keep its transaction, for SERVICE_SCAN_MS at most.
 *
 * Codes: UNKNOWN if the budget allows no more, after which a range can go on with another budget;
 * BUSY, QUARANTINED and FAILED as for any read. */
#ifndef SERVER_SERVICE_SERVICE_RANGE_H
#define SERVER_SERVICE_SERVICE_RANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/budget.h"
#include "server/service/service.h"
#include "wire/history.h"

struct service_range_query {
    struct key_span keys; /* not a single key */
    uint64_t revision;    /* 0: the present */
    bool descends;
};

struct service_range;

/* Opens it in a store that shows these keys as the applied entry `index` has left them, or later.
 * That needs no commit unless one of them has changed since the last. Sets *r as service_read_steps
 * does, also for a revision that cannot be read. NULL: *r says why. */
struct service_range *service_range_open(struct node *n, uint64_t index, const struct service_range_query *query,
                                         struct budget *budget, struct service_result *r);
uint64_t service_range_count(const struct service_range *range);

/* As in store/kv/kv_range.h. False: r->code is NOT_FOUND at the end, or an error. */
bool service_range_next(struct service_range *range, struct record *out, struct service_result *r);
void service_range_mark(struct service_range *range);
bool service_range_skim(struct service_range *range, struct record *out, struct service_result *r);
void service_range_return(struct service_range *range);

/* Ends a step. False: too many ranges are between two steps, so this one has to be closed. */
bool service_range_pause(struct service_range *range);
/* Between two steps, several times a second. It does not block. */
void service_range_tick(struct service_range *range);
/* Begins the next step. False: its revision cannot be read any more. */
bool service_range_resume(struct service_range *range, struct budget *budget);
void service_range_close(struct service_range *range); /* NULL is fine */

#endif

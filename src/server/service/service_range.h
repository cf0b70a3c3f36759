/* service_range.h -- the reader of ranges for both APIs: gives the keys of a range one by one, all
 * as of one revision.
 *
 * A worker reads a range in one go, within SERVICE_READ_MS. A pool reads it in steps, between which
 * any time may pass and the thread may change. Such a range exchanges its read transaction several
 * times a second, so a slow client keeps no old pages of the store from reuse. Only when the
 * history loses its revision does it keep the transaction, again for SERVICE_READ_MS.
 *
 * Codes: TOO_LONG if the budget allows no more, after which a range can go on with another budget;
 * GONE for a moment below the compact revision; INVALID for a revision that the cluster has not
 * reached; and those of any read. */
#ifndef SERVER_SERVICE_SERVICE_RANGE_H
#define SERVER_SERVICE_SERVICE_RANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/budget.h"
#include "server/service/service.h"
#include "wire/history.h"

struct service_moment {
    enum { MOMENT_PRESENT, MOMENT_REVISION, MOMENT_TIME } kind;
    uint64_t revision; /* any index that the cluster has reached; 0 for the other kinds */
    uint64_t time_ms;  /* since 1970; it means the last revision that was made by then */
};

struct service_range_query {
    struct key_span keys;
    struct service_moment at;
    bool descends, is_counted, is_in_parts; /* as in struct kv_range_query */
};

struct service_range;

/* Both set r->at to the revision that the moment means, and the index, store_revision and metadata
 * of *r to those of the store that is read. NULL: *r says why. */
/* For a worker. It first waits as service_scan_barrier does. */
struct service_range *service_range_open(struct node *n, enum service_consistency c,
                                         const struct service_range_query *query, struct service_result *r);
/* For a pool, after a barrier has given `index`. It needs no commit of the store unless one of
 * these keys has changed since the last; the store that is read may then be older than `index`. */
struct service_range *service_range_open_after(struct node *n, uint64_t index, const struct service_range_query *query,
                                               struct budget *budget, struct service_result *r);
void service_range_close(struct service_range *range); /* NULL is fine */

/* As in store/kv/kv_range.h. False: r->code is NOT_FOUND at the end, or an error. */
uint64_t service_range_count(const struct service_range *range);
bool service_range_next(struct service_range *range, struct record *out, struct service_result *r);
void service_range_seek(struct service_range *range, struct view key);
void service_range_mark(struct service_range *range);
bool service_range_skim(struct service_range *range, struct record *out, struct service_result *r);
void service_range_return(struct service_range *range);
/* The full time to live of the record's lease; 0: it has none, or that has ended. */
bool service_range_lease_ttl(struct service_range *range, const struct record *record, uint64_t *ttl_ms,
                             struct service_result *r);

/* Ends a step. False: too many ranges are between two steps, so this one has to be closed. */
bool service_range_pause(struct service_range *range);
/* Between two steps, several times a second. It does not block. */
void service_range_tick(struct service_range *range);
/* Begins the next step. False: its revision cannot be read any more. */
bool service_range_resume(struct service_range *range, struct budget *budget);

#endif

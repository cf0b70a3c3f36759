/* service_range.h -- reads key ranges for both APIs. It returns the keys of a range one by one, all
 * as of one revision.
 *
 * A range can be read in two ways. A worker thread, which may block, reads it in one pass, within
 * SERVICE_READ_MS. Alternatively, a thread pool reads it in several parts. Any time may pass
 * between two parts, and each may be read by another thread. A range that is read in parts replaces
 * its LMDB read transaction several times a second, so a slow client does not prevent the reuse of
 * the store's old pages. Once the range's revision has been compacted, a new transaction could not
 * read it. The range then keeps its transaction, for up to SERVICE_READ_MS.
 *
 * Besides the errors of any read, these functions report:
 * - TOO_LONG if the budget of work or time is exhausted. The range can continue with a new budget.
 * - COMPACTED for a revision or time below the compact revision.
 * - INVALID for a revision that the cluster has not reached. */
#ifndef SERVER_SERVICE_SERVICE_RANGE_H
#define SERVER_SERVICE_SERVICE_RANGE_H

#include <stdint.h>

#include "base/budget.h"
#include "server/service/service.h"
#include "wire/history.h"

struct service_as_of {
    enum { AS_OF_CURRENT, AS_OF_REVISION, AS_OF_TIME } kind;
    uint64_t revision; /* any index that the cluster has reached; 0 for the other kinds */
    uint64_t time_ms;  /* since 1970; selects the last revision that was created by that time */
};

struct service_range_query {
    struct key_span keys;
    struct service_as_of at;
    /* `descends` selects descending key order. `is_counted` counts the keys when the range is
     * opened. `is_in_parts` makes the range use little memory. Set it if the range is one page of a
     * listing, or if the reader may pause. */
    bool descends, is_counted, is_in_parts;
    bool omits_values; /* true to return empty values, which saves their expansion */
};

struct service_range;

/* Both of the following functions open a range. They set r->at to the revision that query->at
 * specifies. The index, store_revision and metadata in *r describe the state of the store that is
 * read. They wait for an LMDB commit only if the range has many unpublished changes, or has changed
 * since an unpublished revision that the query specifies. On failure they return NULL, and *r has
 * the error. */
/* Opens a range for a worker, after waiting for the entries that the consistency `c` requires. */
struct service_range *service_range_open(struct node *n, enum service_consistency c,
                                         const struct service_range_query *query, struct service_result *r);
/* Opens a range for a thread pool. `index` is the entry that the range must reflect: the
 * stamp.index from service_call_barrier. The query must not specify a time. */
struct service_range *service_range_open_after(struct node *n, uint64_t index, const struct service_range_query *query,
                                               struct budget *budget, struct service_result *r);
void service_range_close(struct service_range *range); /* `range` may be NULL */

/* These functions read the range as their counterparts in store/kv/kv_range.h do.
 * service_range_count returns the number of keys, service_range_next reads the next record, and
 * service_range_seek skips the keys before `key`. To look ahead, call service_range_mark, and then
 * service_range_skim, which reads records without verifying them. service_range_return goes back to
 * the mark. After a false result, r->code is NOT_FOUND at the end of the range, or else an
 * error. */
uint64_t service_range_count(const struct service_range *range);
bool service_range_next(struct service_range *range, struct record *out, struct service_result *r);
void service_range_seek(struct service_range *range, struct view key);
void service_range_mark(struct service_range *range);
bool service_range_skim(struct service_range *range, struct record *out, struct service_result *r);
void service_range_return(struct service_range *range);
/* Sets *ttl_ms to the full TTL of the record's lease, or to 0 if the record has no lease or the
 * lease has ended. */
bool service_range_lease_ttl(struct service_range *range, const struct record *record, uint64_t *ttl_ms,
                             struct service_result *r);

/* Ends a part, and pauses the range until service_range_resume. Returns false if too many ranges
 * are paused, in which case the caller must close this range. */
bool service_range_pause(struct service_range *range);
/* Lets a paused range replace its read transaction. Call it several times a second while the range
 * is paused. It does not block. */
void service_range_tick(struct service_range *range);
/* Begins the next part. Returns false if the range's revision can no longer be read. */
bool service_range_resume(struct service_range *range, struct budget *budget);

/* Returns the plain size of the keys and values under a prefix, by a stale scan. It is an estimate:
 * a scan that fails leaves it too low. */
uint64_t service_range_size(struct node *n, struct view prefix);

#endif

/* limits.h -- limits and tunings that both APIs share: calls, watches and activity counts. */
#ifndef API_COMMON_LIMITS_H
#define API_COMMON_LIMITS_H

#include "net/limits.h"
#include "wire/limits.h"

/* ---- calls of the service in the event loop ---- */

/* New calls that begin together, at most, and so share a batch. */
#define CALLS_BEGUN_TOGETHER 256
/* The store counts as cold for so long after the event loop has waited for a page from the disk. */
#define CALLS_COLD_MS 1000
/* Ended calls that are kept for reuse. */
#define CALLS_SPARES_MAX 256

/* ---- answers ---- */

#define SCRATCH_KEPT_MAX_BYTES 65536 /* of a thread's buffer between two requests */
#define ANSWER_RETRY_AFTER_S   1     /* the value of Retry-After */

/* ---- watches in one turn of the event loop ---- */

/* Time for watches, and more for each event of the last turn, to keep up with writers. */
#define WATCHES_TURN_US  200
#define WATCHES_EVENT_US 20
/* The last watch of a turn may exceed that by so much. */
#define WATCHES_OVERRUN_US 200
/* Lists of changes that the feed looks at. */
#define WATCHES_LISTS_MAX 16
/* Changes of other keys in one call of feed_next. */
#define FEED_SKIPPED_MAX 256u
/* A watch without changes repeats the revision so often; in tests more often. */
#define API_WATCH_PROGRESS_MS 10000

/* ---- memory for watches ---- */

/* Of all holds together. */
#define FEED_HELD_BYTES (16u << 20)
/* After holds of this size the heap is trimmed, since its gaps would stay resident. */
#define FEED_TRIMMED_MIN_BYTES (8u << 20)
/* Entries of the log that watches share for their values, and their bytes. */
#define FEED_ENTRIES          16u
#define FEED_CACHED_MAX_BYTES (32u << 20)

_Static_assert(FEED_TRIMMED_MIN_BYTES <= FEED_HELD_BYTES, "holds can reach the size after which the heap is trimmed");

/* ---- watches that are behind ---- */

/* A new watch that is more entries behind begins with the store. */
#define FEED_ENTRIES_BEHIND 256
/* Of one catch-up batch, and the rows of the history that are read for it. */
#define CATCH_UP_BYTES (2u << 20)
#define CATCH_UP_ROWS  250000
/* The event loop copies the keys of the watches that order a batch. Watches beyond these limits
 * wait for the next. */
#define CATCH_UP_WATCHES_MAX   16384u
#define CATCH_UP_KEY_BYTES_MAX (4u << 20)
/* After a batch could not be read. */
#define CATCH_UP_RETRY_US 100000

/* ---- activity: each member counts its last minute in fixed memory ---- */

/* The window, and its slices beside the present one. */
#define ACTIVITY_WINDOW_MS 60000u
#define TALLY_SLICES       6u
/* A table has 2 to the power of so many buckets, each of so many rows. */
#define TALLY_BUCKET_BITS 6
#define TALLY_WAYS        4u
/* The beginning of a name that is kept. */
#define TALLY_NAME_BYTES 64u
/* Methods and families of routes, of both APIs together. */
#define REQUEST_TYPES_MAX 112
/* The latest slow requests, and the bytes that are kept of their keys. */
#define SLOW_REQUESTS_KEPT 32
#define SLOW_KEY_MAX       128

_Static_assert(ACTIVITY_WINDOW_MS % TALLY_SLICES == 0, "the window consists of whole slices");

#endif

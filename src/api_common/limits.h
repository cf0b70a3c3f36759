/* limits.h -- limits and tuning that both APIs share: calls, watches and activity counts. */
#ifndef API_COMMON_LIMITS_H
#define API_COMMON_LIMITS_H

#include "net/limits.h"
#include "wire/limits.h"

/* ---- service calls in the event loop ---- */

/* Maximum new calls that start together and thus share a batch. */
#define CALLS_BEGUN_TOGETHER 256
/* After the event loop has waited for a page of the store from disk, reads run in worker threads
 * for this time. */
#define CALLS_COLD_MS 1000
/* Finished calls that are kept for reuse. */
#define CALLS_SPARES_MAX 256

/* ---- responses ---- */

#define SCRATCH_KEPT_MAX_BYTES 65536 /* largest buffer that a thread keeps between requests */
#define RESPONSE_RETRY_AFTER_S 1     /* the value of Retry-After */

/* ---- watches in one iteration of the event loop ---- */

/* Time that one iteration spends on watches: WATCHES_TURN_US, plus WATCHES_EVENT_US for each socket
 * event in the previous iteration. The second part lets watches keep up with many writers. */
#define WATCHES_TURN_US  200
#define WATCHES_EVENT_US 20
/* Time by which the last watch of an iteration may exceed that limit. */
#define WATCHES_OVERRUN_US 200
/* Change lists that the feed (feed.h) examines per iteration. */
#define WATCHES_LISTS_MAX 16
/* Changes to unwatched keys that one call of feed_next skips. */
#define FEED_SKIPPED_MAX 256u
/* Interval at which an idle watch is sent the current revision. Tests shorten it. */
#define API_WATCH_PROGRESS_MS 10000

/* ---- memory for watches ---- */

/* Total memory for the change lists that slow watches have read only in part (struct hold). */
#define FEED_HELD_BYTES (16u << 20)
/* If those lists have reached this size, free heap memory is returned to the system afterwards. The
 * gaps in the heap would otherwise stay resident. */
#define FEED_TRIMMED_MIN_BYTES (8u << 20)
/* Free heap memory is also returned after the number of watches has dropped by this amount. So many
 * watches occupy about 2 MB. */
#define WATCHES_TRIMMED_MIN 4096u
/* Number and total size of the log entries that are cached for watches to read values from. */
#define FEED_ENTRIES          16u
#define FEED_CACHED_MAX_BYTES (32u << 20)

_Static_assert(FEED_TRIMMED_MIN_BYTES <= FEED_HELD_BYTES, "holds can reach the size after which the heap is trimmed");

/* ---- watches that are behind ---- */

/* Lag, in entries, above which a new watch starts from the store. */
#define FEED_ENTRIES_BEHIND 256
/* Watches that are behind share batches of changes from the history. These are the maximum size of
 * such a catch-up batch, and the maximum number of history rows that are read for it. */
#define CATCH_UP_BYTES (2u << 20)
#define CATCH_UP_ROWS  250000
/* Watches per catch-up batch, and the size of their keys, which the event loop copies. Watches
 * beyond these limits wait for the next batch. */
#define CATCH_UP_WATCHES_MAX   16384u
#define CATCH_UP_KEY_BYTES_MAX (4u << 20)
/* Retry delay after a batch could not be read. */
#define CATCH_UP_RETRY_US 100000

/* ---- activity: each member counts its last minute in fixed memory ---- */

/* Length of the window, and the number of time slices that it has besides the current slice. */
#define ACTIVITY_WINDOW_MS 60000u
#define TALLY_SLICES       6u
/* Size of a table that counts the load by name (tally.h): log2 of the number of buckets, and rows
 * per bucket. */
#define TALLY_BUCKET_BITS 6
#define TALLY_WAYS        4u
/* Leading bytes of a name that are kept. */
#define TALLY_NAME_BYTES 64u
/* Maximum number of request types that are counted separately, in both APIs together. */
#define REQUEST_TYPES_MAX 112
/* Recent slow requests that are kept, and the bytes kept of each key. */
#define SLOW_REQUESTS_KEPT 32
#define SLOW_KEY_MAX       128
/* Samples for graphs: one hour, in 29 KB. A new sample replaces the oldest. */
#define SAMPLE_INTERVAL_MS 10000u
#define SAMPLES_KEPT       (3600000u / SAMPLE_INTERVAL_MS + 1)

/* ---- browsers ---- */

/* Time for which a browser may cache a preflight response. */
#define PAGE_PREFLIGHT_KEPT_S 600

_Static_assert(ACTIVITY_WINDOW_MS % TALLY_SLICES == 0, "the window consists of whole slices");

#endif

/* limits.h -- limits and tuning that both APIs share: calls, watches and activity counts. */
#ifndef API_COMMON_LIMITS_H
#define API_COMMON_LIMITS_H

#include "net/limits.h"
#include "wire/limits.h"

/* ---- service calls in the event loop ---- */

/* Maximum new calls that start together and thus share a batch. */
#define CALLS_BEGUN_TOGETHER 256
/* Time for which the store counts as cold after the event loop has waited for a page from disk. */
#define CALLS_COLD_MS 1000
/* Finished calls that are kept for reuse. */
#define CALLS_SPARES_MAX 256

/* ---- responses ---- */

#define SCRATCH_KEPT_MAX_BYTES 65536 /* largest buffer that a thread keeps between requests */
#define RESPONSE_RETRY_AFTER_S 1     /* the value of Retry-After */

/* ---- watches in one turn of the event loop ---- */

/* Time for watches per turn, and additional time for each event of the previous turn, so that
 * watches keep up with writers. */
#define WATCHES_TURN_US  200
#define WATCHES_EVENT_US 20
/* Time by which the last watch of a turn may overrun. */
#define WATCHES_OVERRUN_US 200
/* Change lists that the feed examines per turn. */
#define WATCHES_LISTS_MAX 16
/* Changes to unwatched keys that one call of feed_next skips. */
#define FEED_SKIPPED_MAX 256u
/* Interval at which an idle watch repeats the revision. Tests shorten it. */
#define API_WATCH_PROGRESS_MS 10000

/* ---- memory for watches ---- */

/* Memory for all holds (feed_private.h) together. */
#define FEED_HELD_BYTES (16u << 20)
/* If holds have reached this size, the heap is trimmed afterwards, because its gaps would otherwise
 * stay resident. */
#define FEED_TRIMMED_MIN_BYTES (8u << 20)
/* The heap is also trimmed after the number of watches has dropped by this amount. So many watches
 * occupy about 2 MB. */
#define WATCHES_TRIMMED_MIN 4096u
/* Log entries that watches share for their values, and their total size. */
#define FEED_ENTRIES          16u
#define FEED_CACHED_MAX_BYTES (32u << 20)

_Static_assert(FEED_TRIMMED_MIN_BYTES <= FEED_HELD_BYTES, "holds can reach the size after which the heap is trimmed");

/* ---- watches that are behind ---- */

/* Lag, in entries, above which a new watch starts from the store. */
#define FEED_ENTRIES_BEHIND 256
/* Size of a catch-up batch, and the history rows that are read for it. */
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
/* Size of a tally (tally.h): log2 of the number of buckets, and rows per bucket. */
#define TALLY_BUCKET_BITS 6
#define TALLY_WAYS        4u
/* Leading bytes of a name that are kept. */
#define TALLY_NAME_BYTES 64u
/* Maximum request types: etcd methods and HTTP request families together. */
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

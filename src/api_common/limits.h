/* limits.h -- limits and tuning that both APIs share: calls, watches and activity counts. */
#ifndef API_COMMON_LIMITS_H
#define API_COMMON_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "net/limits.h"
#include "wire/limits.h"

/* ---- service calls in the event loop ---- */

/* Maximum number of new calls that the event loop passes to the service at once, so that they share
 * a batch. */
constexpr unsigned CALLS_BEGUN_TOGETHER = 256;
/* Time for which reads run in worker threads, instead of in the event loop. The period starts when
 * the event loop has had to wait for a page of the store from disk. */
constexpr uint64_t CALLS_COLD_MS = 1000;
/* Maximum number of finished calls that are kept for reuse. */
constexpr unsigned CALLS_SPARES_MAX = 256;

/* ---- responses ---- */

/* Maximum size of a buffer that a thread keeps between requests, in bytes. */
constexpr size_t SCRATCH_KEPT_MAX_BYTES = 65536;
/* The delay that the Retry-After header of an error response asks for, in seconds. */
constexpr uint64_t RESPONSE_RETRY_AFTER_S = 1;

/* ---- forwarded HTTP requests (forwarding.h) ---- */

/* Maximum size of a body, which both members keep in memory. A longer one gets 307 or 413. */
constexpr unsigned FORWARD_HTTP_BODY_MAX_BYTES = 64 << 20;
/* The leader truncates a longer response. Only one that shows many values is that long. */
constexpr size_t FORWARD_HTTP_RESPONSE_MAX_BYTES = 32 << 20;
/* A response of up to this size has not been truncated, even if it has no length to prove that, as
 * in HTTP/1.0. */
constexpr size_t FORWARD_HTTP_RESPONSE_SAFE_BYTES = 15 << 20;

static_assert(FORWARD_HTTP_RESPONSE_SAFE_BYTES < FORWARD_HTTP_RESPONSE_MAX_BYTES, "a truncation is detected");

/* ---- watches in one iteration of the event loop ---- */

/* Base time limit for serving watches in one iteration of the event loop. The full limit also
 * includes WATCHES_EVENT_US for each socket event. */
constexpr uint64_t WATCHES_ITERATION_US = 200;
/* Additional time for watches, for each socket event in the previous iteration. The addition lets
 * watches keep up with many writers. */
constexpr uint64_t WATCHES_EVENT_US = 20;
/* Maximum time by which an iteration may exceed its time limit for watches, while it finishes
 * serving its last watch. */
constexpr uint64_t WATCHES_OVERRUN_US = 200;
/* Maximum number of change lists that the feed (feed.h) examines in one iteration. A change list
 * has the key changes of a batch of applied entries. */
constexpr unsigned WATCHES_LISTS_MAX = 16;
/* Maximum number of changes to other keys that a watch skips in one call of feed_next. */
constexpr unsigned FEED_SKIPPED_MAX = 256;
/* Interval at which an idle watch is sent the current revision. Tests shorten it. */
constexpr uint64_t API_WATCH_PROGRESS_MS = 10000;
/* The same interval for a watch with details, at which it also checks for a change of users. An
 * archive thus knows, to about a second, up to which time it is complete. */
constexpr uint64_t API_WATCH_DETAILS_MS = 1000;

/* ---- memory for watches ---- */

/* Maximum total size, in bytes, of the change lists that are kept in memory because slow watches
 * have read only part of them. */
constexpr size_t FEED_HELD_BYTES = 16 << 20;
/* Threshold for returning free heap memory to the system, in bytes of change lists that are kept
 * for slow watches. If the lists reach this size, malloc_trim is called after they are freed. The
 * gaps in the heap would otherwise stay resident. */
constexpr size_t FEED_TRIMMED_MIN_BYTES = 8 << 20;
/* Threshold for returning free heap memory to the system, in watches. malloc_trim is called when
 * the number of open watches has fallen this far below its peak. This many watches occupy about
 * 2 MB. */
constexpr unsigned WATCHES_TRIMMED_MIN = 4096;
/* Maximum number of log entries that are cached for watches to read values from. */
constexpr unsigned FEED_ENTRIES = 16;
/* Maximum total size of the log entries that are cached for watches, in bytes. */
constexpr size_t FEED_CACHED_MAX_BYTES = 32 << 20;
/* Maximum number of changes whose expanded values are cached for watches. It exceeds the changes of
 * a typical batch, which the watches of a prefix receive one after another. */
constexpr unsigned FEED_EXPANSIONS = 256;
/* Maximum total size of those values, in bytes, unless a single change has more. */
constexpr size_t FEED_EXPANDED_BYTES = 16 << 20;

static_assert(FEED_TRIMMED_MIN_BYTES <= FEED_HELD_BYTES, "holds can reach the size after which the heap is trimmed");

/* ---- watches that are behind ---- */

/* A new watch that is more than this many entries behind starts by reading the store's history. */
constexpr unsigned FEED_ENTRIES_BEHIND = 256;
/* Watches that are behind share batches of changes from the history. This is the maximum size of
 * such a catch-up batch, in bytes. */
constexpr size_t CATCH_UP_BYTES = 2 << 20;
/* Maximum number of history rows that are read for one catch-up batch. */
constexpr unsigned CATCH_UP_ROWS = 250000;
/* Maximum number of watches that one catch-up batch serves. Further watches wait for the next
 * batch. */
constexpr unsigned CATCH_UP_WATCHES_MAX = 16384;
/* Maximum total size of the keys that the watches of one catch-up batch are watching, in bytes. The
 * event loop copies those keys. Further watches wait for the next batch. */
constexpr size_t CATCH_UP_KEY_BYTES_MAX = 4 << 20;
/* Delay before the next attempt after a catch-up batch could not be read. */
constexpr uint64_t CATCH_UP_RETRY_US = 100000;

/* ---- activity: each member counts its last minute in fixed memory ---- */

/* Length of the period (the window) over which a member counts its recent requests. */
constexpr uint64_t ACTIVITY_WINDOW_MS = 60000;
/* Number of time slices into which the window is divided, not counting the current slice. */
constexpr unsigned TALLY_SLICES = 6;
/* Log2 of the number of hash buckets in a tally, which is a table that counts requests by client,
 * user or key prefix (tally.h). */
constexpr unsigned TALLY_BUCKET_BITS = 6;
/* Number of rows in each bucket of a tally. Each row counts one name. */
constexpr unsigned TALLY_WAYS = 4;
/* Maximum number of leading bytes of a name that a tally keeps. */
constexpr size_t TALLY_NAME_BYTES = 64;
/* Maximum number of request types that are counted separately, in both APIs together. */
constexpr unsigned REQUEST_TYPES_MAX = 112;
/* Maximum number of recent slow requests that a member keeps. */
constexpr unsigned SLOW_REQUESTS_KEPT = 32;
/* Maximum number of bytes that are kept of a slow request's key. */
constexpr unsigned SLOW_KEY_MAX = 128;
/* Interval at which a member samples its counters for the console's graphs. */
constexpr uint64_t SAMPLE_INTERVAL_MS = 10000;
/* Number of samples that are kept. They cover one hour, in 29 KB. A new sample replaces the
 * oldest. */
constexpr unsigned SAMPLES_KEPT = 3600000u / SAMPLE_INTERVAL_MS + 1;

/* ---- browsers ---- */

/* Time for which a browser may cache the response to a CORS preflight request, in seconds. */
constexpr uint64_t PAGE_PREFLIGHT_KEPT_S = 600;

static_assert(ACTIVITY_WINDOW_MS % TALLY_SLICES == 0, "the window consists of whole slices");

/* ---- the log and the audit log ---- */

/* Maximum size of the reason of a denial, in bytes. The rest, a list of the user's permissions, is
 * omitted, because it would push the method and the path out of the log line. */
constexpr size_t DENIAL_REASON_MAX_BYTES = 400;
/* Maximum size, in bytes, of a key or name in the line of a denial or an administrative request. No
 * valid key is longer, and the rest is omitted. */
constexpr size_t AUDIT_SUBJECT_MAX_BYTES = RECORD_KEY_MAX;
/* A range that a request reads is recorded once if it is among the request's first so many ranges.
 * A later range may be recorded again, so that a large transaction takes no quadratic time. */
constexpr unsigned AUDIT_READS_COMPARED = 128;

#endif

/* throttle.h -- enforces each user's rate limits (struct rate_limits), separately on each member.
 *
 * A rate limit is a leaky bucket that holds one second's allowance. A request is admitted if the
 * bucket is not full. Its whole size is then added, even if that overfills the bucket. A write of
 * any size can therefore be admitted, and later writes are rejected until the excess has drained.
 *
 * The APIs delay the response to a rejected request until the event loop's next periodic check of
 * timeouts (HTTP_TICK_MS). Otherwise a client that retries at once would cause as much load as if
 * it had no limit.
 *
 * A "release" is a request that deletes one key with a TTL, or one lease, as a client does to
 * release a lock. The API recognizes a release by reading the key or lease first. A release is
 * admitted even beyond a limit, because other users would otherwise wait for a lock that nobody
 * needs. This exception adds little load, because the key or lease would otherwise expire, which
 * also takes a log entry.
 *
 * Only the event loop may use these functions. All times come from clock_now_ms. */
#ifndef AUTH_THROTTLE_H
#define AUTH_THROTTLE_H

#include <stdint.h>

#include "auth/users.h"
#include "base/err.h"
#include "wire/auth/auth.h"

enum limit_kind { LIMIT_NONE, LIMIT_REQUESTS, LIMIT_WRITE_BYTES, LIMIT_WATCHES };

/* The rate limit that a request has exceeded. The struct is zeroed if no limit was exceeded. */
struct exceeded_limit {
    enum limit_kind kind;
    uint64_t limit;
    uint64_t retry_after_s; /* at least 1 */
};
/* Returns the name of the exceeded limit, for the error response: "requests", "write_bytes" or
 * "watches". */
const char *exceeded_limit_cause(const struct exceeded_limit *exceeded);
/* Returns the error message, which is ASCII and does not contain the user's name. */
struct why exceeded_limit_explain(const struct exceeded_limit *exceeded);

struct throttled_user {
    const char *name; /* "" for an unknown user, which has no rate limits */
    struct rate_limits limits;
};

static inline struct throttled_user throttled_user_of(struct users *users, const struct user *u)
{
    return (struct throttled_user){users_proven_name(u), users_rate_limits(users, u)};
}

struct throttle;
struct throttle *throttle_new(void);
void throttle_free(struct throttle *t); /* call it after all watches are closed */

/* ---- admission: each function returns true, or sets *exceeded and returns false ---- */

bool throttle_take_request(struct throttle *t, struct throttled_user user, uint64_t now_ms,
                           struct exceeded_limit *exceeded);
/* Admits a request that may write. The request counts against both the limit on requests and the
 * limit on written bytes, but only if it is admitted. */
bool throttle_take_write(struct throttle *t, struct throttled_user user, uint64_t bytes, uint64_t now_ms,
                         struct exceeded_limit *exceeded);
/* A meter is the record of one user's consumption.
 *
 * throttle_open_watch admits a watch, and counts it in the user's meter. It counts the watch even
 * if the user has no limit, because a limit may be set while the watch is open. It sets *meter,
 * which the caller later passes to throttle_close_watch. *meter is NULL for a user without a
 * name. */
struct meter;
bool throttle_open_watch(struct throttle *t, struct throttled_user user, uint64_t now_ms, struct meter **meter,
                         struct exceeded_limit *exceeded);

/* ---- after the admission decision ---- */

struct throttled_release {
    struct view key;   /* empty for a lease */
    uint64_t revision; /* the key's revision, or the lease's ID */
    uint64_t bytes;    /* the size of the request */
};
/* Admits and counts a release that throttle_take_write has rejected. Returns false, and the request
 * stays rejected, if the same release has already been admitted THROTTLE_RELEASE_TRIES times within
 * THROTTLE_RELEASE_MS. Without that limit, a client could evade its rate limit by sending many
 * copies of a request at once: every copy that read the key before its deletion would be admitted
 * as a release. */
bool throttle_take_release(struct throttle *t, struct throttled_user user, struct throttled_release release,
                           uint64_t now_ms);
/* Counts `bytes` of a request body, which have arrived after throttle_take_write, against the
 * user's limit on written bytes. */
void throttle_add_written(struct throttle *t, struct throttled_user user, uint64_t bytes, uint64_t now_ms);
void throttle_close_watch(struct meter *meter); /* `meter` may be NULL */

unsigned throttle_meter_count(const struct throttle *t); /* for tests */

#endif

/* throttle.h -- holds each user to its limits (struct rate_limits), at this member alone.
 *
 * A limit of a rate is a leaky bucket that takes the amount of one second. A request passes if the
 * bucket is not full, and is then added whole. So a write of any size can pass, and the later ones
 * wait until it has leaked out.
 *
 * An API answers a refused request at the event loop's next tick. Answered at once, a client that
 * repeats without a pause would keep the event loop as busy as without a limit.
 *
 * A release passes even beyond a limit, or other users would wait for a lock that nobody needs. A
 * request is a release if a read shows that it will delete one expiring key, or one lease. The
 * expiry would cost a log entry too, so releases give a user few additional writes.
 *
 * Only the event loop uses it. Times are by clock_now_ms. */
#ifndef AUTH_THROTTLE_H
#define AUTH_THROTTLE_H

#include <stdbool.h>
#include <stdint.h>

#include "auth/users.h"
#include "base/err.h"
#include "wire/auth.h"

enum limit_kind { LIMIT_NONE, LIMIT_REQUESTS, LIMIT_WRITE_BYTES, LIMIT_WATCHES };

/* The limit that has refused a request. All zero: none has. */
struct excess {
    enum limit_kind kind;
    uint64_t limit;
    uint64_t retry_after_s; /* at least 1 */
};
const char *excess_cause(const struct excess *excess);  /* "requests", "write_bytes" or "watches" */
struct why excess_explain(const struct excess *excess); /* in ASCII, without the user's name */

struct throttled_user {
    const char *name; /* "": it is not known, and has no limits */
    struct rate_limits limits;
};

static inline struct throttled_user throttled_user_of(struct users *users, const struct user *u)
{
    return (struct throttled_user){users_proven_name(u), users_rate_limits(users, u)};
}

struct throttle;
struct throttle *throttle_new(void);
void throttle_free(struct throttle *t); /* after all watches are closed */

/* ---- each of these returns whether the request passes, and else sets *excess ---- */

bool throttle_take_request(struct throttle *t, struct throttled_user user, uint64_t now_ms, struct excess *excess);
/* A request that may write. A refused one counts for neither limit. */
bool throttle_take_write(struct throttle *t, struct throttled_user user, uint64_t bytes, uint64_t now_ms,
                         struct excess *excess);
/* A meter has all that one user has taken. Watches count also without a limit, which may be set
 * while they are open. *meter is for throttle_close_watch, and NULL for a user without a name. */
struct meter;
bool throttle_open_watch(struct throttle *t, struct throttled_user user, uint64_t now_ms, struct meter **meter,
                         struct excess *excess);

/* ---- afterwards ---- */

struct throttled_release {
    struct view key;   /* empty for a lease */
    uint64_t revision; /* of the key; or the id of the lease */
    uint64_t bytes;    /* of the request */
};
/* Counts a release that throttle_take_write has refused. False: it stays refused, since several
 * copies of it have just passed. They all read the key before the first deletes it. */
bool throttle_take_release(struct throttle *t, struct throttled_user user, struct throttled_release release,
                           uint64_t now_ms);
/* For the part of a body that has come after throttle_take_write. */
void throttle_add_written(struct throttle *t, struct throttled_user user, uint64_t bytes, uint64_t now_ms);
void throttle_close_watch(struct meter *meter); /* NULL is fine */

unsigned throttle_meter_count(const struct throttle *t); /* for tests */

#endif

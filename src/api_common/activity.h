/* activity.h -- counts the requests that clients have sent to this member in the last minute: by
 * client, by user, and by prefix of their key. One thread, the event loop, uses it. */
#ifndef API_COMMON_ACTIVITY_H
#define API_COMMON_ACTIVITY_H

#include <stdint.h>

#include "api_common/tally.h"
#include "base/bytes.h"

/* A prefix ends with a slash, or is the whole key. A slash at the front of a key ends none, so
 * /registry/pods/web counts for /registry/ and for /registry/pods/. */
enum activity_tally { BY_CLIENT, BY_USER, BY_FIRST_PREFIX, BY_SECOND_PREFIX };
#define ACTIVITY_TALLIES (BY_SECOND_PREFIX + 1)

struct activity;
/* Times are by clock_now_us. With a random `seed`, other names share a bucket at each member. */
struct activity *activity_new(uint64_t now_us, uint64_t seed);
void activity_free(struct activity *a); /* NULL is fine */

struct counted_request {
    struct view client; /* its IP address */
    struct view user;   /* empty: it has none */
    struct view key;    /* or prefix, or the beginning of a range; empty: it names none */
    struct load load;
};
void activity_count(struct activity *a, uint64_t now_us, const struct counted_request *restrict request);

struct activity_sums {
    uint64_t window_ms; /* ACTIVITY_WINDOW_MS, or the time since the start */
    struct load total, without_user;
    struct tally_sums by[ACTIVITY_TALLIES];
};
void activity_sum_up(struct activity *a, uint64_t now_us, struct activity_sums *out);

#endif

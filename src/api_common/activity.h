/* activity.h -- counts the requests that clients have sent to this member in the last minute: by
 * client, by user, and by key prefix. Only the event loop's thread may use it. */
#ifndef API_COMMON_ACTIVITY_H
#define API_COMMON_ACTIVITY_H

#include <stdint.h>

#include "api_common/tally.h"
#include "base/bytes.h"

/* The four ways of grouping requests. The first and second prefix of a key end at its first and
 * second slash; if there is no such slash, the prefix is the whole key. A leading slash is not
 * counted, so /registry/pods/web has the prefixes /registry/ and /registry/pods/. */
enum activity_tally { BY_CLIENT, BY_USER, BY_FIRST_PREFIX, BY_SECOND_PREFIX };
#define ACTIVITY_TALLIES (BY_SECOND_PREFIX + 1)

struct activity;
/* Returns a new set of counters, all zero. All times come from clock_now_us. `seed` should be
 * random, so that the names that collide in a hash bucket differ between members. */
struct activity *activity_new(uint64_t now_us, uint64_t seed);
void activity_free(struct activity *a); /* `a` may be NULL */

struct counted_request {
    struct view client; /* the client's IP address */
    struct view user;   /* the user name, or empty if there is none */
    struct view key;    /* the key, prefix or start of a range; empty if the request names none */
    struct load load;
};
void activity_count(struct activity *a, uint64_t now_us, const struct counted_request *restrict request);

struct activity_sums {
    /* The length of the period that the sums cover: ACTIVITY_WINDOW_MS, or the time since counting
     * began if that is shorter. */
    uint64_t window_ms;
    struct load total, without_user;
    struct tally_sums by[ACTIVITY_TALLIES];
};
void activity_sum_up(struct activity *a, uint64_t now_us, struct activity_sums *out);

#endif

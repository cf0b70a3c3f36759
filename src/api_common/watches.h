/* watches.h -- runs the feed in the event loop, for the watches of both APIs. The feed (feed.h)
 * tracks which changes each watch has yet to receive.
 *
 * In each iteration of the event loop, the feed examines new changes. It then calls the `serve`
 * callback of each watch that has output to produce. The time for these callbacks is limited, so
 * that other clients are served in between. For watches that are behind, a separate thread reads
 * batches of changes from the store's history. Only the event loop's thread may call these
 * functions. */
#ifndef API_COMMON_WATCHES_H
#define API_COMMON_WATCHES_H

#include <stdatomic.h>
#include <stdint.h>

#include "api_common/feed.h"
#include "front/loop.h"
#include "front/pool.h"
#include "server/service/service.h"

struct watches {
    struct node *node;
    struct loop *loop;
    struct feed feed;
    /* The event loop's count of wake-ups from the member (loop->notified) when the feed was last up
     * to date. If the count has changed, there may be new changes. */
    unsigned fed_at;
    /* When a periodic check first found the member without a leader; 0 if it has a leader. */
    uint64_t leaderless_since_ms;
    /* True if free heap memory should be returned to the system, once no change lists are kept for
     * slow watches. The flag is set when those lists reach FEED_TRIMMED_MIN_BYTES, or when the
     * number of watches falls WATCHES_TRIMMED_MIN below `max_watches`. */
    bool has_held_much;
    /* The peak number of watches since free heap memory was last returned to the system. */
    unsigned max_watches;
    atomic_uint count; /* a copy of feed.count that any thread may read */

    struct pool pool;
    /* The job for `pool` that fills `batch` from the store's history. */
    struct job job;
    /* The latest batch of changes for the watches that are behind (feed_order_batch). */
    struct catch_up_batch *batch;
    bool has_failed;     /* true if `job` could not read the batch */
    uint64_t read_at_us; /* the earliest time at which the next job may begin */
};

void watches_init(struct watches *all, struct node *node, struct loop *loop);

/* These functions call feed_add and feed_remove, and update `count`. The watch must have a `serve`
 * callback. */
void watches_add(struct watches *all, struct watch *w);
void watches_remove(struct watches *all, struct watch *w);

/* Returns whether the clients of watches should move to another member, because this member has
 * been without a leader for too long. */
bool watches_are_cut_off(const struct watches *all);

#endif

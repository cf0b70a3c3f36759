/* watches.h -- runs the feed (feed.h) in the event loop, for the watches of both APIs.
 *
 * In each turn, the feed examines new changes, and the `serve` callbacks of the due watches run.
 * Their time is limited, so that other clients are served in between. A separate thread reads the
 * catch-up batches from the store's history. Only the event loop's thread may call these
 * functions. */
#ifndef API_COMMON_WATCHES_H
#define API_COMMON_WATCHES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "api_common/feed.h"
#include "front/loop.h"
#include "front/pool.h"
#include "server/service/service.h"

struct watches {
    struct node *node;
    struct loop *loop;
    struct feed feed;
    unsigned fed_at; /* the value of loop->notified when the feed was last up to date */
    /* The first tick that found the member without a leader; 0 if it has a leader. */
    uint64_t leaderless_since_ms;
    bool has_held_much;   /* the feed's holds have been large since the heap was last trimmed */
    unsigned max_watches; /* the peak number of watches since the heap was last trimmed */
    atomic_uint count;    /* a copy of feed.count that any thread may read */

    struct pool pool;
    struct job job;               /* fills `batch` from the store */
    struct catch_up_batch *batch; /* the last batch from feed_order_batch */
    bool has_failed;              /* `job` could not read the batch */
    uint64_t read_at_us;          /* the earliest time at which the next job may begin */
};

void watches_init(struct watches *all, struct node *node, struct loop *loop);

/* These functions call feed_add and feed_remove, and update `count`. The watch must have a `serve`
 * callback. */
void watches_add(struct watches *all, struct watch *w);
void watches_remove(struct watches *all, struct watch *w);

/* Returns whether this member has had watches but no leader for so long that their clients should
 * move to another member. */
bool watches_are_cut_off(const struct watches *all);

#endif

/* watches.h -- runs the feed (feed.h) in the event loop, for the watches of both APIs.
 *
 * In each turn it lets the feed look at new changes, and calls `serve` of the watches that are due,
 * but only for a moment, so that other clients come between them. A thread of its own reads the
 * catch-up batches of the store's history. Only the event loop's thread may call these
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
    unsigned fed_at;              /* the notifier's count when the feed was last up to date */
    uint64_t leaderless_since_ms; /* as ticks have seen it; 0: it has a leader */
    bool has_held_much;           /* the feed has, since the heap was last trimmed */
    unsigned most_watches;        /* at one time, since then */
    atomic_uint count;            /* feed.count, for any thread */

    struct pool pool;
    struct job job;               /* reads `catch-up batch` */
    struct catch_up_batch *batch; /* the one that the feed has ordered last */
    bool has_failed;              /* the job's result */
    uint64_t read_at_us;          /* no job begins before that */
};

void watches_init(struct watches *all, struct node *node, struct loop *loop);

/* feed_add and feed_remove, with the count. The watch must have a function `serve`. */
void watches_add(struct watches *all, struct watch *w);
void watches_remove(struct watches *all, struct watch *w);

/* Whether this member has had watches and no leader for so long that their clients should ask
 * another one. */
bool watches_are_cut_off(const struct watches *all);

#endif

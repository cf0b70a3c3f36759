/* watch_time.h -- determines the time up to which a watch with details has sent all changes.
 *
 * A change vouches for its own time. Without changes, the member notes the cluster's time, and then
 * makes a linearizable barrier. Once the watch has passed the barrier's index, it has everything
 * that was committed at the noted time. Only the event loop's thread may call these functions. */
#ifndef API_KV_WATCH_TIME_H
#define API_KV_WATCH_TIME_H

#include <stdint.h>

#include "api_common/calls.h"
#include "api_common/context.h"
#include "api_common/feed.h"
#include "base/bytes.h"

struct watch_time {
    uint64_t time_ms; /* the result, by the cluster's clock; 0: unknown */

    struct api_context *api;
    struct watch *watch;
    struct call *barrier;
    struct bytes value; /* a call needs these two; a barrier reads no value */
    struct stopwatch stopwatch;

    /* The cluster's time when the last barrier began. It is 0 if that is unknown, is not new, has
     * been used, or is superseded by a change. */
    uint64_t noted_ms;
    uint64_t read_ms;      /* the last result of service_cluster_time */
    raft_index index;      /* the result of the last barrier; 0: it is open, or has failed */
    uint64_t next_ms;      /* when the next barrier is due, by the loop's clock */
    uint64_t confirmed_ms; /* when a barrier last succeeded, by the loop's clock */
};

/* `watch` must be in the feed. It is made due whenever a barrier has succeeded. */
void watch_time_init(struct watch_time *t, struct api_context *api, struct watch *watch);
/* Call it on each tick of the event loop. */
void watch_time_tick(struct watch_time *t);
/* Call it for each change that the watch sends, of a key or of the users. */
void watch_time_record_change(struct watch_time *t, uint64_t time_ms);
/* Call it when the watch has sent all changes up to its index. Returns whether a barrier has
 * confirmed t->time_ms since the last call. */
bool watch_time_record_idle(struct watch_time *t);
/* Returns whether no barrier has succeeded for so long that the client should move to another
 * member. This member then lacks a leader, or does not keep up with it. */
bool watch_time_is_stuck(const struct watch_time *t);
void watch_time_clear(struct watch_time *t);

#endif

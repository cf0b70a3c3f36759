/* watch_events.h -- turns the changes that the feed has for a watch into responses with events.
 *
 * A response is made only when the client has taken the earlier ones, so a slow client costs no
 * memory: its watch falls behind in the history, and is cancelled if the compact revision passes
 * it. Only the event loop's thread may call these functions. */
#ifndef ETCD_WATCH_WATCH_EVENTS_H
#define ETCD_WATCH_WATCH_EVENTS_H

#include <stdbool.h>
#include <stdint.h>

#include "api_common/feed.h"
#include "etcd/watch/watch_stream.h"

/* Gives the watch a turn, in which it sends its next events, in whole revisions. Returns whether it
 * has had all up to the revision of the feed. It may cancel the watch, which frees it. */
bool watch_events_send(struct range_watch *w);
/* The same as the function `serve` of a watch in the feed. */
void watch_events_serve(struct watch *in_feed, uint64_t until_us);

/* Both tell the client that the watch has ended, and free it. `why` may have a cancel_reason. */
void watch_events_cancel(struct range_watch *w, struct etcd_watch_response why);
/* The watch cannot have its next change. Its client will read the keys again, and watch anew. */
void watch_events_cancel_as_compacted(struct range_watch *w);

#endif

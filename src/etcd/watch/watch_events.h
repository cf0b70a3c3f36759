/* watch_events.h -- turns a watch's changes from the feed into responses with events.
 *
 * A response is built only when the client has read the earlier ones, so a slow client uses no
 * memory. Its watch falls behind in the history, and is cancelled if the compact revision passes
 * the watch's position. Only the event loop's thread may call these functions. */
#ifndef ETCD_WATCH_WATCH_EVENTS_H
#define ETCD_WATCH_WATCH_EVENTS_H

#include <stdbool.h>
#include <stdint.h>

#include "api_common/feed.h"
#include "etcd/watch/watch_stream.h"

/* Gives the watch a turn, in which it sends its next events, in whole revisions. Returns whether
 * the watch has caught up with the feed's revision. The call may cancel and free the watch. */
bool watch_events_send(struct range_watch *w);
/* Does the work of watch_events_send, as the `serve` callback of a watch in the feed. */
void watch_events_serve(struct watch *in_feed, uint64_t until_us);

/* Tells the client that the watch has ended, and frees the watch. `why` may contain a
 * cancel_reason. */
void watch_events_cancel(struct range_watch *w, struct etcd_watch_response why);
/* Cancels and frees a watch whose next change is no longer available. The client will read the keys
 * again and create a new watch. */
void watch_events_cancel_as_compacted(struct range_watch *w);

#endif

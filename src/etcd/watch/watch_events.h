/* watch_events.h -- reads a watch's changes from the feed (api_common/feed.h), which distributes
 * changes to all watches, and sends them to the client as events.
 *
 * A response is built only when the client has read the earlier ones, so a slow client uses no
 * memory. Its watch falls behind in the history, and is cancelled if the compact revision passes
 * the watch's position. Only the event loop's thread may call these functions. */
#ifndef ETCD_WATCH_WATCH_EVENTS_H
#define ETCD_WATCH_WATCH_EVENTS_H

#include <stdint.h>

#include "api_common/feed.h"
#include "etcd/watch/watch_stream.h"

/* Sends the watch's next events, in whole revisions. One call does a limited amount of work, so
 * that other clients are not delayed. Returns whether the watch has caught up with the latest
 * revision that the feed knows. The call may cancel and free the watch. */
bool watch_events_send(struct range_watch *w);
/* The callback that the feed calls when the watch may have events. It calls watch_events_send, and
 * then lets the RPC send the output. */
void watch_events_serve(struct watch *in_feed, uint64_t until_us);

/* Tells the client that the watch has ended, and frees the watch. `why` is the response to send, in
 * which the caller may set a cancel_reason. This function fills in `watch_id` and `canceled`. */
void watch_events_cancel(struct range_watch *w, struct etcd_watch_response why);
/* Cancels and frees a watch whose next change is no longer available. The client will read the keys
 * again and create a new watch. */
void watch_events_cancel_as_compacted(struct range_watch *w);

#endif

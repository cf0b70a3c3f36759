/* watch_events.h -- turns the changes that the feed has for a watch into responses with events.
 *
 * A response is made only when the client has taken the earlier ones, so a slow client costs no
 * memory: its watch falls behind in the history, and is cancelled if it drops out of that. Only the
 * event loop's thread may call these functions. */
#ifndef ETCD_WATCH_EVENTS_H
#define ETCD_WATCH_EVENTS_H

#include <stdbool.h>
#include <stdint.h>

#include "api_common/feed.h"
#include "etcd/watch_stream.h"
#include "wire/record.h"

#define WATCH_DENIED "etcdserver: permission denied" /* as a cancel_reason */

/* Gives the watch a turn, in which it sends its next events, in whole revisions. Returns whether it
 * has had all up to the revision of the feed. It may cancel the watch, which frees it. */
bool watch_events_send(struct range_watch *w);
/* The same as the function `serve` of a watch in the feed. */
void watch_events_serve(struct watch *in_feed, uint64_t until_us);

/* Sends the event of the put that made `record`, unless the watch filters it out. False: the event
 * needs the previous record, so nothing was sent. */
bool watch_events_send_put(struct range_watch *w, const struct record *record);

/* Tells the client that the watch has ended, and frees it. `why` may have a cancel_reason or a
 * compact_revision. */
void watch_events_cancel(struct range_watch *w, struct etcd_watch_response why);

#endif

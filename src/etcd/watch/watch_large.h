/* watch_large.h -- sends a revision that is too large to be collected in memory.
 *
 * A revision is sent as one response or, if the client allows it, as several responses called
 * fragments. No other response may come between the fragments, or etcd's Go client would drop those
 * that it has received.
 *
 * Both gRPC and the JSON gateway send the size of a response before its contents. The watch
 * therefore reads the revision's changes twice from the feed (api_common/feed.h), which supplies
 * the changes to all watches. The first pass measures the responses. In the second pass, the watch
 * has exclusive use of its stream, and encodes the responses as the client reads them.
 *
 * Each pass is divided into time slices, each with a limited amount of work. Between two slices,
 * the event loop serves other clients. Only the event loop's thread may call these functions. */
#ifndef ETCD_WATCH_WATCH_LARGE_H
#define ETCD_WATCH_WATCH_LARGE_H

#include "etcd/watch/watch_stream.h"

enum large_result {
    /* The watch needs another time slice. The slice that produces the last byte of the revision
     * also returns this value, and sets w->large to NULL. */
    LARGE_GOES_ON,
    LARGE_WAITING,   /* the feed must read the history first, and then wakes the watch */
    LARGE_COMPACTED, /* the rest of the revision is no longer available from the feed */
    LARGE_TOO_LARGE  /* the revision does not fit in one response; nothing was sent */
};

/* Starts sending the revision that the watch is reading, and creates the state for that in
 * w->large. No event of that revision may have been sent yet. */
void watch_large_begin(struct range_watch *w);
/* Runs one time slice, if the client has read enough of the earlier output. Once the revision's
 * last byte has been produced, w->large is NULL. */
enum large_result watch_large_continue(struct range_watch *w);
/* Frees w->large, if it exists. Fails the RPC if a response has been sent only in part. */
void watch_large_end(struct range_watch *w);

#endif

/* watch_large.h -- sends a revision that is too large to be gathered in memory.
 *
 * A revision is one response, or fragments between which no other response may come: the client for
 * Go would drop those that it has. And both transports put the size of a response before it. So
 * the watch reads the revision from the feed twice. First it measures the responses. Then it has
 * its stream to itself, and makes their bytes as the client takes them. Only the event loop's
 * thread may call these functions. */
#ifndef ETCD_WATCH_WATCH_LARGE_H
#define ETCD_WATCH_WATCH_LARGE_H

#include <stdbool.h>

#include "etcd/watch/watch_stream.h"

enum large_result {
    LARGE_GOES_ON,  /* the watch needs another turn, also after the last byte */
    LARGE_WAITING,  /* the feed makes it due */
    LARGE_GONE,     /* the feed does not have the rest of the revision */
    LARGE_TOO_LARGE /* for one response; nothing of it was sent */
};

/* Makes w->large for the open revision, of which the watch has sent nothing. */
void watch_large_begin(struct range_watch *w);
/* One turn, if the rpc has room. After the last byte w->large is NULL. */
enum large_result watch_large_continue(struct range_watch *w);
/* Frees w->large, if there is one. Within a response that fails the rpc. */
void watch_large_end(struct range_watch *w);

#endif

/* watch.h -- handler for etcd's Watch service: a stream on which a client creates and cancels
 * watches, and receives the changes of the watched keys as events.
 *
 * watch.c handles the requests, watch_stream.c tracks the watches, and watch_events.c sends the
 * events. */
#ifndef ETCD_WATCH_WATCH_H
#define ETCD_WATCH_WATCH_H

#include "etcd/rpc/rpc.h"

void watch_handle_request(struct rpc *r); /* called for each request on the stream */

#endif

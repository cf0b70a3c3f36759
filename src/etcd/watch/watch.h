/* watch.h -- etcd's service Watch: a stream on which a client creates and cancels watches, and gets
 * the changes of their keys as events.
 *
 * watch.c takes the requests, watch_stream.c keeps the watches, and watch_events.c sends the
 * events. */
#ifndef ETCD_WATCH_WATCH_H
#define ETCD_WATCH_WATCH_H

#include "etcd/rpc/rpc.h"

void watch_handle_request(struct rpc *r); /* once for each request on the stream */

#endif

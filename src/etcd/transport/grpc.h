/* grpc.h -- recognizes and rejects gRPC requests that arrive over HTTP/1.1. etcd.h declares the
 * gRPC protocol itself. */
#ifndef ETCD_TRANSPORT_GRPC_H
#define ETCD_TRANSPORT_GRPC_H

#include "base/bytes.h"
#include "front/request.h"

/* Returns whether the path belongs to one of etcd's gRPC services, even one that raftd does not
 * serve. */
bool grpc_is_path(struct view path);
/* Rejects an HTTP/1.1 request for a gRPC path. */
void grpc_refuse_http1(struct http_request *request);

#endif

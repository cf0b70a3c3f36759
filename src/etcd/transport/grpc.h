/* grpc.h -- what HTTP/1.1 needs to know of gRPC. The protocol itself is in etcd.h. */
#ifndef ETCD_TRANSPORT_GRPC_H
#define ETCD_TRANSPORT_GRPC_H

#include <stdbool.h>

#include "base/bytes.h"
#include "front/request.h"

/* Whether the path is of a service that etcd has, served by raftd or not. */
bool grpc_is_path(struct view path);
/* Answers a request for such a path. */
void grpc_refuse_http1(struct http_request *request);

#endif

/* forward_http.h -- forwards writes of the HTTP API, as the RPCs of a method that only members can
 * call. Its request and response are HTTP messages, which the leader handles as if they had come
 * from the client. api_common/forwarding.h describes the whole path. */
#ifndef ETCD_RPC_FORWARD_HTTP_H
#define ETCD_RPC_FORWARD_HTTP_H

#include "api_common/forwarding.h"
#include "etcd/rpc/rpc.h"

extern const struct rpc_method forward_http_method;
/* The callback api_context.forwarding.begin. */
void forward_http_begin(void *etcd, struct http_request *request, struct forwarding *forwarding);

#endif

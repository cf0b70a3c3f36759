/* The transport of an rpc that a handler has started itself, and whose answer nobody reads. */
#include "etcd/methods.h"
#include "etcd/rpc.h"
#include "etcd/transport.h"

void rpc_start_detached(const struct rpc *cause, const char *grpc_path, struct view request)
{
    /* Without a client the rpc wakes its transport only when it has ended. */
    static const struct rpc_transport transport = {.wake = rpc_close};
    const struct view path = view_of_text(grpc_path);
    struct rpc *r = rpc_new(cause->etcd, &transport, NULL);

    rpc_set_client(r, r->caller.address, cause->caller.ip); /* the rpc may outlive that client */
    r->caller.user = cause->caller.user;
    r->caller.has_token = cause->caller.has_token;
    rpc_set_method(r, method_of_grpc_path(path), path);
    rpc_submit(r, request);
}

/* transport.h -- the interface between an RPC (rpc.h) and its transport. A transport passes
 * requests to the RPC, and sends the RPC's responses. The transports are grpc.c, gateway.c,
 * forward.c, forward_http.c, pipeline.c and internal_request.c. Only the event loop's thread may
 * call these functions. */
#ifndef ETCD_RPC_TRANSPORT_H
#define ETCD_RPC_TRANSPORT_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "api_common/context.h"
#include "api_common/request_begin.h"
#include "base/bytes.h"
#include "etcd/limits.h"
#include "etcd/rpc/internal_request.h"
#include "etcd/rpc/method_table.h"
#include "etcd/rpc/rpc.h"
#include "front/pool.h"

/* The state that all RPCs share. */
struct etcd {
    struct api_context *api;
    const struct method_table *methods;
    const struct rpc_method *http_method; /* the method that only members call (forward_http.h) */
    struct pool pools[RPC_POOLS];         /* the threads for slow handlers (offload.h) */
    /* The RPCs without a client connection, such as those that other members have forwarded. They
     * are listed so that their timeouts can be checked. */
    LIST_HEAD(rpc_list, rpc) clientless;
    /* The RPCs that this member has forwarded to the leader, hashed by message ID. */
    struct rpc_list awaiting_response[FORWARD_BUCKETS];
    bool needs_flush;     /* true if forward.c has queued a message that is not sent yet */
    uint64_t last_number; /* the last result of rpc_unique_number */
    /* Bytes of memory used by all pipelined lease renewals (pipeline.h). */
    size_t pipelined_bytes;
    /* Bytes of memory used by watch events that wait for the remaining events of their revision
     * (watch_stream.h). */
    size_t partial_bytes;
    /* True if clients should use another server, for example because this one has not joined a
     * cluster yet. The flag is updated periodically, and for each new gRPC connection. */
    bool is_outside_cluster;
    /* When a periodic check first found that there is no leader; 0 while there is a leader. */
    uint64_t leaderless_since_ms;
    struct internal_requests internal_requests;
    /* The metrics category of each method in `methods`. */
    const struct request_type *request_types[REQUEST_TYPES_MAX];
    /* The metrics category of requests for an unknown path. */
    const struct request_type *other_request_type;
    /* Bytes of memory used by all RPCs. Pool threads also read this field. */
    atomic_size_t held_bytes;
};

struct rpc_transport {
    /* Appends r->response to `out` in the client's encoding. Each response of a stream goes in its
     * own gRPC frame. If a large response is sent in parts (r->parts), r->response holds only the
     * next part. The callback may run in a pool thread, and may empty r->response.
     *
     * NULL if the RPC has no client. Such an RPC has a single response, which stays in
     * r->response. */
    void (*encode)(struct rpc *r, struct bytes *out);
    /* Called when the RPC has output or has ended. The callback may close the RPC. */
    rpc_callback *wake;
    /* Called when the RPC has handled all complete requests in its input. The transport then lets
     * the client send more. NULL if all input arrives at once. */
    rpc_callback *request_input;
    /* Called when the RPC's user is known, to attribute the connection to it. May be NULL. */
    void (*set_user)(struct rpc *r, const char *user);
    bool has_json; /* true if the client reads JSON instead of protobuf */
};

static inline bool rpc_has_client(const struct rpc *r)
{
    return r->caller.transport->encode != NULL;
}

/* Returns whether this member created the RPC on behalf of another RPC. */
static inline bool rpc_is_internal(const struct rpc *r)
{
    if (rpc_has_client(r))
        return false;
    if (r->caller.member != 0)
        return false;
    /* The RPC of a forwarded HTTP request has no client, but reads that request's body. */
    return r->caller.transport->request_input == NULL;
}

/* Returns whether the RPC is idle, and its client may still send input. */
static inline bool rpc_awaits_input(const struct rpc *r)
{
    return rpc_is_idle(r) && !r->input.has_ended;
}

/* ---- starting an RPC ---- */

struct rpc *rpc_new(struct etcd *e, const struct rpc_transport *transport, void *connection);
/* Sets the RPC's method, which the caller has looked up by `path` (method_table.h). A NULL `method`
 * means an unknown path, and fails the RPC. */
void rpc_set_method(struct rpc *r, const struct rpc_method *method, struct view path);
/* Sets the client. `address` (IP:PORT) must stay valid until rpc_close. `ip` is copied. */
void rpc_set_client(struct rpc *r, const char *address, const char *ip);
/* Sets the deadline from a grpc-timeout header value. An empty or malformed value sets no
 * deadline. */
void rpc_set_timeout(struct rpc *r, struct view text);

/* Authenticates the client from the fields `credentials`, `certificate` and `is_local`, and runs
 * the admission checks. If they reject the request, the RPC fails. Every RPC needs exactly one call
 * of rpc_begin or rpc_submit, after the rpc_set_* calls, even if it has already failed. */
void rpc_begin(struct rpc *r, struct new_request client);
/* Like rpc_begin, for an RPC without a client connection. Also adds the RPC's only request, and
 * starts handling it. */
void rpc_submit(struct rpc *r, const struct user *user, struct view request);

/* ---- input; after adding input, call rpc_advance to have it handled ---- */

size_t rpc_request_max(const struct etcd *e); /* the size limit of one protobuf request */
/* Adds input that consists of requests in gRPC frames. */
void rpc_add_input(struct rpc *r, struct view frames);
/* Records the total number of bytes that the client has sent, which is used to detect slow clients.
 * rpc_add_input does this automatically. */
void rpc_record_received(struct rpc *r, uint64_t bytes);
/* Adds one request in protobuf, without the prefix of a gRPC frame. */
void rpc_add_request(struct rpc *r, struct view request);

/* ---- output ---- */

/* Returns the next bytes to send. The call may let the RPC proceed and produce more output. */
struct view rpc_peek_output(struct rpc *r);
void rpc_consume_output(struct rpc *r, size_t size);
/* Returns whether rpc_peek_output would return any bytes. */
bool rpc_has_output(const struct rpc *r);

/* ---- timeouts and closing ---- */

/* Returns whether the RPC has no end of its own, such as a stream or a wait for a lock. */
bool rpc_is_endless(const struct rpc *r);
/* Returns whether the RPC has not run, and only waits for the client to send its request. */
bool rpc_awaits_request(const struct rpc *r);
/* Checks the RPC's timeouts. Returns false if the client sends or reads too slowly. The RPC may
 * have been closed when this function returns. */
bool rpc_tick(struct rpc *r);
/* Releases the transport's reference to the RPC, whether or not the RPC has ended. The struct stays
 * valid until the end of the event loop's current iteration. */
void rpc_close(struct rpc *r);

#endif

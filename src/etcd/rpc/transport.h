/* transport.h -- an rpc (rpc.h) as the code sees it that brings its requests and takes its
 * responses: grpc.c, gateway.c, forward.c, pipeline.c and internal_request.c. Only the event loop's
 * thread may call these functions. */
#ifndef ETCD_RPC_TRANSPORT_H
#define ETCD_RPC_TRANSPORT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "api_common/context.h"
#include "base/bytes.h"
#include "etcd/limits.h"
#include "etcd/rpc/internal_request.h"
#include "etcd/rpc/method_table.h"
#include "etcd/rpc/rpc.h"
#include "front/pool.h"

/* The state that all rpcs share. */
struct etcd {
    struct api_context *api;
    const struct method_table *methods;
    struct pool pools[RPC_POOLS]; /* for rpc_offload */
    /* Those that no client's connection owns. etcd.c gives them their ticks. */
    LIST_HEAD(rpc_list, rpc) clientless;
    struct rpc_list unanswered[FORWARD_BUCKETS]; /* those that are forwarded, by their id */
    bool needs_flush;                            /* forward.c has queued a message */
    uint64_t last_number;                        /* of rpc_unique_number */
    size_t pipelined_bytes;                      /* of the parts of all pipelines (pipeline.h) */
    size_t partial_bytes;                        /* of all watches (watch_stream.h) */
    bool is_outside_cluster;                     /* as of the last tick or gRPC connection */
    uint64_t leaderless_since_ms;                /* as ticks have seen it; 0: it has one */
    struct internal_requests internal_requests;
    const struct request_type *request_types[REQUEST_TYPES_MAX]; /* one for each row of `methods` */
    const struct request_type *other_request_type;               /* for a path without a method */
    atomic_size_t held_bytes;                                    /* of all rpcs; pools read it */
};

struct rpc_transport {
    /* Appends r->answer as the client reads it, also in a thread of the pool. It may be one of
     * r->parts, and may be emptied. NULL: there is no client, and the one answer stays in
     * r->answer. Each response of a stream is in a frame. */
    void (*encode)(struct rpc *r, struct bytes *out);
    /* The rpc has output, or has ended. It may be closed from here. */
    rpc_step *wake;
    /* No whole request waits, so the client may send more. NULL: all input comes at once. */
    rpc_step *ask_for_input;
    bool has_json; /* its client reads JSON, not protobuf */
};

static inline bool rpc_has_client(const struct rpc *r)
{
    return r->caller.transport->encode != NULL;
}

/* Whether this member has made it on behalf of another rpc. */
static inline bool rpc_is_internal(const struct rpc *r)
{
    return !rpc_has_client(r) && r->caller.member == 0;
}

/* ---- the beginning ---- */

struct rpc *rpc_new(struct etcd *e, const struct rpc_transport *transport, void *connection);
/* `method`: the one that method_table.h has found for the path. If it is NULL, the rpc fails. */
void rpc_set_method(struct rpc *r, const struct rpc_method *method, struct view path);
/* `address`, IP:PORT, has to last while the rpc has its client; `ip` is copied. */
void rpc_set_client(struct rpc *r, const char *address, const char *ip);
/* Sets the deadline by a value of grpc-timeout. One that is empty or malformed sets none. */
void rpc_set_timeout(struct rpc *r, struct view text);

/* After those each rpc begins once, by one of these two, also if it has failed. It gets its user,
 * and fails unless it is admitted. The first is for a client's, with the proofs of that client. */
void rpc_begin(struct rpc *r, struct view credentials, const struct certificate *certificate);
/* The second is for one without a client. It adds the only request, and advances. */
void rpc_submit(struct rpc *r, const struct user *user, struct view request);

/* ---- input: call rpc_advance after it ---- */

size_t rpc_request_max(const struct etcd *e); /* bytes of one request in protobuf */
/* Adds bytes of requests in the frames of gRPC. */
void rpc_add_input(struct rpc *r, struct view frames);
/* The client has sent so many bytes in all. rpc_add_input calls it itself. */
void rpc_note_received(struct rpc *r, uint64_t bytes);
/* Adds one request, without a frame. */
void rpc_add_request(struct rpc *r, struct view request);

/* ---- output ---- */

/* The next bytes to send. This may let the rpc go on, and make more. */
struct view rpc_peek_output(struct rpc *r);
void rpc_consume_output(struct rpc *r, size_t size);
/* Whether rpc_peek_output would give any bytes. */
bool rpc_has_output(const struct rpc *r);

/* ---- time, and the end ---- */

/* False: its client sends or reads too slowly. The rpc may be closed when this returns. */
bool rpc_tick(struct rpc *r);
/* The transport lets go of the rpc, ended or not. Its memory lasts until the end of the turn. */
void rpc_close(struct rpc *r);

#endif

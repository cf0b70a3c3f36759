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
#include "etcd/lock/internal_request.h"
#include "etcd/rpc/rpc.h"
#include "etcd/rpc/rpc_counts.h"
#include "front/pool.h"

#define UNANSWERED_BUCKETS 256
/* Before each message gRPC has a byte that says whether it is compressed, and its size. */
#define FRAME_FLAG_BYTES 1
#define FRAME_BYTES      (FRAME_FLAG_BYTES + sizeof(uint32_t))

/* The state that all rpcs share. */
struct etcd {
    struct api_context *api;
    struct pool pools[RPC_POOLS]; /* for rpc_offload */
    /* Those that no client's connection owns. etcd.c gives them their ticks. */
    LIST_HEAD(rpc_list, rpc) clientless;
    struct rpc_list unanswered[UNANSWERED_BUCKETS]; /* those in RPC_FORWARDED, by their id */
    uint64_t last_number;                           /* of rpc_unique_number */
    size_t pipelined_bytes;                         /* of the parts of all pipelines (pipeline.h) */
    size_t partial_bytes;                           /* of all watches (watch_stream.h) */
    uint64_t leaderless_since_ms;                   /* as ticks have seen it; 0: it has one */
    struct internal_requests internal_requests;
    struct rpc_counts counts;
    atomic_size_t held_bytes; /* of all rpcs; offloaded steps read it */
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

/* ---- the beginning ---- */

struct rpc *rpc_new(struct etcd *e, const struct rpc_transport *transport, void *connection);
/* `method`: the one that methods.h has found for the path. If it is NULL, the rpc fails. */
void rpc_set_method(struct rpc *r, const struct rpc_method *method, struct view path);
/* `address`, IP:PORT, has to last while the rpc has its client; `ip` is copied. */
void rpc_set_client(struct rpc *r, const char *address, const char *ip);
/* Finds the user, as users_identify does. An unknown one fails the rpc later, if its method needs a
 * user. */
void rpc_set_credentials(struct rpc *r, struct view credentials, const struct certificate *certificate);
/* For an rpc that this member makes for a client: takes the user and the addresses of that one. */
void rpc_act_for(struct rpc *r, const struct rpc_caller *client);
/* Sets the deadline by a value of grpc-timeout. One that is empty or malformed sets none. */
void rpc_set_timeout(struct rpc *r, struct view text);
/* Checks whether the rpc may take input: for the server's state, its user, and memory. False: it
 * has failed. rpc_advance does this, too. */
bool rpc_admit(struct rpc *r);

/* ---- input: call rpc_advance after it ---- */

size_t rpc_request_max(const struct etcd *e); /* bytes of one request in protobuf */
/* Adds bytes of requests in the frames of gRPC. */
void rpc_add_input(struct rpc *r, struct view frames);
/* Adds one request, without a frame. */
void rpc_add_request(struct rpc *r, struct view request);
/* Adds the only request, without a frame, and advances. */
void rpc_submit(struct rpc *r, struct view request);
/* Appends a message with the five bytes that gRPC puts before it. */
void rpc_append_frame(struct bytes *out, struct view message);
void rpc_begin_frame(struct bytes *out, uint64_t bytes); /* only those, for so long a message */
void rpc_end_frame(struct bytes *out, size_t begin);     /* sets the size of that at `begin` */
size_t rpc_frame_size(const uint8_t *frame);             /* of its message */

/* ---- output ---- */

/* The next bytes to send. This may let the rpc go on, and make more. */
struct view rpc_peek_output(struct rpc *r);
void rpc_consume_output(struct rpc *r, size_t size);
/* Whether rpc_peek_output would give any bytes. */
bool rpc_has_output(const struct rpc *r);
bool rpc_has_ended(const struct rpc *r); /* r->status is final */
/* Whether it has failed for the client's certificate. Only a new connection can bring another. */
bool rpc_needs_new_connection(const struct rpc *r);
/* The status of HTTP that stands for r->status at etcd's gateway. */
int rpc_http_status(const struct rpc *r);

/* ---- time, and the end ---- */

/* False: its client sends or reads too slowly. The rpc may be closed when this returns. */
bool rpc_tick(struct rpc *r);
/* The transport lets go of the rpc, ended or not. Its memory lasts until the end of the turn. */
void rpc_close(struct rpc *r);

#endif

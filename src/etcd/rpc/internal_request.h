/* internal_request.h -- an etcd API request that this member makes on behalf of a client.
 *
 * An internal request runs as an RPC without a client connection. Like any other RPC, it has the
 * user's permissions, is forwarded to the leader if necessary, and records the user and the client
 * in the history. It may outlive the client's own RPC. If it fails because of a leader change or a
 * lack of capacity, it is retried, even if its outcome is unknown. The request must therefore be
 * safe to apply twice.
 *
 * The "owner" is the code that begins the request. A request starts and ends in later iterations of
 * the event loop, so the completion callback is never called from within internal_request_begin.
 * Only the event loop's thread may call these functions. */
#ifndef ETCD_RPC_INTERNAL_REQUEST_H
#define ETCD_RPC_INTERNAL_REQUEST_H

#include <stdint.h>
#include <sys/queue.h>

#include "base/address.h"
#include "base/bytes.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"

/* The result of an internal request. The views are valid only during the callback. */
struct internal_request_outcome {
    enum grpc_status status;
    const char *error; /* the complete error message, including "etcdserver: " */
    struct view response;
    struct etcd_header header;
    raft_index index; /* for a read, the response reflects all entries up to this index */
};
/* The completion callback. It may begin the internal request again, or clear it. */
typedef void internal_request_ended(void *owner, const struct internal_request_outcome *outcome);

enum internal_request_state {
    INTERNAL_REQUEST_DUE,     /* an attempt is ready to start, or has just finished */
    INTERNAL_REQUEST_RUNNING, /* an attempt is in progress */
    INTERNAL_REQUEST_PAUSED,  /* waiting to retry at the next periodic check */
    INTERNAL_REQUEST_IDLE
};

struct internal_request {
    /* The owner encodes the request here before internal_request_begin. The buffer is emptied when
     * the internal request ends. */
    struct bytes request;
    uint64_t until_ms; /* no retry starts after this time; the owner may change it at any time */

    struct etcd *etcd;
    struct rpc_caller caller;
    char address[sizeof "[]:65535" + ADDRESS_IP_MAX]; /* storage for caller.address */
    void *owner;
    internal_request_ended *ended;
    const struct rpc_method *method;
    enum internal_request_state state;
    struct rpc *rpc;         /* the RPC of the current attempt, or NULL */
    bool may_be_applied;     /* true if an earlier attempt may have been applied */
    struct time_spent spent; /* total time of all finished attempts */
    TAILQ_ENTRY(internal_request) link;
};

/* All internal requests that are not idle, in one queue for each state. */
struct internal_requests {
    TAILQ_HEAD(internal_request_queue, internal_request) by_state[INTERNAL_REQUEST_IDLE];
};

void internal_request_init(struct internal_request *e, const struct rpc *client, void *owner);
void internal_request_begin(struct internal_request *e, const char *grpc_path, internal_request_ended *ended);
/* Cancels the internal request without calling its callback. A write may still be applied. The
 * owner may begin the request again. */
void internal_request_clear(struct internal_request *e);

/* ---- called by the event loop ---- */

void internal_requests_init(struct internal_requests *all);
bool internal_requests_are_due(const struct internal_requests *all);
bool internal_requests_need_tick(const struct internal_requests *all);
void internal_requests_serve(struct internal_requests *all);
void internal_requests_tick(struct internal_requests *all);
/* Ends every internal request with the error "server stopped". */
void internal_requests_stop(struct internal_requests *all);

#endif

/* internal_request.h -- a request of etcd's API that this member makes in the name of a client.
 *
 * It is an rpc without a client, so it has the user's rights, reaches the leader, and shows user
 * and client in the history like any other. It may outlast the client's own rpc. While a change of
 * leader or a lack of room keeps it from a result it is repeated, also if its outcome is unknown.
 * So its request must do no harm if it is applied twice.
 *
 * An internal request begins and ends in a later turn of the event loop, never within a call of its
 * owner. Only the event loop's thread may call these functions. */
#ifndef ETCD_RPC_INTERNAL_REQUEST_H
#define ETCD_RPC_INTERNAL_REQUEST_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/address.h"
#include "base/bytes.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"

/* The views are valid only within the function that gets it. */
struct internal_request_outcome {
    enum grpc_status status;
    const char *error; /* with its prefix */
    struct view response;
    struct etcd_header header;
    raft_index index; /* a read has seen all changes up to this entry */
};
/* It may begin the internal request again, or clear it. */
typedef void internal_request_ended(void *owner, const struct internal_request_outcome *outcome);

enum internal_request_state {
    INTERNAL_REQUEST_DUE,     /* the next turn begins a try, or looks at the one that has ended */
    INTERNAL_REQUEST_RUNNING, /* a try is under way */
    INTERNAL_REQUEST_PAUSED,  /* the next tick makes it due */
    INTERNAL_REQUEST_IDLE
};

struct internal_request {
    /* The owner encodes the request here before internal_request_begin. It is empty again at the
     * end. */
    struct bytes request;
    uint64_t until_ms; /* no try is repeated after that; the owner may change it at any time */

    struct etcd *etcd;
    struct rpc_caller caller;
    char address[sizeof "[]:65535" + ADDRESS_IP_MAX]; /* for caller.address */
    void *owner;
    internal_request_ended *ended;
    const struct rpc_method *method;
    enum internal_request_state state;
    struct rpc *rpc;         /* of the present try; NULL: none */
    bool may_be_applied;     /* by an earlier try */
    struct time_spent spent; /* by all tries that are over */
    TAILQ_ENTRY(internal_request) link;
};

/* All that are not idle. */
struct internal_requests {
    TAILQ_HEAD(internal_request_queue, internal_request) by_state[INTERNAL_REQUEST_IDLE];
};

void internal_request_init(struct internal_request *e, const struct rpc *client, void *owner);
void internal_request_begin(struct internal_request *e, const char *grpc_path, internal_request_ended *ended);
/* Ends it without a call of its function. A write may still be applied. It can begin again. */
void internal_request_clear(struct internal_request *e);

/* ---- as a part of the event loop ---- */

void internal_requests_init(struct internal_requests *all);
bool internal_requests_are_due(const struct internal_requests *all);
bool internal_requests_need_tick(const struct internal_requests *all);
void internal_requests_serve(struct internal_requests *all);
void internal_requests_tick(struct internal_requests *all);
void internal_requests_stop(struct internal_requests *all); /* each ends with "server stopped" */

#endif

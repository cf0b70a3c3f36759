/* errand.h -- a request of etcd's API that this member makes in the name of a client.
 *
 * It is an rpc without a client, so it has the user's rights, reaches the leader, and shows user
 * and client in the history like any other. It may outlast the client's own rpc. While a change of
 * leader or a lack of room keeps it from a result it is repeated, also if its outcome is unknown.
 * So its request must do no harm if it is applied twice.
 *
 * An errand begins and ends in a later turn of the event loop, never within a call of its owner.
 * Only the event loop's thread may call these functions. */
#ifndef ETCD_LOCK_ERRAND_H
#define ETCD_LOCK_ERRAND_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/address.h"
#include "base/bytes.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"

#define ERRAND_PATIENCE_MS 10000 /* after its beginning no further try is made */

/* The views are valid only within the function that gets it. */
struct errand_outcome {
    enum grpc_status status;
    const char *error; /* with its prefix */
    struct view response;
    struct etcd_header header;
    raft_index index; /* a read has seen all changes up to this entry */
};
/* It may begin the errand again, or clear it. */
typedef void errand_ended(void *owner, const struct errand_outcome *outcome);

enum errand_state {
    ERRAND_DUE,     /* the next turn begins a try, or looks at the one that has ended */
    ERRAND_RUNNING, /* a try is under way */
    ERRAND_PAUSED,  /* the next tick makes it due */
    ERRAND_IDLE
};

struct errand {
    /* The owner encodes the request here before errand_begin. It is empty again at the end. */
    struct bytes request;
    uint64_t until_ms; /* no try is repeated after that; the owner may change it at any time */

    struct etcd *etcd;
    struct rpc_caller caller;
    char address[sizeof "[]:65535" + ADDRESS_IP_MAX]; /* for caller.address */
    void *owner;
    errand_ended *ended;
    const struct rpc_method *method;
    enum errand_state state;
    struct rpc *rpc;         /* of the present try; NULL: none */
    bool may_be_applied;     /* by an earlier try */
    struct time_spent spent; /* by all tries that are over */
    TAILQ_ENTRY(errand) link;
};

/* All that are not idle. */
struct errands {
    TAILQ_HEAD(errand_queue, errand) by_state[ERRAND_IDLE];
};

void errand_init(struct errand *e, const struct rpc *client, void *owner);
void errand_begin(struct errand *e, const char *grpc_path, errand_ended *ended);
/* Ends it without a call of its function. A write may still be applied. It can begin again. */
void errand_clear(struct errand *e);

/* ---- as a part of the event loop ---- */

void errands_init(struct errands *all);
bool errands_are_due(const struct errands *all);
bool errands_need_tick(const struct errands *all);
void errands_serve(struct errands *all);
void errands_tick(struct errands *all);
void errands_stop(struct errands *all); /* each ends with "server stopped" */

#endif

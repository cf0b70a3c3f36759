/* rpc.h -- private to src/http: one call of etcd's API, whichever transport has brought it: gRPC,
 * the JSON gateway, or another member.
 *
 * The event loop hands its messages to the method's handler, one at a time. A handler answers
 * (rpc_answer), fails, or names the function that goes on after a wait (rpc_get, rpc_write,
 * rpc_offload). Transports pull the output, so a slow client stops its calls and costs no more
 * memory. */
#ifndef ETCD_RPC_H
#define ETCD_RPC_H

#include "etcd/messages.h"
#include "front/loop.h"
#include "front/routes.h"
#include "wire/txn.h"

#define ETCD_VERSION   "3.5.13"     /* clients choose their calls by it */
#define RPC_FRAME      5            /* bytes before a message: 0, and its size, big-endian */
#define RPC_HELD_LARGE (256u << 20) /* bytes of all calls, beyond which only small ones go on */
#define RPC_HELD_MAX   (1024u << 20)

#define RPC_UNSENT_MAX_BYTES      SMALL_MAX
#define RPC_LOOP_ANSWER_MAX_BYTES GATHERED_MAX

#define RPC_BUCKETS 256

enum grpc_status {
    GRPC_RETRY = -1, /* between members: not applied, as the one that was asked does not lead */
    GRPC_OK,
    GRPC_INVALID = 3,
    GRPC_NOT_FOUND = 5,
    GRPC_DENIED = 7,
    GRPC_EXHAUSTED,
    GRPC_PRECONDITION,
    GRPC_OUT_OF_RANGE = 11,
    GRPC_UNIMPLEMENTED,
    GRPC_INTERNAL,
    GRPC_UNAVAILABLE,
    GRPC_DATA_LOSS,
    GRPC_UNAUTHENTICATED
};

typedef void rpc_step(struct rpc *r);

struct rpc_method {
    const char *grpc_path, *gateway_path;
    const struct pb_field *request, *response;
    rpc_step *handle;
    enum { RPC_UNARY, RPC_SERVER_STREAM, RPC_BOTH_WAYS } shape;
    bool is_open;  /* with -users it needs no token */
    bool is_local; /* each member answers it itself: a forwarded one is refused */
    bool is_watch; /* it answers without end */
};

/* For a handler that keeps state beyond one step or request. All but `end` may be NULL. */
struct rpc_hooks {
    rpc_step *tick;    /* a few times a second */
    rpc_step *drained; /* the transport has taken all output */
    /* Whether the call stays open although its client will send no more requests. */
    bool (*goes_on)(const struct rpc *r);
    rpc_step *end; /* frees r->kept */
};

union rpc_request {
    struct etcd_range_request range;
    struct etcd_put_request put;
    struct etcd_delete_request erase;
    struct etcd_txn_request txn;
    struct etcd_revision_request at;
    struct etcd_watch_request watch;
    struct etcd_grant_request grant;
    struct etcd_lease_request lease;
    struct etcd_members_request members;
    struct etcd_alarm_request alarm;
    struct etcd_authenticate_request login;
};

struct rpc {
    struct watched watched;
    LIST_ENTRY(rpc) link, same_id; /* in client.rpcs or loop.served; in rpcs.forwarded */
    struct job job;
    struct loop *loop;

    /* Set by the transport. */
    struct client *client; /* NULL: member `from` has forwarded it */
    const struct rpc_method *method;
    struct user user;
    int64_t stream, from;
    struct bytes input;
    bool is_grpc, has_token, needs_leader, input_ended, responding;

    enum { RPC_IDLE, RPC_CALLING, RPC_WORKING, RPC_FORWARDED, RPC_PAUSED, RPC_ENDED } state;
    rpc_step *then; /* after the wait; if idle, when the client has taken the output */
    struct call *call;
    uint64_t began_us, input_ms, progress_ms; /* of the request, the next, the output */
    uint64_t id, leader, led_ms;              /* of a forwarded request; when that last led */
    unsigned tries;
    bool admitted, begun, writes;
    struct bytes output;
    size_t taken, sent, held; /* of the input; of the output; bytes in all */
    _Alignas(8) atomic_bool closed;

    /* For handlers; while RPC_WORKING, for the worker alone. */
    _Alignas(8) bool json;
    enum grpc_status status;
    char error[256];
    struct service_result *result;
    struct etcd_header header;
    uint64_t index; /* the entry as of which rpc_get has read */
    struct bytes request, steps, report, answer, framed;
    union rpc_request q;           /* the request, decoded */
    const struct rpc_hooks *hooks; /* rpc_keep sets these two */
    void *kept;
};

/* The event loop's part of all calls. */
struct rpcs {
    struct rpc_list forwarded[RPC_BUCKETS];
    uint64_t last_id;
    atomic_size_t held; /* bytes */
};

/* ---- for transports ---- */

struct rpc *rpc_new(struct loop *l, struct client *c);
void rpc_route(struct rpc *r, struct view path); /* sets the method, or fails */
void rpc_authorise(struct rpc *r, struct view credentials);
bool rpc_admit(struct rpc *r);                       /* false: the call has failed */
void rpc_submit(struct rpc *r, struct view message); /* the only one */
/* Goes on as far as possible; client_wake tells the transport of output, and of the end. */
void rpc_advance(struct rpc *r);
/* Add to r->sent what was taken. Empty in RPC_ENDED: all has been sent. */
struct view rpc_output(struct rpc *r);
int rpc_http_status(const struct rpc *r);
void rpc_count_bytes(struct rpc *r);
void rpc_close(struct rpc *r);
void grpc_wake(struct rpc *r);

/* ---- for handlers ---- */

/* Ends the call with that text behind "etcdserver: ". Returns false. */
bool rpc_fail(struct rpc *r, enum grpc_status status, const char *text);
/* If these return false, the call has failed; after rpc_succeeded it may be with the leader. */
bool rpc_succeeded(struct rpc *r);
bool rpc_decode(struct rpc *r, const struct pb_field *fields, struct view in, void *message);
bool rpc_has_room(struct rpc *r, size_t bytes);
bool rpc_may(struct rpc *r, enum right right, struct view key, struct view range_end);
void rpc_log_refusal(const struct rpc *r);

/* Appends the header and a response of the method (NULL: no other field) to r->answer, which is
 * sent when the handler has finished, or by rpc_send. */
void rpc_answer(struct rpc *r, const void *response);
void rpc_send(struct rpc *r);

/* These fill r->result, r->header and r->report. A barrier waits as a read does. */
void rpc_get(struct rpc *r, struct view key, enum service_consistency c, rpc_step *then);
void rpc_barrier(struct rpc *r, enum service_consistency c, rpc_step *then);
void rpc_write(struct rpc *r, const struct service_write *w, rpc_step *then);
void rpc_write_steps(struct rpc *r, rpc_step *then); /* r->steps, as one transaction */
/* Runs `step` in a thread that may wait. It must not wait by these functions. */
void rpc_offload(struct rpc *r, rpc_step *step);
/* In such a thread: offloads `step` once the client has taken the responses so far. */
void rpc_offload_when_sent(struct rpc *r, rpc_step *step);
bool rpc_is_offloaded(const struct rpc *r);
/* In such a thread, after a barrier: these read the store. False: the call has failed. */
bool rpc_read_steps(struct rpc *r);
bool rpc_read_leased(struct rpc *r, uint64_t lease);
bool rpc_read_hash(struct rpc *r, uint64_t *hash);

void rpc_keep(struct rpc *r, const struct rpc_hooks *hooks, void *state); /* once */
bool rpc_may_send(const struct rpc *r);        /* the client and memory allow another response */
bool rpc_memory_is_spent(const struct rpc *r); /* of all calls together */
bool rpc_reads_are_cold(const struct rpc *r);  /* the event loop has had to wait for the disk */
bool rpc_has_old_format(const struct rpc *r);  /* as of the event loop's last call of the service */
uint64_t rpc_unique_number(struct rpc *r);
/* Starts a request of its own for the user of `cause`, and drops the answer. */
void rpc_start_detached(const struct rpc *cause, const char *grpc_path, struct view request);

rpc_step forward_request, forward_answer, forward_tick;

#endif

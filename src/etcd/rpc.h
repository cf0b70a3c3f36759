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

#define ETCD_VERSION   "3.5.13" /* clients choose their calls by it */
#define ETCD_COMPACTED "mvcc: required revision has been compacted"
#define ETCD_FUTURE    "mvcc: required revision is a future revision"
#define RPC_FRAME      5            /* bytes before a message: 0, and its size, big-endian */
#define RPC_HELD_LARGE (256u << 20) /* bytes of all calls, beyond which only small ones go on */
#define RPC_HELD_MAX   (1024u << 20)
#define RPC_BUCKETS    256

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
    const char *grpc, *gateway; /* its paths */
    const struct pb_field *request, *response;
    rpc_step *handle;
    enum { RPC_UNARY, RPC_OPEN /* without a token */, RPC_ANSWERS /* a stream */, RPC_BOTH_WAYS } kind;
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
    bool admitted, begun, writes, blocked, wants_previous;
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
    union rpc_request q; /* the request, decoded */
    TAILQ_HEAD(rpc_watch_list, rpc_watch) watches;
    void *watch_ids; /* for tsearch */
    int64_t next_watch;
    struct snapshot *snapshot;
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

/* These fill r->result, r->header and r->report. rpc_get with no key only waits as a read does. */
void rpc_get(struct rpc *r, struct view key, enum service_consistency c, rpc_step *then);
void rpc_write(struct rpc *r, const struct service_write *w, rpc_step *then);
/* Runs `step` in a thread that may wait. It must not wait by these functions. */
void rpc_offload(struct rpc *r, rpc_step *step);
/* In such a thread, after rpc_get: runs r->steps (service_read). False: the call has failed. */
bool rpc_read(struct rpc *r, uint64_t lease);

rpc_step handle_kv, handle_compact, handle_watch, handle_grant, handle_revoke, handle_keep_alive, handle_time_to_live,
    handle_leases, handle_members, handle_status, handle_alarm, handle_hash, handle_snapshot, handle_authenticate,
    handle_health;
rpc_step forward_request, forward_answer, forward_tick, rpc_watches_tick, rpc_watches_end, snapshot_end;

void lease_raise_revision(const struct rpc *cause);
void key_value_nest(struct bytes *out, const struct pb_field *field, const struct record *record);
/* Whether the key that rpc_get has found has been as it is since that revision. */
bool key_holds_since(const struct rpc *r, uint64_t revision);
/* A range of etcd as the step of a transaction, and whether it has the key. */
struct txn_step range_step(enum txn_kind kind, struct view key, struct view range_end);
bool range_has(const struct txn_step *range, struct view key);

#endif

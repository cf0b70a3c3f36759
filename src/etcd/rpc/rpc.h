/* rpc.h -- one etcd API call as its handler sees it. The call may come from gRPC, from the JSON
 * gateway, from another member that forwarded it, or from this member itself.
 *
 * The event loop decodes the requests of an RPC one at a time, and calls the method's handler for
 * each. A handler is a chain of callbacks. Each callback does one of three things, and returns:
 *
 *     it responds                 rpc_output.h
 *     it fails the RPC            rpc_fail.h, or a check in rpc_permissions.h or rpc_errors.h
 *     it names the next callback  rpc_waits.h, offload.h
 *
 * When a check returns false, the callback must return. A callback is "offloaded" if it runs in a
 * pool thread instead of the event loop (offload.h). Only offloaded callbacks may block. A callback
 * may begin the response, and then offload the callback that completes it.
 *
 * Large requests and responses share a memory budget (front/memory.h). An RPC's reservation in that
 * budget is called a "claim".
 *
 * A "transport" delivers the requests and sends the responses, for example over gRPC (transport.h).
 * The transport takes an RPC's output only when the client is ready for more. A slow client
 * therefore stalls its own RPCs, and uses no additional memory. */
#ifndef ETCD_RPC_RPC_H
#define ETCD_RPC_RPC_H

#include <stdatomic.h>
#include <stdint.h>
#include <sys/queue.h>

#include "api_common/context.h"
#include "api_common/request_notes.h"
#include "auth/users.h"
#include "base/address.h"
#include "base/budget.h"
#include "base/bytes.h"
#include "base/stopwatch.h"
#include "etcd/message/messages.h"
#include "front/loop.h"
#include "front/pool.h"
#include "server/service/service.h"

#define RPC_ERROR_SIZE 256

/* The gRPC status codes that raftd uses. */
enum grpc_status {
    GRPC_OK = 0,
    GRPC_CANCELLED = 1, /* the client disconnected; counted, but never sent */
    GRPC_UNKNOWN = 2,
    GRPC_INVALID = 3,
    GRPC_DEADLINE = 4,
    GRPC_NOT_FOUND = 5,
    GRPC_DENIED = 7,
    GRPC_EXHAUSTED = 8,
    GRPC_PRECONDITION = 9,
    GRPC_OUT_OF_RANGE = 11,
    GRPC_UNIMPLEMENTED = 12,
    GRPC_INTERNAL = 13,
    GRPC_UNAVAILABLE = 14,
    GRPC_DATA_LOSS = 15,
    GRPC_UNAUTHENTICATED = 16,
    /* Not a gRPC code, and used only between members: the member that received a forwarded request
     * is not the leader, and has done nothing. */
    GRPC_NOT_LEADER = -1
};

/* The error messages for GRPC_OUT_OF_RANGE. Clients compare the whole message. */
#define ETCD_COMPACTED "mvcc: required revision has been compacted"
#define ETCD_FUTURE    "mvcc: required revision is a future revision"

struct json_writer;
struct rpc;
typedef void rpc_callback(struct rpc *r);

enum rpc_shape {
    RPC_UNARY,         /* one request, one response */
    RPC_SERVER_STREAM, /* one request, many responses */
    RPC_BOTH_WAYS      /* many requests and responses, for as long as the client wants */
};

/* One method of the etcd API, as listed in methods.c. */
struct rpc_method {
    const char *grpc_path;
    const char *gateway_path; /* the path after /v3/, or NULL for a gRPC-only method */
    /* These two are NULL if the messages are not protobuf. */
    const struct pb_field *request, *response;
    size_t request_max; /* if not 0, it replaces rpc_request_max */
    rpc_callback *handle;
    enum rpc_shape shape;
    /* The category of the method, such as read or write, for rate limits and metrics. If
     * may_wait_for_ever is set, /metrics reports the method as REQUEST_KIND_WAIT instead. */
    enum request_kind kind;
    /* Called instead of `handle` for a small write that exceeds a rate limit. It may still admit
     * the write, for example to release a lock. If NULL, such a write is rejected. */
    rpc_callback *handle_beyond_limit;
    bool needs_no_token; /* true if callable without logging in */
    /* True for Authenticate. etcd's Go client calls it before it reopens a stream, and ends the
     * stream's watches if the call fails with one of etcd's error messages. */
    bool precedes_streams;
    /* True if a valid certificate suffices even if it names no user, when started as etcd. */
    bool admits_monitors;
    /* True for lease renewals. They are exempt from rate limits and from the expiry of logins, so
     * that users keep their locks. */
    bool is_renewal;
    bool is_local; /* true if the method is never forwarded to the leader */
    /* True if the stream of an unauthenticated client stays open. The handler then rejects each
     * request with a response, instead of failing the RPC. */
    bool refuses_in_responses;
    /* True if the method's responses are pieces ("chunks") of one result, as for RangeStream. They
     * then count as one response for the memory budget, and for the timeout of a client that reads
     * slowly. */
    bool is_chunked;
    /* True if the call may wait indefinitely, as for a lock. The gateway ends such a call when the
     * client closes its side of the connection. A stopping server does not wait for such a call. */
    bool may_wait_for_ever;
    /* The callback that lets the requests on a stream run concurrently, as lease renewals do. It is
     * pipeline_add (pipeline.h) for such a method, and NULL for all others. pipeline_add starts a
     * separate RPC for each request, and `handle` runs in that RPC. Each request must have one
     * response, and be independent of the others. */
    rpc_callback *pipeline;
};

/* A decoded request. Its views point into rpc.request_bytes. */
union rpc_request {
    struct etcd_range_request range;
    struct etcd_put_request put;
    struct etcd_delete_request erase;
    struct etcd_txn_request txn;
    struct etcd_revision_request at;
    struct etcd_watch_request watch;
    struct etcd_grant_request grant;
    struct etcd_lease_request lease;
    struct etcd_lock_request lock;
    struct etcd_unlock_request unlock;
    struct etcd_campaign_request campaign;
    struct etcd_proclaim_request proclaim;
    struct etcd_leader_request leader;
    struct etcd_member_request member;
    struct etcd_member_add_request member_add;
    struct etcd_member_update_request member_update;
    struct etcd_members_request members;
    struct etcd_move_leader_request move;
    struct etcd_alarm_request alarm;
    struct etcd_authenticate_request login;
    struct etcd_name_request named;
    struct etcd_user_add_request user_add;
    struct etcd_password_request password;
    struct etcd_grant_role_request grant_role;
    struct etcd_revoke_role_request revoke_role;
    struct etcd_role_request role;
    struct etcd_grant_permission_request grant_permission;
    struct etcd_revoke_permission_request revoke_permission;
};

/* Hooks for a handler that keeps state between requests or waits, such as the watches of a stream.
 * The event loop calls the hooks, but never while the RPC is offloaded. All but `end` may be
 * NULL. */
struct rpc_hooks {
    rpc_callback *tick;    /* called a few times per second */
    rpc_callback *drained; /* called when the transport has taken all output */
    /* Returns whether the RPC stays open although its client will send no more requests. */
    bool (*goes_on)(const struct rpc *r);
    bool (*is_full)(const struct rpc *r); /* returns true if the next request must wait */
    /* Called once, when the RPC ends. It must free the handler's state, r->kept. */
    rpc_callback *end;
};

/* The caller of an RPC. The transport fills in this struct. */
struct rpc_caller {
    const struct rpc_transport *transport;
    void *connection;        /* the transport's own state */
    const char *address;     /* the client's address, for the log */
    uint64_t member;         /* the member that forwarded the RPC, or 0 */
    int64_t message_id;      /* the ID that the forwarding member gave the request */
    uint64_t deadline_us;    /* a clock_now_us time, or 0 if the client set no deadline */
    struct user user;        /* the user, once the RPC has been admitted */
    char ip[ADDRESS_IP_MAX]; /* the client's IP, for the history; also set if forwarded */
    /* True if the client sent etcd's "hasleader" option, so the RPC fails while there is no
     * leader. */
    bool needs_leader;
};

enum rpc_state {
    RPC_IDLE,      /* a callback is running, or the RPC waits for the client to send or read */
    RPC_WAITING,   /* waiting for a read or write, the leader, or the handler's own event */
    RPC_OFFLOADED, /* a pool thread runs a callback, and owns the "fields for handlers" below */
    RPC_ENDED      /* only the remaining output has to be sent */
};

/* Callbacks for one kind of wait, such as the wait for the leader's response. The module that
 * starts the wait supplies them. Both may be NULL. */
struct rpc_wait {
    rpc_callback *tick;   /* called a few times per second */
    rpc_callback *cancel; /* called if the RPC ends during the wait, unless it is offloaded */
};

/* The thread pools for offloaded callbacks. A read starts in the short pool. If it needs too much
 * work, it restarts in the medium pool, and then in the long pool. */
enum rpc_pool { RPC_POOL_SHORT, RPC_POOL_MEDIUM, RPC_POOL_LONG, RPC_POOL_MEMBERS, RPC_POOL_BACKUPS };
#define RPC_POOLS (RPC_POOL_BACKUPS + 1)

/* The execution state of an RPC. rpc.c and the modules that make an RPC wait update it. */
struct rpc_execution {
    enum rpc_state state;
    const struct rpc_wait *wait;   /* the current wait, in RPC_WAITING and RPC_OFFLOADED */
    rpc_callback *next;            /* the callback to run after the wait, or in the pool */
    rpc_callback *when_sent;       /* the callback to run once the client has read the output */
    rpc_callback *next_in_loop;    /* runs after the offloaded callback; usually NULL */
    struct call *call;             /* the service call; NULL until the first read or write */
    struct inquiry *inquiry;       /* the inquiry that the RPC is waiting for, if any */
    struct password_job *hash_job; /* the password hash that the RPC is waiting for, if any */
    /* The version of the users and permissions at the time when the handler started. */
    uint64_t users_version;
    bool has_inquired; /* true if the RPC has made an inquiry; only one is allowed */
    bool call_is_read, call_is_linearizable;
    /* True if the handler was restarted after a linearizable read. The restarted handler has
     * checked permissions against up-to-date users, so a further change of the users causes no
     * second restart. */
    bool has_current_users;
    struct memory_claim claim;
    rpc_callback *with_memory; /* the callback to run once `claim` is granted */
    size_t wanted_bytes;       /* if not 0, the size to claim before the callback reruns */
    size_t read_bytes;         /* output size to claim for the next attempt at a read */
    size_t output_bytes;       /* measured size of the records that a write will return */
    rpc_callback *after_write; /* the callback to run after a write that returns records */
    struct job job;
    enum rpc_pool pool;   /* the pool of the current or next offloaded callback */
    struct budget budget; /* the work limit for all reads of the offloaded callback */
    bool outgrows_pool;   /* true if the offloaded callback must run again, in the next pool */
    LIST_ENTRY(rpc) link; /* link in the list of RPCs that have no client connection */
    uint64_t began_us;    /* when the current request began */
    size_t held_bytes;    /* the memory that this RPC adds to the total of all RPCs */
    bool is_admitted;     /* true once the RPC has passed admission (request_begin) */
    bool has_request;     /* true once a request has reached the handler */
    /* True once the stream has had a watch. If its credentials become invalid, it then ends with an
     * error that makes the client log in again and resume its watches (rpc_end_for_login). */
    bool is_resumable;
    bool writes; /* true if the request is a write, which must not be sent twice */
    /* True once the transport has called rpc_close. The field is aligned to avoid a data race: a
     * compiler may read the flags above with one wide load, which must not include this field. */
    alignas(8) atomic_bool is_closed;
};

/* The requests that have not reached the handler yet, each in a gRPC frame. */
struct rpc_input {
    struct bytes frames;
    size_t taken;         /* bytes at the start of `frames` that have reached the handler */
    uint64_t since_ms;    /* when the current request began to arrive */
    uint64_t received;    /* bytes received from the client so far */
    uint64_t progress_ms; /* when input last arrived, or a wait last ended */
    /* The size of a gateway request's body, or the maximum size if the body is chunked; 0 if
     * unknown. */
    size_t announced;
    /* The number of "marked" bytes in `frames`, counted from the offset `taken`. rpc_mark_input
     * marks the requests that have arrived, just before a linearizable wait. That wait also serves
     * the marked requests, so they need no wait of their own. */
    size_t marked;
    bool is_marked; /* true if the current request is marked (rpc_mark_input) */
    bool has_ended; /* true if the client will send no more input */
};

/* The encoded responses. There are two buffers, so that the transport can send from one while an
 * offloaded callback appends to the other. */
struct rpc_output {
    struct bytes queued;  /* new responses are appended to this buffer */
    struct bytes sending; /* the transport has taken the first `sent` bytes of this buffer */
    size_t sent;
    uint64_t progress_ms; /* when the client last read output, or had little left to read */
    /* The estimated time by which a slow client will have read the output that waits in its own
     * socket buffer. 0 if the RPC has no connection. */
    uint64_t reading_until_ms;
};

/* The state of a large response that is produced and sent in parts (rpc_output.h). Each part
 * consists of whole protobuf fields. */
struct rpc_parts {
    uint64_t size;       /* the protobuf size of the whole response; 0 if it has no parts */
    uint64_t sent;       /* the total size of the parts or chunks sent so far */
    bool is_last;        /* true if r->response is the last part */
    unsigned last_field; /* the protobuf field number of the last field sent so far */
    /* If r->response is complete but long, the gateway converts it to JSON piece by piece with this
     * writer. Otherwise NULL. */
    struct json_writer *writer;
};

/* The state of a request that is forwarded to the leader. forward.c owns this struct. */
struct rpc_forwarding {
    LIST_ENTRY(rpc) same_bucket; /* link in the hash table of RPCs that wait for the leader */
    uint64_t id;                 /* identifies the message and its response */
    uint64_t allowed_ms;         /* time limit for all attempts; 0 if not forwarded */
    uint64_t leader;             /* the member that the message was sent to */
    uint64_t sent_ms;            /* when the message was last sent */
    uint64_t repeat_ms;          /* delay from sent_ms until a read-only request is resent */
    uint64_t leader_seen_ms;     /* when `leader` was last known to be the leader */
    uint64_t link_changes;       /* of the links with `leader`, when a large change was sent */
    /* The callback that processes the leader's response (forward_consult_leader). NULL if the
     * response goes straight to the client. */
    rpc_callback *after_consulting;
    bool has_met_non_leader; /* true once a member has returned GRPC_NOT_LEADER for this request */
    bool is_unanswered;      /* true if the last message was sent, and no response has arrived */
    bool is_large_change;    /* true to wait beyond allowed_ms while the leader can still respond */
    bool skips_barrier;      /* true to respond before this member has applied the write */
};

/* The state of checking the user's permission for a lease. lease_permissions.c owns this struct.
 * needs_key, is_own and owner are set from the last read of the lease's record. */
struct rpc_lease_check {
    uint64_t id; /* the ID of the lease that is being checked */
    /* True if the lease belongs to another user. The caller may then use the lease only if at least
     * one key is attached to it, and the caller may write all attached keys. */
    bool needs_key;
    bool is_own;         /* true if the caller owns the lease */
    struct bytes owner;  /* the name of the lease's owner */
    struct bytes others; /* the lease IDs still to check, as uint64_t in descending order */
    rpc_callback *next;  /* the callback to run when all leases of the request have passed */
};

/* Data for the log and the metrics, reported when the RPC is closed (rpc_stats.h). */
struct rpc_stats {
    struct stopwatch stopwatch; /* while a callback is offloaded, the pool thread owns this field */
    uint64_t bytes_in, bytes_out;
    /* The status under which the RPC is counted, even if the client disconnected before it was
     * sent. */
    enum grpc_status status;
    bool is_decoded;       /* true if rpc.request is valid */
    bool is_response_sent; /* true once the transport has sent all output, and the status */
    bool is_reset;         /* true if the transport has rejected the RPC without a status */
    /* True if the RPC runs one request of a client's stream (pipeline.h). It then counts as a
     * client's request, although it has no connection. */
    bool is_pipelined;
    struct exceeded_limit exceeded_limit; /* the user's rate limit that rejected the RPC */
    struct bytes unknown_path;
    struct request_notes notes;
    /* Storage for caller.address, in case the client disconnects while a callback is offloaded. */
    char address[sizeof "[]:65535" + ADDRESS_IP_MAX];
};

struct rpc {
    /* Fields that are set when the RPC begins. */
    struct api_context *api; /* gives access to the node, the event loop and the watch feed */
    struct etcd *etcd;
    const struct rpc_method *method; /* NULL if the path is unknown or has not arrived yet */
    struct rpc_caller caller;

    /* Fields for handlers. */
    union rpc_request request;
    struct bytes request_bytes;    /* the request in protobuf, as received */
    bool is_rewritten;             /* true if the handler has replaced the client's request */
    struct service_result *result; /* the last wait's result; valid only in the next callback */
    struct etcd_header header;     /* the response header, as of the last wait */
    uint64_t read_index;           /* the log index that the last wait's read reflects */
    struct bytes txn_steps;        /* the operations of a store transaction (wire/txn.h) */
    struct bytes fetched;          /* the value or records that the last wait has read */
    struct bytes response;         /* the next response, in protobuf */
    const struct rpc_hooks *hooks; /* the hooks for `kept`, the handler's own state */
    void *kept;
    /* GRPC_OK, or the failure whose message is in `error`. */
    enum grpc_status status;
    char error[RPC_ERROR_SIZE];

    /* Fields that handlers must not use. */
    struct rpc_execution execution;
    struct rpc_input input;
    struct rpc_output output;
    struct rpc_parts parts;
    struct rpc_forwarding forwarding;
    struct rpc_lease_check lease_check;
    struct rpc_stats stats;
    struct garbage garbage;
};

static inline bool rpc_is_offloaded(const struct rpc *r)
{
    return r->execution.state == RPC_OFFLOADED;
}

/* Returns whether the RPC is in RPC_IDLE: it has not ended, and its handler is neither waiting nor
 * offloaded. */
static inline bool rpc_is_idle(const struct rpc *r)
{
    return r->execution.state == RPC_IDLE;
}

/* Returns whether the RPC has ended, in which case r->status is final. */
static inline bool rpc_has_ended(const struct rpc *r)
{
    return r->execution.state == RPC_ENDED;
}

/* Attaches the handler's own state to the RPC, as r->kept, together with its hooks. Call it at most
 * once for an RPC. */
void rpc_keep(struct rpc *r, const struct rpc_hooks *hooks, void *state);
/* Replaces the RPC's only request with `request`, which must be for the same method, and runs the
 * handler again. The new request may point into the old request and into r->fetched. */
void rpc_rewrite(struct rpc *r, const void *request);
/* Lets the queued requests of a stream share one linearizable wait (rpc_barrier), in which the
 * member confirms that its store is up to date. Call it just before such a wait. It marks the
 * requests that have arrived in full but have not been handled yet. The wait begins after they
 * arrived, so it also serves them. */
void rpc_mark_input(struct rpc *r);
bool rpc_request_is_marked(const struct rpc *r); /* true if the current request is marked */
/* Continues the RPC: passes its responses to the transport, and then handles its next request or
 * ends it. This happens automatically after each callback of the handler, and after each hook
 * (struct rpc_hooks). Call it after sending responses or failing the RPC anywhere else. */
void rpc_advance(struct rpc *r);
/* Returns a number that this process has not returned before. The sequence starts at a random
 * value. */
uint64_t rpc_unique_number(struct rpc *r);

#endif

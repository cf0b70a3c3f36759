/* rpc.h -- one call of etcd's API, as its handler sees it, whichever transport has brought it:
 * gRPC, the JSON gateway, another member that has forwarded it, or this member itself.
 *
 * The event loop decodes the requests of an rpc one at a time, and calls the handler of its method
 * for each. A handler is a chain of steps. Each step does one of three things, and returns:
 *
 *     it answers                  rpc_output.h
 *     it ends the rpc in error    rpc_fail.h, or a check of rpc_rights.h or rpc_errors.h
 *     it names the next step      rpc_waits.h, offload.h
 *
 * After a check that returns false the step has nothing left to do. A step that offloads may also
 * begin the answer, which the next step completes.
 *
 * Steps run in the event loop and must not block, except for those given to rpc_offload. A
 * transport takes the output when its client has room, so a slow client stops its own rpcs and
 * costs no more memory. transport.h has the functions for transports. */
#ifndef ETCD_RPC_RPC_H
#define ETCD_RPC_RPC_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "api_common/context.h"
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

/* The status codes of gRPC that raftd uses. */
enum grpc_status {
    GRPC_OK = 0,
    GRPC_CANCELLED = 1, /* only counted: its client has gone */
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
    GRPC_UNAUTHENTICATED = 16,
    /* Not of gRPC, and only between members: the member that got a forwarded request does not
     * lead, and has done nothing. */
    GRPC_NOT_LEADER = -1
};

/* The texts of GRPC_OUT_OF_RANGE. Clients compare the whole text. */
#define ETCD_COMPACTED "mvcc: required revision has been compacted"
#define ETCD_FUTURE    "mvcc: required revision is a future revision"

struct json_writer;
struct rpc;
typedef void rpc_step(struct rpc *r);

enum rpc_shape {
    RPC_UNARY,         /* one request, one response */
    RPC_SERVER_STREAM, /* one request, many responses */
    RPC_BOTH_WAYS      /* many of each, for as long as the client likes */
};

/* A row of the table in methods.c. */
struct rpc_method {
    const char *grpc_path;
    const char *gateway_path; /* after /v3/; NULL: gRPC only */
    const struct pb_field *request, *response;
    rpc_step *handle;
    enum rpc_shape shape;
    enum request_kind kind; /* /metrics has REQUEST_KIND_WAIT if it may_wait_for_ever */
    /* Gets a small write that exceeds a rate limit, instead of `handle`; NULL: it is refused. */
    rpc_step *handle_beyond_limit;
    bool needs_no_token;       /* even if clients are checked */
    bool is_renewal;           /* no limit of its user holds, or it would lose its locks */
    bool is_local;             /* each member answers it itself: a forwarded one is refused */
    bool refuses_in_responses; /* see rpc_admits_unauthenticated */
    /* Its responses are the chunks of one result. The memory budget and the read timeout treat them
     * as the parts of one response. */
    bool is_chunked;
    /* It may wait without end. So the gateway ends it with its input, and a server that stops does
     * not wait for it. */
    bool may_wait_for_ever;
    /* pipeline_add, if each request has one response and depends on no other; else NULL. It takes
     * the requests of a client, undecoded, and `handle` those of the parts. */
    rpc_step *pipeline;
};

/* The fields are views of rpc.request_bytes. */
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

/* For a handler that keeps state beyond one step or request, such as the watches of a stream. The
 * event loop calls these, but never while a step is offloaded. All but `end` may be NULL. */
struct rpc_hooks {
    rpc_step *tick;    /* a few times a second */
    rpc_step *drained; /* the transport has taken all output */
    /* Whether the rpc stays open although its client will send no more requests. */
    bool (*goes_on)(const struct rpc *r);
    bool (*is_full)(const struct rpc *r); /* the next request has to wait */
    rpc_step *end;                        /* called once, when the rpc ends: frees r->kept */
};

/* The sender of an rpc. The transport sets it. */
struct rpc_caller {
    const struct rpc_transport *transport;
    void *connection;        /* the transport's own state */
    const char *address;     /* of the client, for the log */
    uint64_t member;         /* the member that has forwarded the rpc; 0: none has */
    int64_t message_id;      /* that this member has given it */
    uint64_t deadline_us;    /* by clock_now_us; 0: the client has named none */
    struct user user;        /* from request_begin */
    char ip[ADDRESS_IP_MAX]; /* of the client, for the history; also of a forwarded rpc */
    bool needs_leader;       /* etcd's "hasleader": the rpc is to fail while there is no leader */
};

enum rpc_state {
    RPC_IDLE,      /* a step runs, or the rpc waits for input or for room for its output */
    RPC_WAITING,   /* for a call of the service, for the leader, or for its handler */
    RPC_OFFLOADED, /* a thread of the pool runs a step, and owns the fields for handlers */
    RPC_ENDED      /* only its output is left to send */
};

/* The file that makes an rpc wait tells rpc.c with these what that means. Both may be NULL. */
struct rpc_wait {
    rpc_step *tick;   /* a few times a second */
    rpc_step *cancel; /* the rpc ends; never while it is offloaded */
};

/* The pools for offloaded steps. A read that is too long for one begins again in the next. */
enum rpc_pool { RPC_POOL_SHORT, RPC_POOL_MEDIUM, RPC_POOL_LONG, RPC_POOL_MEMBERS, RPC_POOL_BACKUPS };
#define RPC_POOLS (RPC_POOL_BACKUPS + 1)

/* How far an rpc has come. rpc.c and the files that make it wait change it. */
struct rpc_course {
    enum rpc_state state;
    const struct rpc_wait *wait;   /* in RPC_WAITING and RPC_OFFLOADED */
    rpc_step *next;                /* the handler's, after the wait or in the pool */
    rpc_step *when_sent;           /* in RPC_IDLE: it runs first, when the output has room */
    rpc_step *next_in_loop;        /* after the step that is offloaded; mostly NULL */
    struct call *call;             /* NULL until the first read or write */
    struct inquiry *inquiry;       /* that it waits for ... */
    struct password_job *hash_job; /* ... or this */
    uint64_t users_version;        /* as of which the handler has checked rights */
    bool has_inquired;             /* before a refusal; it does so once */
    bool call_is_read, call_is_linearizable;
    bool has_current_users; /* a linearizable read has ended before users_version was taken */
    struct memory_claim claim;
    rpc_step *with_memory; /* after the wait for the claim */
    size_t wanted_bytes;   /* the offloaded step is to run again, with such a claim; 0: no */
    size_t read_bytes;     /* that rpc_read_steps has to claim for its output */
    size_t output_bytes;   /* that rpc_write_with_output has measured */
    rpc_step *after_write; /* its `next` */
    struct job job;
    enum rpc_pool pool;   /* of the offloaded step, or of the next one */
    struct budget budget; /* for all reads of that step together */
    bool outgrows_pool;   /* the offloaded step is to run again, in the next pool */
    LIST_ENTRY(rpc) link; /* in etcd.clientless */
    uint64_t began_us;    /* of the present request */
    size_t held_bytes;    /* its share of etcd.held_bytes */
    bool is_admitted;     /* by request_begin */
    bool has_request;     /* a request has reached the handler */
    bool is_resumable;    /* a stream that has had a watch: see rpc_end_for_login */
    bool writes;          /* the request changes the store, so it must not be sent twice */
    /* The transport has let go of the rpc. The alignment keeps the flag out of the wide loads by
     * which compilers read the flags above. */
    _Alignas(8) atomic_bool is_closed;
};

/* The requests that have not reached the handler yet, each in a frame of gRPC. */
struct rpc_input {
    struct bytes frames;
    size_t taken;         /* bytes at their front that have reached it */
    uint64_t since_ms;    /* from when on the present request has been arriving */
    uint64_t received;    /* bytes from the client so far */
    uint64_t progress_ms; /* when the last of them came, or a wait ended */
    size_t announced;     /* the size of the gateway's body, or its limit; 0: unknown */
    size_t marked;        /* bytes after `taken` that had come at the last rpc_mark_input */
    bool is_marked;       /* the present request had come whole by then */
    bool has_ended;       /* the client sends no more */
};

/* The responses, as the transport sends them. Two buffers, so that the transport can send from one
 * while an offloaded step appends to the other. */
struct rpc_output {
    struct bytes queued;  /* rpc_send appends to it */
    struct bytes sending; /* the transport has taken `sent` bytes of it */
    size_t sent;
    uint64_t progress_ms;      /* when the client last took some, or had little to take */
    uint64_t reading_until_ms; /* of its connection (front/request.h); 0: it has none */
};

/* A response that is sent in parts, each of which is whole fields of it. */
struct rpc_parts {
    uint64_t size;       /* of the whole response in protobuf; 0: it has no parts */
    uint64_t sent;       /* of the parts or chunks before r->answer */
    bool is_last;        /* r->answer ends it */
    unsigned last_field; /* for the transport: the number of the last field in those parts */
    /* For the gateway, which makes the parts of a long r->answer itself; NULL: it does not. */
    struct json_writer *writer;
};

/* The way of a request to the leader. forward.c owns it. */
struct rpc_forwarding {
    LIST_ENTRY(rpc) same_bucket; /* in etcd.unanswered, while it waits for the answer */
    uint64_t id;                 /* of the message, and of its answer */
    uint64_t allowed_ms;         /* for the request with all its tries; 0: it was not forwarded */
    uint64_t leader;             /* the member that the message was sent to */
    uint64_t sent_ms;            /* when its last copy was sent */
    uint64_t repeat_ms;          /* after that, until a request that writes nothing is sent again */
    uint64_t leader_seen_ms;     /* when that member was last known to lead */
    rpc_step *after_consulting;  /* see forward_consult_leader; NULL: the leader serves it */
    bool has_met_non_leader;     /* a member has answered GRPC_NOT_LEADER to this request */
};

/* The check of the user's right to a lease. lease_rights.c owns it. */
struct rpc_lease_check {
    uint64_t id;         /* of the lease that is being checked */
    bool needs_key;      /* that lease is another user's, as of the last read of its record */
    bool is_own;         /* likewise */
    struct bytes owner;  /* likewise */
    struct bytes others; /* the ids of those that are still to be, as uint64_t and descending */
    rpc_step *next;      /* when all leases of the request have passed */
};

/* For the log and the metrics, when the rpc is closed (rpc_stats.h). */
struct rpc_stats {
    struct stopwatch stopwatch; /* while a step is offloaded, its thread owns this */
    uint64_t bytes_in, bytes_out;
    enum grpc_status status; /* as it is counted, also if the client has gone */
    bool is_decoded;         /* rpc.request is valid */
    bool is_answered;        /* the transport has sent all output, and the status */
    bool is_reset;           /* the transport has refused it without a status */
    bool is_part;            /* of a pipeline, and so a request of its client */
    struct excess excess;    /* the limit of its user that has refused it */
    struct bytes unknown_path;
    /* For caller.address, if the client goes while a step is offloaded. */
    char address[sizeof "[]:65535" + ADDRESS_IP_MAX];
};

struct rpc {
    /* Set when the rpc begins. */
    struct api_context *api; /* with the node, the event loop and the feed of watches */
    struct etcd *etcd;
    const struct rpc_method *method; /* NULL: its path is not known, or has not come yet */
    struct rpc_caller caller;

    /* For handlers. */
    union rpc_request request;
    struct bytes request_bytes;    /* as it came, in protobuf */
    bool is_rewritten;             /* by rpc_rewrite, so these two are not the client's */
    struct service_result *result; /* of the last wait; valid only within the step after it */
    struct etcd_header header;     /* for the response, as of the last wait */
    uint64_t read_index;           /* the entry as of which the last wait has read */
    struct bytes txn_steps;        /* room for the steps of a transaction (wire/txn.h) */
    struct bytes fetched;          /* the value that rpc_get read, or a transaction's output */
    struct bytes answer;           /* the next response, in protobuf */
    const struct rpc_hooks *hooks; /* rpc_keep sets these two */
    void *kept;
    enum grpc_status status; /* rpc_fail sets these two */
    char error[RPC_ERROR_SIZE];

    /* Not for handlers. */
    struct rpc_course course;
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
    return r->course.state == RPC_OFFLOADED;
}

/* Whether no request waits for its next step, which would answer it. */
static inline bool rpc_is_idle(const struct rpc *r)
{
    return r->course.state == RPC_IDLE;
}

/* Then r->status is final. */
static inline bool rpc_has_ended(const struct rpc *r)
{
    return r->course.state == RPC_ENDED;
}

/* Sets r->kept and r->hooks, once. */
void rpc_keep(struct rpc *r, const struct rpc_hooks *hooks, void *state);
/* Replaces the only request of an rpc by this one, of the same method, and runs the handler again.
 * It may have views of the old one, and of r->fetched. */
void rpc_rewrite(struct rpc *r, const void *request);
/* Marks the requests that have come whole and wait for their turn. A wait that begins after this is
 * late enough for all of them, so their handler need not make one for each. */
void rpc_mark_input(struct rpc *r);
bool rpc_request_is_marked(const struct rpc *r); /* the present one */
/* Has the rpc go on as far as it can. After a step this happens by itself; call it after responses
 * or a failure that were made outside a step or hook. */
void rpc_advance(struct rpc *r);
/* A number that this process has not given out before. They begin at random. */
uint64_t rpc_unique_number(struct rpc *r);

#endif

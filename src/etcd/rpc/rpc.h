/* rpc.h -- one call of etcd's API, as its handler sees it, whichever transport has brought it:
 * gRPC, the JSON gateway, or another member that has forwarded it.
 *
 * The event loop decodes the requests of an rpc one at a time, and calls the handler of its method
 * for each. A handler is a chain of steps. Each step does one of three things, and returns:
 *
 *     it answers                  rpc_answer
 *     it ends the rpc in error    rpc_fail, or a function that returns false
 *     it names the next step      rpc_get, rpc_write, rpc_offload ...
 *
 * A step that offloads may also begin the answer, which the next step completes.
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
#include "api_common/users.h"
#include "base/address.h"
#include "base/budget.h"
#include "base/bytes.h"
#include "base/stopwatch.h"
#include "etcd/message/messages.h"
#include "front/loop.h"
#include "front/pool.h"
#include "server/service/service.h"

#define ETCD_VERSION "3.5.30" /* clients choose their calls by it */

/* An rpc makes no more responses while so many bytes of earlier ones wait for its client. */
#define RPC_UNSENT_MAX_BYTES 16384u
/* A larger answer would hold the event loop up, so an offloaded step makes it. */
#define RPC_LOOP_ANSWER_MAX_BYTES 65536u
#define RPC_ERROR_SIZE            256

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
    const char *gateway_path; /* after /v3/ */
    const struct pb_field *request, *response;
    rpc_step *handle;
    enum rpc_shape shape;
    enum call_type_kind kind; /* for /metrics; may_wait_for_ever implies CALL_KIND_WAIT */
    bool needs_no_token;      /* even with -users */
    bool is_local;            /* each member answers it itself: a forwarded one is refused */
    /* It may wait without end. So the gateway ends it with its input, and a server that stops does
     * not wait for it. */
    bool may_wait_for_ever;
    /* Each request has one response and depends on no other, so they need not wait for each
     * other (pipeline.h). */
    bool is_pipelined;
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
    struct etcd_members_request members;
    struct etcd_move_leader_request move;
    struct etcd_alarm_request alarm;
    struct etcd_authenticate_request login;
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
    void *connection;     /* the transport's own state */
    const char *address;  /* of the client, for the log */
    uint64_t member;      /* the member that has forwarded the rpc; 0: none has */
    int64_t message_id;   /* that this member has given it */
    uint64_t deadline_us; /* by clock_now_us; 0: the client has named none */
    struct user user;
    char ip[ADDRESS_IP_MAX]; /* of the client, for the history; also of a forwarded rpc */
    bool has_token;          /* it has sent one, valid or not */
    bool needs_leader;       /* etcd's "hasleader": the rpc is to fail while there is no leader */
};

enum rpc_state {
    RPC_IDLE,            /* a step runs, or the rpc waits for input or for room for its output */
    RPC_CALLING,         /* it waits for a call of the service */
    RPC_OFFLOADED,       /* a thread of the pool runs a step, and owns the fields for handlers */
    RPC_FORWARDED,       /* it waits for the leader's answer */
    RPC_AWAITING_LEADER, /* no leader has taken it; the next tick tries again */
    RPC_SUSPENDED,       /* it waits for something that its handler keeps */
    RPC_ENDED            /* only its output is left to send */
};

/* The pools for offloaded steps. A read that is too long for one begins again in the next. */
enum rpc_pool { RPC_POOL_SHORT, RPC_POOL_MEDIUM, RPC_POOL_LONG, RPC_POOL_MEMBERS, RPC_POOL_BACKUPS };
#define RPC_POOLS (RPC_POOL_BACKUPS + 1)

/* How far an rpc has come. rpc.c and the files that make it wait change it. */
struct rpc_course {
    enum rpc_state state;
    rpc_step *next;         /* after the wait; in RPC_IDLE: to offload when the output has room */
    rpc_step *next_in_loop; /* after the step that is offloaded; mostly NULL */
    struct call *call;
    struct job job;
    enum rpc_pool pool;   /* of the offloaded step, or of the next one */
    struct budget budget; /* for all reads of that step together */
    bool outgrows_pool;   /* the offloaded step is to run again, in the next pool */
    LIST_ENTRY(rpc) link; /* in etcd.clientless */
    uint64_t began_us;    /* of the present request */
    size_t held_bytes;    /* its share of etcd.held_bytes */
    bool is_admitted;     /* the checks for a new rpc have been made */
    bool has_request;     /* a request has reached the handler */
    bool writes;          /* the request changes the store, so it must not be sent twice */
    /* The transport has let go of the rpc. The alignment keeps the flag out of the wide loads by
     * which compilers read the flags above. */
    _Alignas(8) atomic_bool is_closed;
};

/* The requests that have not reached the handler yet, each in a frame of gRPC. */
struct rpc_input {
    struct bytes frames;
    size_t taken;      /* bytes at their front that have reached it */
    uint64_t since_ms; /* from when on the present request has been arriving */
    size_t marked;     /* bytes after `taken` that had come at the last rpc_mark_input */
    bool is_marked;    /* the present request had come whole by then */
    bool has_ended;    /* the client sends no more */
};

/* The responses, as the transport sends them. Two buffers, so that the transport can send from one
 * while an offloaded step appends to the other. */
struct rpc_output {
    struct bytes queued;  /* rpc_send appends to it */
    struct bytes sending; /* the transport has taken `sent` bytes of it */
    size_t sent;
    uint64_t progress_ms; /* when the client last took some, or had little to take */
};

/* A response that is sent in parts, each of which is whole fields of it. */
struct rpc_parts {
    uint64_t size;       /* of the whole response in protobuf; 0: it has no parts */
    uint64_t sent;       /* of the parts before r->answer */
    bool is_last;        /* r->answer ends it */
    unsigned last_field; /* for the transport: the number of the last field in those parts */
    /* For the gateway, which makes the parts of a long r->answer itself; NULL: it does not. */
    struct json_writer *writer;
};

/* The way of a request to the leader. forward.c owns it. */
struct rpc_forwarding {
    LIST_ENTRY(rpc) same_bucket; /* in etcd.unanswered, while RPC_FORWARDED */
    uint64_t id;                 /* of the message, and of its answer; 0: none was made yet */
    uint64_t leader;             /* the member that the message was sent to */
    uint64_t sent_ms;            /* when its last copy was sent */
    uint64_t repeat_ms;          /* after that, until a request that writes nothing is sent again */
    uint64_t leader_seen_ms;     /* when that member was last known to lead */
    bool has_met_non_leader;     /* a member has answered GRPC_NOT_LEADER to this request */
};

/* The check of the user's right to a lease. lease_rights.c owns it. */
struct rpc_lease_check {
    uint64_t id;    /* of the lease that is being checked */
    rpc_step *next; /* when all leases of the request have passed */
};

/* For the log and the metrics, when the rpc is closed (rpc_report.h). */
struct rpc_report {
    struct stopwatch stopwatch; /* while a step is offloaded, its thread owns this */
    uint64_t bytes_in, bytes_out;
    enum grpc_status status; /* as it is counted, also if the client has gone */
    bool is_decoded;         /* rpc.request is valid */
    bool is_answered;        /* the transport has sent all output, and the status */
    bool is_part;            /* of a pipeline, and so a request of its client */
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
    struct rpc_report report;
    struct garbage garbage;
};

/* ---- answering ---- */

/* Appends the header and a response of the method (NULL: no other field) to r->answer. That is sent
 * when the step returns, so a handler may append repeated fields after this call. */
void rpc_answer(struct rpc *r, const void *response);
/* Sends r->answer at once, for a step that makes several responses. */
void rpc_send(struct rpc *r);
/* The only response of an rpc may be sent in parts, with its fields in the order of their table.
 * After rpc_begin_parts, r->answer is one part each time that it is sent; after rpc_end_parts it is
 * the last. If they do not add up to `size`, the rpc fails. */
bool rpc_can_send_parts(const struct rpc *r);
void rpc_begin_parts(struct rpc *r, uint64_t size);
void rpc_end_parts(struct rpc *r);
/* Ends the rpc with this text after "etcdserver: ". Only the first failure counts. */
void rpc_fail(struct rpc *r, enum grpc_status status, const char *text);
void rpc_fail_without_prefix(struct rpc *r, enum grpc_status status, const char *text);

/* ---- checks: after `false` the step has nothing left to do, and returns ---- */

/* Deals with the errors of the last wait. True: the service has given its verdict, which is for the
 * handler to look at: r->result->code is SERVICE_OK, SERVICE_NOT_FOUND or SERVICE_CONDITION_FAILED.
 * If only the leader can give one, this forwards the request there, and the leader's handler
 * answers it. For any other code it fails the rpc. */
bool rpc_check_result(struct rpc *r);
/* After a wait, for a change that only the leader makes: whether this member leads. If not, this
 * forwards the request as it does a write. */
bool rpc_check_lead(struct rpc *r);
/* Decodes a message that is nested in the request. */
bool rpc_decode(struct rpc *r, const struct pb_field *fields, struct view in, void *message);
/* Whether the memory of all rpcs together allows this one to hold so many bytes. */
bool rpc_has_room(struct rpc *r, size_t bytes);
/* In the event loop: whether the user has the right to the key, or to the range if
 * `range_end` is not empty. */
bool rpc_may(struct rpc *r, enum right right, struct view key, struct view range_end);
/* The log line of rpc_may, for a handler that refuses a user in another way. */
void rpc_log_refusal(const struct rpc *r);
/* In the event loop: logs the refusal, and ends the rpc with "permission denied". */
void rpc_deny(struct rpc *r);

/* ---- waiting: `next` finds the outcome in r->result, ->header, ->read_index, ->fetched ---- */

void rpc_get(struct rpc *r, struct view key, enum service_consistency consistency, rpc_step *next);
void rpc_get_lease(struct rpc *r, uint64_t id, enum service_consistency consistency, rpc_step *next);
/* Waits as a read does, but reads no key: after it the store is as new as `consistency` demands. */
void rpc_barrier(struct rpc *r, enum service_consistency consistency, rpc_step *next);
void rpc_write(struct rpc *r, const struct service_write *w, rpc_step *next);
void rpc_write_steps(struct rpc *r, rpc_step *next); /* the transaction in r->txn_steps */
/* For a handler that waits by its own means (rpc_keep). It may send responses meanwhile. When it
 * has answered or failed the rpc it resumes it, which ends the rpc and frees what it keeps. */
void rpc_suspend(struct rpc *r);
void rpc_resume(struct rpc *r);
/* Whether rpc_get would probably wait for the disk, and hold all clients up (calls.h). */
bool rpc_reads_are_cold(const struct rpc *r);

/* ---- steps that may block (offload.c) ---- */

/* Runs `step` in a thread of the pool. It may answer and fail, but must not wait by
 * rpc_get, rpc_barrier or rpc_write. */
void rpc_offload(struct rpc *r, rpc_step *step);
/* The same in the pool for changes of members and of the leader, which wait for seconds. */
void rpc_offload_member_change(struct rpc *r, rpc_step *step);
/* The same in the pool for backups, where the later steps of the request run, too. */
void rpc_offload_backup(struct rpc *r, rpc_step *step);
bool rpc_is_offloaded(const struct rpc *r); /* for CHECKs of a step's thread */
/* Within such a step: offloads `step` once the client has taken the responses so far. */
void rpc_offload_when_sent(struct rpc *r, rpc_step *step);
/* Within such a step: the event loop runs `step` next. It finds r->fetched empty. */
void rpc_continue_in_loop(struct rpc *r, rpc_step *step);
/* Within such a step, after a barrier: these read the store as of r->read_index or later, and set
 * the revision in r->header. False: the rpc has failed, or the read is too long for this pool.
 * The step then runs again from its start in another, so it must change nothing before its read. */
bool rpc_read_steps(struct rpc *r);                  /* r->fetched: the output of r->txn_steps */
bool rpc_read_leased(struct rpc *r, uint64_t lease); /* r->fetched: the keys that have the lease */
bool rpc_read_hash(struct rpc *r, uint64_t *hash);
bool rpc_read_keys_hash(struct rpc *r, struct service_keys_hash *keys);
/* For a step that reads by other means: its budget, and the check of r->result after that read,
 * with `false` as above. r->answer is kept for the next pool. */
struct budget *rpc_budget(struct rpc *r);
bool rpc_check_read(struct rpc *r);

/* ---- streams ---- */

/* Sets r->kept and r->hooks, once. */
void rpc_keep(struct rpc *r, const struct rpc_hooks *hooks, void *state);
/* Whether the client has taken enough for another response, and memory allows one. If not, the
 * hook `drained` or the next tick is the time to ask again. */
bool rpc_may_send(const struct rpc *r);
/* Whether no request waits for its next step, which would answer it. */
bool rpc_is_idle(const struct rpc *r);
/* Begins a response of `size` bytes in the client's own encoding. The handler appends those to
 * rpc_encoded_output in any number of parts, and sends nothing else meanwhile. */
void rpc_begin_encoded(struct rpc *r, uint64_t size);
struct bytes *rpc_encoded_output(struct rpc *r);
/* Marks the requests that have come whole and wait for their turn. A wait that begins after this is
 * late enough for all of them, so their handler need not make one for each. */
void rpc_mark_input(struct rpc *r);
bool rpc_request_is_marked(const struct rpc *r); /* the present one */
/* Has the rpc go on as far as it can. After a step this happens by itself; call it after responses
 * or a failure that were made outside a step or hook. */
void rpc_advance(struct rpc *r);

/* ---- others ---- */

/* Whether all rpcs together hold as much memory as they may. It does not fail the rpc. */
bool rpc_memory_is_spent(const struct rpc *r);
/* A number that this process has not given out before. They begin at random. */
uint64_t rpc_unique_number(struct rpc *r);

#endif

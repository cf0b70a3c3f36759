/* context.h -- the state that the handlers of both APIs share: the node, the HTTP server, the event
 * loop's pending service calls, the watch feed, the counters, and each thread's buffers. */
#ifndef API_COMMON_CONTEXT_H
#define API_COMMON_CONTEXT_H

#include <stdatomic.h>
#include <stdint.h>

#include "api_common/calls.h"
#include "api_common/counts.h"
#include "api_common/forwarding.h"
#include "api_common/samples.h"
#include "api_common/watches.h"
#include "auth/throttle.h"
#include "base/bytes.h"
#include "base/options.h"
#include "front/http.h"
#include "front/request.h"
#include "server/service/service.h"

struct api_options {
    uint64_t max_value_size;
    unsigned max_txn_ops;        /* the maximum number of items in each list of etcd's Txn */
    bool trusts_network;         /* true with -trusted-network */
    bool refuses_other_machines; /* true if other machines can connect, but need credentials */
    /* Without authentication or TLS, browsers may use these public names (screening.c). */
    struct {
        const char *host, *bind;
        const char *listed; /* comma-separated, or NULL */
    } names;
    bool local_only;  /* true if the client port listens only on loopback */
    bool forwards;    /* true if a follower forwards HTTP writes without being asked to */
    const char *cors; /* comma-separated origins, as browsers send them, or NULL for none */
    struct etcd_conventions etcd;
    /* The interval at which an idle HTTP watch is sent the current revision. */
    unsigned watch_progress_ms;
    /* The interval of progress notifications for a watch of the etcd API. */
    unsigned progress_notify_ms;
    /* This member's peer URL, as etcd's MemberList call reports it. If it is NULL, the URL is
     * "http://" followed by the member's peer address. */
    const char *peer_url;
    /* A request that takes at least this long counts as slow. With 0, no request counts as slow. */
    uint64_t slow_request_ms;
    const char *audit_reads; /* the prefix of the keys whose reads are audited, or NULL */
};

struct api_context {
    /* The fields of this group never change, so any thread may read them. */
    struct api_options options;
    struct node *node;
    struct users *users;
    struct http *http;
    int64_t started_s; /* the start time, by the wall clock */
    /* The etcd API carries HTTP writes to the leader (forwarding.h). */
    struct {
        /* Defers an admitted request, and later calls forwarding->respond. */
        void (*begin)(void *context, struct http_request *request, struct forwarding *forwarding);
        void *context;
        struct listener listener; /* serves the requests at the leader */
    } forwarding;

    /* Only the event loop's thread uses the fields of this group. */
    struct loop *loop;
    struct scratch *scratch;
    struct calls calls;
    struct passwords *passwords;
    struct inquiries *inquiries;
    struct inquiry_barrier *inquiry_barrier;
    /* True if the last inquiry could not reach the leader. In an inquiry, this member fetches
     * recent user changes from the leader before it rejects a client. */
    bool has_missed_leader;
    struct watches watches;
    struct counts *counts;
    struct samples samples;
    struct throttle *throttle;

    /* The buffers of each thread that runs handlers: first the event loop, then the workers. */
    unsigned scratch_count;
    struct scratch *scratches;
};

/* The buffers of one thread that runs handlers. The event loop uses its buffers for all requests,
 * so their content is valid only until the handler's current callback returns. */
struct scratch {
    struct api_context *api;
    struct service_result result; /* the result of the last service call */
    struct bytes value;           /* the value of the key that was read */
    struct bytes text;            /* the body of a response */
};

/* Creates the context, and registers the handling of service calls, watches and counter samples
 * with the event loop of `http`. That loop must not be running yet. Until api_context_free, `users`
 * is kept up to date with the store of `node`. */
struct api_context *api_context_new(const struct api_options *o, struct node *node, struct users *users,
                                    struct http *http);
void api_context_free(struct api_context *api); /* call it after http_stop; `api` may be NULL */

/* Returns the buffers of the thread that is currently running the request's handler. */
struct scratch *scratch_of(const struct http_request *request);
/* Shrinks the thread's buffers if a large request has enlarged them. Use this function as the
 * `responded` callback of a struct http_protocol. */
void scratch_trim(struct http_request *request);

#endif

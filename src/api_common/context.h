/* context.h -- what the handlers of both APIs work with: the node, the HTTP server, the calls of
 * the service that the event loop has open, the feed of watches, the counts, and the buffers of
 * each thread. */
#ifndef API_COMMON_CONTEXT_H
#define API_COMMON_CONTEXT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "api_common/calls.h"
#include "api_common/counts.h"
#include "api_common/samples.h"
#include "api_common/watches.h"
#include "auth/throttle.h"
#include "base/bytes.h"
#include "front/http.h"
#include "front/request.h"
#include "server/service/service.h"

struct api_options {
    uint64_t max_value_size;
    unsigned max_txn_ops; /* items in each list of etcd's Txn */
    /* The server is for this machine alone, so browsers must use a local name (screening.c). */
    bool local_only;
    const char *cors;            /* comma-separated origins, as browsers send them; NULL: none */
    bool as_etcd;                /* the server was started with etcd's flags */
    unsigned watch_progress_ms;  /* how often a watch without changes is told the revision */
    unsigned progress_notify_ms; /* the same for the etcd API */
    const char *peer_url;        /* reported by MemberList for this member; NULL: http://PEER */
    uint64_t slow_request_ms;    /* 0: no request counts as slow */
};

struct api_context {
    /* These never change, so any thread may read them. */
    struct api_options options;
    struct node *node;
    struct users *users;
    struct http *http;
    int64_t started_s; /* by the wall clock */

    /* The event loop's thread alone uses these. */
    struct loop *loop;
    struct scratch *scratch;
    struct calls calls;
    struct passwords *passwords;
    struct inquiries *inquiries;
    struct inquiry_barrier *inquiry_barrier;
    bool has_missed_leader; /* in the last round of inquiries */
    struct watches watches;
    struct counts *counts;
    struct samples samples;
    struct throttle *throttle;

    /* One for each thread that runs handlers: first the event loop, then the workers. */
    unsigned scratch_count;
    struct scratch *scratches;
};

/* The buffers of one thread that runs handlers. The event loop uses its buffers for all requests,
 * so their content lasts only until a step returns. */
struct scratch {
    struct api_context *api;
    struct service_result result; /* of the last call of the service */
    struct bytes value;           /* of the key that was read */
    struct bytes text;            /* the body of an answer */
};

/* Adds the calls, watches and sampling to the event loop of `http`, which must not run yet. Until
 * api_context_free the table of users follows the store of `node`. */
struct api_context *api_context_new(const struct api_options *o, struct node *node, struct users *users,
                                    struct http *http);
void api_context_free(struct api_context *api); /* after http_stop; NULL is fine */

/* That of the thread which runs the present step of the request. */
struct scratch *scratch_of(const struct http_request *request);
/* The function `answered` of a protocol of HTTP/1.1: frees what a large request has left there. */
void scratch_trim(struct http_request *request);

#endif

/* ended_request.h -- describes a finished request, in the same terms for both APIs and all
 * transports. The counters, the list of slow requests and the log all read this description. */
#ifndef API_COMMON_ENDED_REQUEST_H
#define API_COMMON_ENDED_REQUEST_H

#include <stdint.h>

#include "api_common/request_notes.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "base/stopwatch.h"
#include "front/request.h"

/* ---- request types ---- */

enum request_kind {
    REQUEST_KIND_OTHER,
    REQUEST_KIND_READ,  /* reads keys */
    REQUEST_KIND_WRITE, /* may change keys or leases */
    REQUEST_KIND_WAIT   /* lasts until an event occurs, or for as long as its client chooses */
};

/* A method of the etcd API, or a group of similar requests in the HTTP API, such as listings. The
 * log and /metrics show its name in a field named `call`. That field is unrelated to struct call
 * (calls.h). */
struct request_type {
    const char *api;
    const char *name; /* unique among all types */
    enum request_kind kind;
    /* The method's path, /SERVICE/METHOD, or NULL if the type is not a method of the etcd API. */
    const char *grpc_path;
    const char *grpc_type; /* the kind of gRPC method, as etcd's metrics name it */
    bool is_stream;        /* true if the method is a gRPC stream, in either direction */
    unsigned row;          /* the type's row in the table of counters; counts_define sets it */
};

/* Returns whether durations are recorded for the type. The duration of a wait or a watch says
 * nothing about the server. */
static inline bool request_type_is_timed(const struct request_type *type)
{
    return type->kind != REQUEST_KIND_WAIT;
}

/* ---- outcomes ---- */

enum outcome {
    OUTCOME_OK,
    OUTCOME_REDIRECTED, /* redirected to the leader, or forwarded to it by the HTTP API */
    /* The request is at fault: a missing key or permission, a failed condition. */
    OUTCOME_REFUSED,
    OUTCOME_FAILED,    /* the cluster is at fault: no leader, no space, a timeout */
    OUTCOME_ABANDONED, /* the client has disconnected, or its deadline has passed */
    OUTCOME_LIMITED    /* the request exceeded a rate limit of its user (throttle.h) */
};
#define OUTCOMES (OUTCOME_LIMITED + 1)
extern const char *const outcome_names[OUTCOMES];
enum outcome outcome_of_status(int http_status);

#define GRPC_CODES   17 /* gRPC has the status codes 0 to 16 */
#define NO_GRPC_CODE (-1)
extern const char *const grpc_code_names[GRPC_CODES];

/* The unit that has ended: a request, a stream, or both at once. Usually one HTTP or gRPC exchange,
 * from its headers to its status, is one request (ENDED_REQUEST). A LeaseKeepAlive stream, however,
 * carries many requests, which end separately (ENDED_REQUEST_IN_STREAM). Such a stream gets a
 * single status when the stream itself ends (ENDED_STREAM_OF_REQUESTS). */
enum ended_unit { ENDED_REQUEST, ENDED_REQUEST_IN_STREAM, ENDED_STREAM_OF_REQUESTS };

/* A finished request. Its pointers and views are valid only during request_ended. It never contains
 * a key's value or a token. */
struct ended_request {
    const struct request_type *type;
    enum ended_unit unit;
    enum http_method method; /* POST for gRPC */
    const char *address;     /* the client's IP:PORT */
    const char *ip;          /* the client's IP address, without the port */
    /* The client's user. If the client is unknown, this is NULL or a user without a name. */
    const struct user *user;
    /* The HTTP path without the query. It is empty if it would say no more than `type` and
     * `key`. */
    struct view path;
    /* The key, the prefix, or the first key of a transaction; may be empty. */
    struct view key;
    struct view range_end; /* range_end as in the etcd API, or empty if there is none */
    uint64_t lease;        /* the lease that the request refers to, or 0 */
    uint64_t member;       /* the member ID that the request refers to, or 0 */
    const struct request_notes *notes;
    uint64_t bytes_in, bytes_out;
    enum outcome outcome;
    /* The HTTP status, or 0 if the client received none. For gRPC, it is the status that the JSON
     * gateway would send. */
    int http_status;
    int grpc_code;     /* NO_GRPC_CODE if the request did not use the etcd API */
    uint64_t ended_us; /* by clock_now_us */
    uint64_t duration_us;
    /* The parts of the duration that were spent waiting for the disk, for a majority of the
     * members, for the store, and so on. */
    const struct time_spent *spent;
};

/* Returns whether the request's duration is recorded. A rate-limited request is excluded, because
 * it has only waited for its rejection. */
static inline bool ended_request_is_timed(const struct ended_request *request)
{
    return request_type_is_timed(request->type) && request->outcome != OUTCOME_LIMITED;
}

/* Returns the description of an HTTP/1.1 request, in which only the fields that the HTTP server
 * (src/front) knows are set. Call it from the `ended` callback of a struct http_protocol. It adds
 * a denial by screening.c to `notes`, which the description refers to. */
struct ended_request ended_request_of_http1(const struct http_request *request, const struct request_type *type,
                                            struct request_notes *notes);

/* Returns the request's HTTP path, or else the gRPC path of its method. */
struct view ended_request_path(const struct ended_request *request);

/* A request's status for display: the name of its gRPC code, or else its HTTP status, or else
 * "". */
struct formatted_status {
    char text[sizeof "FailedPrecondition"];
};
struct formatted_status ended_request_status(const struct ended_request *request);

#endif

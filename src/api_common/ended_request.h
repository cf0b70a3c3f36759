/* ended_request.h -- describes a request that has ended, in the same terms for both APIs and all
 * transports. The counts, the list of slow requests and the log all read this one description. */
#ifndef API_COMMON_ENDED_REQUEST_H
#define API_COMMON_ENDED_REQUEST_H

#include <stdbool.h>
#include <stdint.h>

#include "auth/users.h"
#include "base/bytes.h"
#include "base/stopwatch.h"
#include "front/request.h"

/* ---- what was asked ---- */

enum request_kind {
    REQUEST_KIND_OTHER,
    REQUEST_KIND_READ,  /* of keys */
    REQUEST_KIND_WRITE, /* it may change keys or leases */
    REQUEST_KIND_WAIT   /* it lasts for as long as its client likes, or until an event */
};

/* A method of etcd's API, or a family of requests of the HTTP API. Users see its name as `call`,
 * in the log and in /metrics. In the code a call is one of the service (calls.h). */
struct request_type {
    const char *api;
    const char *name; /* no two types have the same */
    enum request_kind kind;
    const char *grpc_path; /* /SERVICE/METHOD; NULL: it is no method of etcd's API */
    const char *grpc_type; /* as etcd's metrics name it */
    bool is_stream;        /* of gRPC, in either direction */
    unsigned row;          /* in the table of counts, which sets it */
};

/* The time of a wait or a watch says nothing about the server. */
static inline bool request_type_is_timed(const struct request_type *type)
{
    return type->kind != REQUEST_KIND_WAIT;
}

/* ---- how it has ended ---- */

enum outcome {
    OUTCOME_OK,
    OUTCOME_REDIRECTED, /* to the leader */
    OUTCOME_REFUSED,    /* for a reason in the request: a missing key or right, a condition */
    OUTCOME_FAILED,     /* for a reason in the cluster: no leader, no space, a timeout */
    OUTCOME_ABANDONED,  /* the client has gone, or the time that it has allowed is over */
    OUTCOME_LIMITED     /* by a limit of its user (throttle.h) */
};
#define OUTCOMES (OUTCOME_LIMITED + 1)
extern const char *const outcome_names[OUTCOMES];
enum outcome outcome_of_status(int http_status);

#define GRPC_CODES   17 /* gRPC has the status codes 0 to 16 */
#define NO_GRPC_CODE (-1)
extern const char *const grpc_code_names[GRPC_CODES];

/* Mostly a request is all that HTTP and gRPC see between a head and a status. But a stream of
 * LeaseKeepAlive has many requests, each of which ends by itself, and one status at its own end. */
enum ended_unit { ENDED_REQUEST, ENDED_REQUEST_IN_STREAM, ENDED_STREAM_OF_REQUESTS };

/* Its pointers and views are valid only within request_ended. It never has a value or a token. */
struct ended_request {
    const struct request_type *type;
    enum ended_unit unit;
    enum http_method method; /* POST for gRPC */
    const char *address;     /* IP:PORT of the client */
    const char *ip;          /* the same without the port */
    const struct user *user; /* NULL, or one without a name: the client is not known */
    struct view path;        /* without the query; empty if `type` and `key` say as much */
    struct view key;         /* or a prefix, or the first key of a transaction; may be empty */
    struct view range_end;   /* as etcd's API has it; empty: there is none */
    uint64_t lease;          /* that the request is about; 0: none */
    uint64_t bytes_in, bytes_out;
    enum outcome outcome;
    int http_status;   /* for gRPC that of the JSON gateway; 0: the client got none */
    int grpc_code;     /* NO_GRPC_CODE: it was no call of etcd's API */
    uint64_t ended_us; /* by clock_now_us */
    uint64_t duration_us;
    const struct time_spent *spent; /* the parts of the duration */
};

/* A limited request has only waited for its refusal. */
static inline bool ended_request_is_timed(const struct ended_request *request)
{
    return request_type_is_timed(request->type) && request->outcome != OUTCOME_LIMITED;
}

/* For the function `ended` of a protocol of HTTP/1.1: all that src/front knows of a request. */
struct ended_request ended_request_of_http1(const struct http_request *request, const struct request_type *type);

/* For people: the name of its code of gRPC, or else its status of HTTP, or else "". */
struct shown_status {
    char text[sizeof "FailedPrecondition"];
};
struct shown_status ended_request_status(const struct ended_request *request);

#endif

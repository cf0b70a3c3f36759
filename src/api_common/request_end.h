/* request_end.h -- the one place where a client's request ends, in either API and on any transport:
 * it is counted for /metrics and /activity, and logged if it was slow or with -trace.
 *
 * A request ends when the kernel has taken the last of its answer, or when its client has gone. It
 * ends once, in the event loop of the member that the client has asked, also if that member has
 * forwarded it. A watch of the plain API ends here when its stream of changes begins. */
#ifndef API_COMMON_REQUEST_END_H
#define API_COMMON_REQUEST_END_H

#include <stdbool.h>
#include <stdint.h>

#include "api_common/call_counts.h"
#include "api_common/users.h"
#include "base/bytes.h"
#include "base/stopwatch.h"
#include "front/request.h"

/* Its pointers and views are valid only within request_ended. It never has a value or a token. */
struct ended_request {
    struct call_type *type;
    const char *address;     /* IP:PORT of the client */
    const char *ip;          /* the same without the port */
    const struct user *user; /* NULL, or one without a name: the client is not known */
    struct view path;        /* without the query; empty if `type` and `key` say as much */
    struct view key;         /* or a prefix, or the first key of a transaction; may be empty */
    struct view range_end;   /* as etcd's API has it; empty: there is none */
    uint64_t lease;          /* that the request is about; 0: none */
    uint64_t bytes_in, bytes_out;
    enum outcome outcome;
    const char *status; /* of etcd's API, by its name; NULL: `http_status` is shown */
    int http_status;    /* or its equivalent; 0: no answer has begun */
    uint64_t ended_us;  /* by clock_now_us */
    uint64_t duration_us;
    const struct time_spent *spent; /* the parts of the duration */
};

struct api_context;
void request_ended(struct api_context *api, const struct ended_request *request);

/* For the function `ended` of a protocol of HTTP/1.1: all that src/front knows of a request. */
struct ended_request ended_request_of_http1(const struct http_request *request, struct call_type *type);

/* The time of a wait or a watch says nothing about the server. */
static inline bool ended_request_is_timed(const struct ended_request *request)
{
    return request->type->kind != CALL_KIND_WAIT;
}

#endif

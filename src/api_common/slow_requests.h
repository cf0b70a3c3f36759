/* slow_requests.h -- keeps the most recent requests that took at least -slow-request. */
#ifndef API_COMMON_SLOW_REQUESTS_H
#define API_COMMON_SLOW_REQUESTS_H

#include <stddef.h>
#include <stdint.h>

#include "api_common/ended_request.h"
#include "api_common/limits.h"
#include "base/address.h"

struct slow_key {
    size_t size;
    uint8_t data[SLOW_KEY_MAX];
};

/* The part of a struct ended_request that is kept for a slow request. */
struct slow_request {
    /* The names of the API and of the request's type (`api` and `name` in struct request_type). */
    const char *api, *call;
    char ip[ADDRESS_IP_MAX];
    char user[CERTIFICATE_NAME_SIZE]; /* "" if the user is unknown */
    struct slow_key key, range_end;
    uint64_t bytes_in, bytes_out;
    enum outcome outcome;
    struct formatted_status status;
    uint64_t ended_us, duration_us;
    struct time_spent spent;
};

/* A zeroed struct is an empty list. The struct may be copied. */
struct slow_requests {
    uint64_t added; /* the number of requests ever added */
    struct slow_request last[SLOW_REQUESTS_KEPT];
};

void slow_requests_add(struct slow_requests *all, const struct ended_request *request);
/* Returns the number of requests that are currently kept. */
unsigned slow_requests_count(const struct slow_requests *all);
/* Returns one of the kept requests. Index 0 is the newest. */
const struct slow_request *slow_requests_get(const struct slow_requests *all, unsigned index);

#endif

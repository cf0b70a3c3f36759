/* slow_requests.h -- logs the requests that took at least -slow-request, and keeps the last ones.
 *
 * A disk that hangs makes all requests slow. So their lines are limited (base/log_limit.h). */
#ifndef API_COMMON_SLOW_REQUESTS_H
#define API_COMMON_SLOW_REQUESTS_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

#include "api_common/request_end.h"
#include "base/address.h"

#define SLOW_REQUESTS_KEPT 32
#define SLOW_KEY_MAX       128 /* bytes that are kept of a key */

struct slow_key {
    size_t size;
    uint8_t data[SLOW_KEY_MAX];
};

/* A copy of a struct ended_request. */
struct slow_request {
    const char *api, *call; /* of its struct call_type */
    char ip[ADDRESS_IP_MAX];
    char user[CERTIFICATE_NAME_SIZE]; /* "": not known */
    struct slow_key key, range_end;
    uint64_t bytes_in, bytes_out;
    enum outcome outcome;
    const char *status;
    int http_status;
    uint64_t ended_us, duration_us;
    struct time_spent spent;
};

struct slow_requests {
    pthread_mutex_t lock; /* guards the next two; only a slow request takes it */
    uint64_t count;       /* of all so far */
    struct slow_request last[SLOW_REQUESTS_KEPT];
};

void slow_requests_init(struct slow_requests *all);
void slow_requests_clear(struct slow_requests *all);

/* In the event loop. */
void slow_requests_add(struct slow_requests *all, const struct ended_request *request);
/* For any thread. Returns how many there are; the newest comes first. */
unsigned slow_requests_copy(struct slow_requests *all, struct slow_request out[SLOW_REQUESTS_KEPT]);

#endif

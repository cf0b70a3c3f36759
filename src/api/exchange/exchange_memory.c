/* The claims of the HTTP API on the memory budget (front/memory.h). The front releases a claim when
 * its request has ended. */
#include <sys/param.h>

#include "api/exchange/exchange.h"
#include "api/limits.h"
#include "api_common/limits.h"
#include "base/advice.h"
#include "base/clock.h"
#include "front/http_response.h"
#include "front/limits.h"
#include "front/memory.h"

static void refuse(struct http_request *request)
{
    const struct exchange *x = request->state;

    if (x->type == FAMILY_BULK)
        http_response_number(request, "Raftd-Written", 0);
    response_add_cause(request, "memory");
    http_response_number(request, "Retry-After", RESPONSE_RETRY_AFTER_S);
    response_send_error_as(
        request,
        &(struct error_response){
            .status = 429,
            .code = "busy",
            .text = advice(
                "raftd: too many concurrent large requests (-max-request-memory), nothing was changed: try again")});
}

static void go_to_worker(struct http_request *request)
{
    struct exchange *x = request->state;

    http_request_restart_timeouts(request);
    exchange_in_worker(x, x->worker_callback);
}

static void end_wait(void *request, enum memory_verdict verdict)
{
    http_request_resume(request, verdict == MEMORY_GRANTED ? go_to_worker : refuse);
}

void exchange_in_worker_with_memory(struct exchange *x, uint64_t bytes, exchange_callback *callback)
{
    static const struct http_deferral for_memory = {};
    struct http_request *request = x->request;
    struct http *h = request->http;

    if (memory_try(&h->memory, &request->claim, bytes)) {
        exchange_in_worker(x, callback);
        return;
    }
    x->worker_callback = callback;
    stopwatch_switch(&request->stopwatch, TIME_QUEUE, clock_now_us());
    http_request_defer(request, &for_memory);
    memory_await(&h->memory, &request->claim,
                 (struct memory_wait){
                     .bytes = bytes, .until_ms = clock_now_ms() + MEMORY_WAIT_MS, .ended = end_wait, .owner = request});
}

bool exchange_claim_value(struct exchange *x)
{
    if (x->scratch->result.code != SERVICE_OK || x->scratch->value.size <= MEMORY_SMALL_BYTES)
        return true;
    return memory_try(&x->api->http->memory, &x->request->claim, x->scratch->value.size);
}

uint64_t exchange_worker_allowance(const struct exchange *x)
{
    const struct http *h = x->api->http;

    return MAX(MEMORY_SMALL_BYTES, h->memory.limit_bytes / MEMORY_ALLOWANCE_DIVISOR / h->worker_count);
}

bool exchange_claim_txn(struct exchange *x, uint64_t received_bytes)
{
    const uint64_t kept = MIN(roundup(received_bytes, TXN_CLAIM_STEP_BYTES), TXN_BYTES_MAX);
    const struct memory_wait wait = {.bytes = MEMORY_REQUEST_COPIES * kept,
                                     .until_ms = clock_now_ms() + MEMORY_WAIT_MS};
    enum time_use before;
    bool is_granted;

    if (received_bytes <= exchange_worker_allowance(x))
        return true;
    before = stopwatch_switch_thread(TIME_QUEUE);
    is_granted = memory_raise(&x->api->http->memory, &x->request->claim, wait);
    (void)stopwatch_switch_thread(before);
    return is_granted;
}

void exchange_refuse_for_memory(struct exchange *x)
{
    refuse(x->request);
}

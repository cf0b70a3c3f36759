#include "front/request.h"

#include <stdcountof.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "front/client.h"
#include "front/http1.h"
#include "front/limits.h"
#include "front/relay.h"

/* ---- for protocols ---- */

const char *http_request_header(const struct http_request *r, enum http_header header)
{
    return (const char *)r->head.fields.headers[header].data;
}

bool http_request_reads(const struct http_request *r)
{
    return r->head.method == METHOD_GET || r->head.method == METHOD_HEAD;
}

const char *http_request_address(const struct http_request *r)
{
    return r->client->peer.address;
}

const char *http_request_ip(const struct http_request *r)
{
    return r->client->peer.ip;
}

bool http_request_is_local(const struct http_request *r)
{
    return r->client->peer.is_local;
}

const struct certificate *http_request_certificate(const struct http_request *r)
{
    return r->client->certificate;
}

bool http_request_is_in_worker(const struct http_request *r)
{
    return r->worker != NULL;
}

void http_request_set_user(struct http_request *r, const char *user)
{
    CHECK(loop_is_this_thread(r->client->loop));
    tenants_assign(&r->client->loop->clients->tenants, r->client, user);
}

bool http_request_has_client(const struct http_request *r)
{
    return r->client->state != CLIENT_CLOSED;
}

/* A request may have arrived together with the one before it. */
uint64_t http_request_received_bytes(const struct http_request *r)
{
    return MAX(r->client->arrival.bytes, r->head.text.size + r->body.received.size);
}

uint64_t http_request_reading_until_ms(const struct http_request *r)
{
    return r->client->socket.reading_until_ms;
}

void http_request_encode(const struct http_request *r, struct bytes *out)
{
    static const enum http_header passed[] = {HEADER_ACCEPT,   HEADER_ACCEPT_LANGUAGE, HEADER_CONTENT_TYPE,
                                              HEADER_IF_MATCH, HEADER_IF_NONE_MATCH,   HEADER_REQUESTED_WITH};

    bytes_printf(out, "%s %s HTTP/1.%d\r\n", method_names[r->head.method], (const char *)r->head.path.data,
                 r->head.is_http_1_0 ? 0 : 1);
    for (size_t i = 0; i < countof(passed); i++) {
        const char *value = http_request_header(r, passed[i]);

        if (value != NULL)
            bytes_printf(out, "%s: %s\r\n", http_header_names[passed[i]], value);
    }
    bytes_printf(out, "Host: localhost\r\nContent-Length: %zu\r\n\r\n", r->body.received.size);
    bytes_append(out, r->body.received.data, r->body.received.size);
}

/* A callback in the event loop is running, and has not chosen how to go on. */
static void check_callback_is_open(const struct http_request *r)
{
    CHECK(!http_request_is_in_worker(r));
    CHECK(r->client->state == CLIENT_HANDLING);
    CHECK(r->deferral == NULL);
    CHECK(r->worker_callback == NULL);
}

void http_request_to_worker(struct http_request *r, enum request_standing standing, http_callback *callback)
{
    check_callback_is_open(r);
    CHECK(atomic_load(&r->shared.status) == 0);
    r->worker_callback = callback;
    r->standing = standing;
    stopwatch_switch(&r->stopwatch, TIME_QUEUE, clock_now_us());
}

void http_request_defer(struct http_request *r, const struct http_deferral *deferral)
{
    check_callback_is_open(r);
    r->deferral = deferral;
}

void http_request_resume(struct http_request *r, http_callback *callback)
{
    struct client *c = r->client;

    CHECK(c->state == CLIENT_DEFERRED);
    request_run(c, callback);
    client_advance(c);
}

void http_request_restart_timeouts(struct http_request *r)
{
    r->client->socket.progress_ms = clock_now_ms();
    r->client->arrival.began_ms = r->client->socket.progress_ms;
}

void http_request_wake(struct http_request *r)
{
    client_wake(r->client);
}

bool http_request_is_half_closed(const struct http_request *r)
{
    CHECK(!http_request_is_in_worker(r));
    return r->client->socket.is_half_closed;
}

/* ---- the callbacks ---- */

static void end_response(struct http_request *r)
{
    CHECK(atomic_load(&r->shared.status) != 0);
    stopwatch_switch(&r->stopwatch, TIME_SENDING, clock_now_us());
    r->protocol->responded(r);
    bytes_trim(&r->thread->out, RESPONSE_THREAD_BUFFER_BYTES);
    bytes_trim(&r->thread->body, RESPONSE_THREAD_BUFFER_BYTES);
}

static void close_unless_serving(struct http_request *r)
{
    if (atomic_load(&r->http->stage) != HTTP_SERVING)
        r->response.closes = true;
}

void request_run(struct client *c, http_callback *callback)
{
    struct http_request *r = c->request;

    CHECK(loop_is_this_thread(c->loop));
    c->state = CLIENT_HANDLING;
    r->deferral = NULL;
    r->worker_callback = NULL;
    callback(r);
    if (r->worker_callback != NULL) {
        relay_begin(c);
    } else if (r->deferral != NULL) {
        c->state = CLIENT_DEFERRED;
    } else {
        end_response(r);
        c->state = CLIENT_RESPONDED;
    }
}

void request_serve(struct client *c)
{
    struct http_request *r = c->request;

    CHECK(c->state == CLIENT_RECEIVING);
    c->arrival.gathered = r->body.received.size;
    r->is_open = true;
    stopwatch_start(&r->stopwatch, TIME_STORE, clock_now_us());
    /* The request is counted before the stage is read, and http_drain does these two in the
     * opposite order. So either the request is refused, or http_drain waits for it. */
    atomic_fetch_add(&r->http->in_flight, 1);
    atomic_store(&r->http->last_arrival_ms, c->loop->now_ms);
    close_unless_serving(r);
    if (c->is_dismissed)
        r->response.closes = true;
    request_run(c, r->protocol->serve);
}

void request_advance(struct client *c)
{
    struct http_request *r = c->request;

    CHECK(c->state == CLIENT_DEFERRED);
    if (r->deferral->advance == NULL || !r->deferral->advance(r))
        return;
    r->deferral = NULL;
    end_response(r);
    c->state = CLIENT_RESPONDED;
}

void request_run_in_worker(struct http_request *r)
{
    CHECK(http_request_is_in_worker(r));
    close_unless_serving(r);
    stopwatch_switch(&r->stopwatch, TIME_STORE, clock_now_us());
    stopwatch_set_for_thread(&r->stopwatch);
    r->worker_callback(r);
    stopwatch_set_for_thread(NULL);
    end_response(r);
}

void request_finish(struct client *c)
{
    struct http_request *r = c->request;

    if (r == NULL || !r->is_open)
        return;
    r->is_open = false;
    stopwatch_switch(&r->stopwatch, TIME_SENDING, clock_now_us());
    r->protocol->ended(r);
    memory_release(&r->http->memory, &r->claim);
}

/* ---- memory ---- */

static void release_state(struct http_request *r)
{
    if (r->state != NULL)
        r->protocol->release(r);
    r->state = NULL;
}

static void free_request(struct http_request *r)
{
    bytes_clear(&r->input);
    bytes_clear(&r->head.text);
    bytes_clear(&r->response.headers);
    free(r);
}

static struct http_request *take_spare(struct clients *all)
{
    struct http_request *r = all->spares;

    all->spares = r->next_spare;
    all->spare_count--;
    return r;
}

void request_acquire(struct client *c)
{
    if (c->request != NULL)
        return;
    if (c->loop->clients->spares != NULL) {
        c->request = take_spare(c->loop->clients);
        return;
    }
    c->request = xcalloc(1, sizeof *c->request);
    bytes_init(&c->request->input, BYTES_NO_LIMIT);
    bytes_init(&c->request->head.text, HTTP_HEAD_MAX_BYTES);
    bytes_init(&c->request->response.headers, BYTES_NO_LIMIT);
}

void request_reset(struct client *c)
{
    struct http *h = c->loop->http;
    struct http_request *r = c->request;

    release_state(r);
    *r = (struct http_request){
        .http = h,
        .thread = &h->threads[0],
        .lacks_tls = c->listener->speaks_tls && !c->listener->admits_plain && c->socket.tls == NULL,
        .is_local_only = c->socket.tls == NULL && c->listener->is_local_only,
        .allowed_hosts = c->socket.tls == NULL ? c->listener->allowed_hosts : NULL,
        .injection = c->socket.injection,
        .client = c,
        .input = r->input,
        .head.text = r->head.text,
        .response.headers = r->response.headers,
    };
    bytes_reset(&r->head.text);
    bytes_reset(&r->response.headers);
}

void request_release(struct client *c)
{
    struct clients *all = c->loop->clients;
    struct http_request *r = c->request;

    if (r == NULL)
        return;
    c->request = NULL;
    release_state(r);
    if (all->spare_count == REQUEST_SPARES_MAX || r->input.capacity > REQUEST_SPARE_INPUT_BYTES) {
        free_request(r);
        return;
    }
    bytes_reset(&r->input);
    r->next_spare = all->spares;
    all->spares = r;
    all->spare_count++;
}

void requests_free_spares(struct clients *all)
{
    while (all->spares != NULL)
        free_request(take_spare(all));
}

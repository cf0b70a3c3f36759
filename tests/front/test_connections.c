/* Connections with many requests, which the event loop serves beside each other. */
#include <pthread.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../api/client.h"
#include "../suite.h"
#define client loop_client /* client.h has another one */
#include "front/client.h"
#undef client

#define HOST "Host: localhost\r\n"

static int put(struct client *c, const char *key, const char *value)
{
    send_format(c, "PUT /db/%s HTTP/1.1\r\n" HOST "Content-Length: %zu\r\n\r\n%s", key, strlen(value), value);
    return receive(c, false)->status;
}

static const struct response *get(struct client *c, const char *key)
{
    send_format(c, "GET /db/%s HTTP/1.1\r\n" HOST "\r\n", key);
    return receive(c, false);
}

/* A new connection, after "k" was written on it. */
static struct client *client_with_key(struct world *w)
{
    struct client *c = connect_client(w);

    ck_assert_int_eq(put(c, "k", "value") / 100, 2);
    return c;
}

/* Workers read keys while the store is larger than the memory. */
START_TEST(the_event_loop_answers_as_a_worker_does)
{
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);
    char head[4096];

    ck_assert_int_eq(put(c, "new", "1"), 201);
    ck_assert_int_eq(put(c, "new", ""), 204);
    ck_assert_int_eq(get(c, "none")->status, 404);
    ck_assert_int_eq(put(c, "a%2Fb/", "2"), 201);
    ck_assert_str_eq(get(c, "a%2fb/")->body, "2");
    snprintf(head, sizeof head, "%s", get(c, "a/b/")->head);
    close_client(c);
    w->apis->context->calls.cold_until_ms = UINT64_MAX;
    c = connect_client(w);
    ck_assert_str_eq(get(c, "a%2fb/")->body, "2");
    /* The date may differ by a second. */
    ck_assert_str_eq(strstr(head, "\r\nRaftd-Node"), strstr(get(c, "a/b/")->head, "\r\nRaftd-Node"));
    ck_assert_int_eq(get(c, "none")->status, 404);
    ck_assert_int_eq(put(c, "new", "2"), 204);
    close_client(c);
    end_world(w);
}
END_TEST

/* Some are answered by the event loop, others by a worker, and the next request as on a new
 * connection. */
START_TEST(requests_of_all_kinds_share_a_connection)
{
    static const struct {
        const char *request;
        int status;
    } others[] = {
        {"GET /db/k?stale HTTP/1.1\r\n" HOST "\r\n", 200},
        {"GET /db/k HTTP/1.1\r\n" HOST "If-None-Match: *\r\n\r\n", 304},
        {"GET /db/k HTTP/1.1\r\n" HOST "Accept: application/json\r\n\r\n", 200},
        {"PUT /db/k HTTP/1.1\r\n" HOST "If-None-Match: *\r\nContent-Length: 1\r\n\r\nx", 412},
        {"PUT /db/k HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\n1\r\nc\r\n0\r\n\r\n", 204},
        {"PUT /db/k%zz HTTP/1.1\r\n" HOST "Content-Length: 1\r\n\r\nx", 400},
        {"GET /status HTTP/1.1\r\n" HOST "\r\n", 200},
        {"GET /db/ HTTP/1.1\r\n" HOST "\r\n", 200},
        {"POST /db/k HTTP/1.1\r\n" HOST "Content-Length: 1\r\n\r\nx", 200},
        {"GET /db/k HTTP/1.1\r\n" HOST "Content-Length: 3\r\n\r\nabc", 200},
    };

    for (size_t i = 0; i < countof(others); i++) {
        struct world *w = start_world(4, &patient);
        struct client *c = client_with_key(w);

        for (int again = 0; again < 7; again++) {
            const struct response *a;

            send_text(c, others[i].request);
            a = receive(c, false);
            ck_assert_msg(a->status == others[i].status, "%d: %s", a->status, others[i].request);
            if (strcmp(field(a, "Connection"), "close") == 0) {
                close_client(c);
                c = client_with_key(w);
            }
            ck_assert_int_eq(get(c, "k")->status, 200);
        }
        close_client(c);
        end_world(w);
    }
}
END_TEST

/* The body must never be parsed as a request. */
START_TEST(a_value_may_look_like_a_request)
{
    static const char value[] = "GET /db/secret HTTP/1.1\r\n" HOST "\r\n";
    struct world *w = start_world(4, &patient);
    struct client *c = client_with_key(w);

    ck_assert_int_eq(put(c, "k", value), 204);
    ck_assert_str_eq(get(c, "k")->body, value);
    close_client(c);
    end_world(w);
}
END_TEST

/* If it did not count, the value would be the next request. */
START_TEST(a_content_length_may_have_trailing_blanks)
{
    struct world *w = start_world(4, &patient);
    struct client *c = client_with_key(w);

    for (int i = 0; i < 5; i++) {
        send_text(c, "PUT /db/k HTTP/1.1\r\n" HOST "Content-Length: 5 \r\n\r\nvalue");
        ck_assert_int_eq(receive(c, false)->status, 204);
        ck_assert_str_eq(get(c, "k")->body, "value");
    }
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(the_body_of_a_delete_is_ignored)
{
    struct world *w = start_world(4, &patient);
    struct client *c = client_with_key(w);

    for (int i = 0; i < 5; i++) {
        ck_assert_int_eq(put(c, "gone", "1"), 201);
        send_text(c, "DELETE /db/gone HTTP/1.1\r\n" HOST "Content-Length: 3\r\n\r\nabc");
        ck_assert_int_eq(receive(c, false)->status, 204);
    }
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(too_long_a_value_is_refused)
{
    struct world *w = start_world(4, &patient);
    struct client *c = client_with_key(w);
    char value[MAX_VALUE + 2];

    memset(value, 'v', sizeof value);
    value[MAX_VALUE + 1] = '\0';
    ck_assert_int_eq(put(c, "k", value), 413);
    close_client(c);
    c = client_with_key(w);
    value[MAX_VALUE] = '\0';
    ck_assert_int_eq(put(c, "k", value), 204);
    close_client(c);
    end_world(w);
}
END_TEST

/* Requests arrive byte by byte, in parts, or several at a time: the responses are the same, in
 * order. */
START_TEST(requests_may_come_in_any_pieces)
{
    struct world *w = start_world(4, &patient);

    srandom(1);
    for (int round = 0; round < 20; round++) {
        struct client *c = client_with_key(w);
        char text[16384] = "";
        size_t size = 0, at = 0;
        int count = 1 + (int)(random() % 12);

        for (int i = 0; i < count; i++)
            size += (size_t)snprintf(text + size, sizeof text - size,
                                     "PUT /db/%d HTTP/1.1\r\n" HOST "Content-Length: %d\r\n\r\n%d"
                                     "GET /db/%d HTTP/1.1\r\n" HOST "\r\n",
                                     i, i < 10 ? 1 : 2, i, i);
        while (at < size) {
            size_t piece = 1 + (size_t)random() % (random() % 4 == 0 ? 8 : 400);

            piece = piece < size - at ? piece : size - at;
            send_bytes(c, text + at, piece);
            at += piece;
            if (random() % 3 == 0)
                wait_ms(1);
        }
        for (int i = 0; i < count; i++) {
            char expected[16];

            snprintf(expected, sizeof expected, "%d", i);
            ck_assert_int_eq(receive(c, false)->status / 100, 2);
            ck_assert_str_eq(receive(c, false)->body, expected);
        }
        close_client(c);
    }
    end_world(w);
}
END_TEST

/* It arrived with the end of a body that a worker receives, so epoll does not report it again. */
START_TEST(a_request_after_a_long_one_is_answered)
{
    static const char head[] = "PUT /db/k HTTP/1.1\r\n" HOST "Content-Length: 200000\r\n\r\n";
    static const char next[] = "GET /db/k HTTP/1.1\r\n" HOST "\r\n";
    static char text[sizeof head - 1 + 200000 + sizeof next - 1];
    struct world *w = start_world(4, &patient);
    struct client *c;
    uint64_t began;

    w->apis->context->options.max_value_size = sizeof text;
    c = client_with_key(w);
    memset(text, 'v', sizeof text);
    memcpy(text, head, sizeof head - 1);
    memcpy(text + sizeof text - (sizeof next - 1), next, sizeof next - 1);
    began = now_ms();
    send_bytes(c, text, sizeof text);
    ck_assert_int_eq(receive(c, false)->status, 204);
    ck_assert_uint_eq(receive(c, false)->size, 200000);
    ck_assert_uint_eq(w->fake->writes, 2);
    ck_assert_uint_lt(now_ms() - began, quick.keep_alive_ms / 2);
    close_client(c);
    end_world(w);
}
END_TEST

/* A client that reads no response before it has sent all requests delays no other client. */
START_TEST(a_client_that_does_not_read_delays_no_other)
{
    struct world *w = start_world(4, &patient);
    struct client *c, *other = client_with_key(w);
    int small = 65536;
    char value[MAX_VALUE + 1];

    memset(value, 'v', MAX_VALUE);
    value[MAX_VALUE] = '\0';
    ck_assert_int_eq(put(other, "long", value), 201);
    c = client_with_key(w);
    setsockopt(c->fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof small);
    for (int i = 0; i < 1500; i++) {
        send_text(c, "GET /db/long HTTP/1.1\r\n" HOST "\r\n");
        if (i % 100 == 0)
            ck_assert_int_eq(get(other, "k")->status, 200);
    }
    for (int i = 0; i < 1500; i++)
        ck_assert_uint_eq(receive(c, false)->size, MAX_VALUE);
    close_client(c);
    close_client(other);
    end_world(w);
}
END_TEST

START_TEST(a_connection_outlives_errors)
{
    struct world *w = start_world(4, &patient);
    struct client *c = client_with_key(w);

    w->fake->response = SERVICE_NOT_LEADER;
    ck_assert_int_eq(put(c, "k", "v"), 307);
    w->fake->response = SERVICE_LOST;
    ck_assert_int_eq(put(c, "k", "v"), 503);
    w->fake->response = SERVICE_NO_QUORUM;
    ck_assert_int_eq(get(c, "k")->status, 503);
    w->fake->response = SERVICE_OK;
    ck_assert_int_eq(get(c, "k")->status, 200);
    close_client(c);
    end_world(w);
}
END_TEST

/* The write may have been applied, so it must not be repeated. */
START_TEST(a_write_with_an_unknown_outcome_is_not_repeated)
{
    struct world *w = start_world(4, &patient);
    struct client *c = client_with_key(w);
    unsigned calls = w->fake->calls;

    w->fake->response = SERVICE_UNKNOWN;
    ck_assert_int_eq(put(c, "k", "v"), 504);
    ck_assert_uint_eq(w->fake->calls, calls + 1);
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(a_slow_response_delays_no_other_connection)
{
    struct world *w = start_world(4, &patient);
    struct client *c = client_with_key(w), *other = client_with_key(w), *gone = client_with_key(w);
    uint64_t began = now_ms();
    unsigned calls = w->fake->calls;

    w->fake->delay_ms = 200;
    send_text(c, "GET /db/k HTTP/1.1\r\n" HOST "\r\n");
    send_text(gone, "GET /db/k HTTP/1.1\r\n" HOST "\r\n");
    while (w->fake->calls < calls + 2)
        wait_ms(1);
    close_client(gone);
    w->fake->delay_ms = 0;
    ck_assert_int_eq(get(other, "k")->status, 200);
    ck_assert_int_eq(receive(c, false)->status, 200);
    ck_assert_uint_ge(now_ms() - began, 200);
    close_client(c);
    close_client(other);
    end_world(w);
}
END_TEST

START_TEST(a_client_may_end_its_side_first)
{
    static const char request[] = "GET /db/k HTTP/1.1\r\n" HOST "\r\n";
    struct world *w = start_world(4, &patient);
    struct client *c = client_with_key(w);
    uint64_t began = now_ms();

    /* The end of the connection arrives with it. */
    ck_assert_int_gt(send(c->fd, request, sizeof request - 1, MSG_MORE), 0);
    shutdown(c->fd, SHUT_WR);
    ck_assert_int_eq(receive(c, false)->status, 200);
    ck_assert(is_closed(c));
    ck_assert_uint_lt(now_ms() - began, quick.keep_alive_ms / 2);
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(an_idle_connection_ends)
{
    struct http_limits limits = patient;
    struct world *w = NULL;
    struct client *c = NULL;
    uint64_t began = 0;

    limits.keep_alive_ms = PAUSE_MAX_MS;
    w = start_world(4, &limits);
    began = now_ms();
    c = client_with_key(w);
    ck_assert(is_closed(c));
    ck_assert_uint_ge(now_ms() - began, limits.keep_alive_ms - 100);
    close_client(c);
    end_world(w);
}
END_TEST

/* ---- waits for a change ---- */

static void send_wait(struct client *c, const char *key, const char *etag, const char *time)
{
    send_format(c, "GET /db/%s?wait=%s HTTP/1.1\r\n" HOST "If-None-Match: %s\r\n\r\n", key, time, etag);
}

START_TEST(a_wait_is_answered_when_the_key_changes)
{
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w), *other = connect_client(w);
    char etag[32];

    send_wait(c, "k", "\"0\"", "10m");
    ck_assert_int_eq(put(other, "l", "v"), 201);
    ck_assert_int_eq(put(other, "k", "v"), 201);
    ck_assert_str_eq(receive(c, false)->body, "v");
    snprintf(etag, sizeof etag, "%s", field(get(c, "k"), "ETag"));

    send_wait(c, "k", etag, "600");
    ck_assert_int_eq(put(other, "k", "w"), 204);
    ck_assert_str_eq(receive(c, false)->body, "w");
    send_wait(c, "k", etag, "10m"); /* the client has missed the change */
    ck_assert_str_eq(receive(c, false)->body, "w");
    snprintf(etag, sizeof etag, "%s", field(get(c, "k"), "ETag"));

    send_wait(c, "k", etag, "1m");
    send_text(other, "DELETE /db/k HTTP/1.1\r\n" HOST "\r\n");
    ck_assert_int_eq(receive(other, false)->status, 204);
    ck_assert_int_eq(receive(c, false)->status, 404);
    close_client(c);
    close_client(other);
    end_world(w);
}
END_TEST

START_TEST(a_wait_is_answered_when_its_time_is_over)
{
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);
    uint64_t began = now_ms();
    char etag[32];

    send_wait(c, "k", "\"\"", "100ms"); /* as curl sends without an ETag; as "0" */
    ck_assert_int_eq(receive(c, false)->status, 404);
    ck_assert_uint_ge(now_ms() - began, 100);
    put(c, "k", "v");
    snprintf(etag, sizeof etag, "%s", field(get(c, "k"), "ETag"));
    send_wait(c, "k", etag, "100ms");
    ck_assert_int_eq(receive(c, false)->status, 304);
    ck_assert_uint_ge(now_ms() - began, 200);
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(a_wait_needs_a_time_and_a_tag)
{
    static const char *const bad[][2] = {{"\"0\"", ""},    {"\"0\"", "x"},        {"\"0\"", "11m"}, {"\"0\"", "601"},
                                         {"\"0\"", "-1s"}, {"\"0\"", "1d"},       {"*", "1s"},      {"", "1s"},
                                         {"\"1", "1s"},    {"\"1\", \"2\"", "1s"}};
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);

    for (size_t i = 0; i < countof(bad); i++) {
        send_wait(c, "k", bad[i][0], bad[i][1]);
        ck_assert_msg(receive(c, false)->status == 400, "%s %s", bad[i][0], bad[i][1]);
    }
    send_text(c, "GET /db/k?wait=1s HTTP/1.1\r\n" HOST "\r\n");
    ck_assert_int_eq(receive(c, false)->status, 400);
    close_client(c);
    end_world(w);
}
END_TEST

/* A client that has ended its side may still read; what comes later is the end. */
START_TEST(a_closed_connection_ends_its_wait)
{
    static const char request[] = "GET /db/k?wait=10m HTTP/1.1\r\n" HOST "If-None-Match: \"0\"\r\n\r\n";
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);

    ck_assert_int_gt(send(c->fd, request, sizeof request - 1, MSG_MORE), 0);
    shutdown(c->fd, SHUT_WR);
    ck_assert_int_eq(receive(c, false)->status, 404);
    close_client(c);
    c = connect_client(w);
    send_text(c, request);
    while (w->fake->calls < 2)
        wait_ms(1);
    close_client(c);
    while (w->apis->http->clients > 0)
        wait_ms(1);
    ck_assert_uint_eq(w->apis->http->in_flight, 0);
    end_world(w);
}
END_TEST

/* ---- clients that go ---- */

/* With a reset, as if its process had been killed. */
static void reset_client(struct client *c)
{
    const struct linger reset = {.l_onoff = 1};

    setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    close_client(c);
}

/* All of the body is there, but the worker has not read it when the client goes. */
START_TEST(no_part_of_a_body_passes_for_the_whole)
{
    static char dump[80000] = "RFDDUMP1";
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);

    w->fake->delay_ms = 300; /* before the worker reads the body */
    send_text(c, "PUT /backup HTTP/1.1\r\n" HOST "If-Match: \"123456789\"\r\nContent-Length: 80000\r\n\r\n");
    send_bytes(c, dump, sizeof dump);
    wait_ms(100);
    reset_client(c);
    while (w->apis->http->clients > 0 || w->apis->http->busy_workers > 0)
        wait_ms(1);
    ck_assert(w->fake->uploaded == 0 || w->fake->uploaded == sizeof dump);
    end_world(w);
}
END_TEST

/* The event loop may know the request, and not have begun its call. */
START_TEST(a_client_may_go_before_its_call_begins)
{
    struct world *w = start_world(1, &patient);
    struct client *clients[8];

    for (int round = 0; round < 400; round++) {
        for (size_t i = 0; i < 8; i++)
            clients[i] = connect_client(w);
        for (size_t i = 0; i < 8; i++)
            send_text(clients[i], "GET /db/k HTTP/1.1\r\n" HOST "\r\n");
        for (size_t i = 0; i < 8; i++)
            reset_client(clients[i]);
    }
    while (w->apis->http->clients > 0)
        wait_ms(1);
    ck_assert_uint_eq(w->apis->http->in_flight, 0);
    end_world(w);
}
END_TEST

/* Workers send long values while many answers wait in memory. */
START_TEST(a_worker_may_send_the_response_to_a_wait)
{
    static uint8_t value[20000];
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);

    w->apis->http->loop->clients->buffered_bytes = 1ULL << 30;
    fake_set(w->node, view_of_text("k"), view_of(value, sizeof value));
    send_wait(c, "k", "\"0\"", "10m");
    ck_assert_uint_eq(receive(c, false)->size, sizeof value);
    close_client(c);
    end_world(w);
}
END_TEST

/* Sends requests and reads their responses as fast as it can. */
static void *ask_for_ever(void *data)
{
    static const char request[] = "GET /livez HTTP/1.1\r\n" HOST "\r\n";
    const struct client *c = data;
    char text[200 * (sizeof request - 1)], responses[65536];

    for (size_t at = 0; at < sizeof text; at += sizeof request - 1)
        memcpy(text + at, request, sizeof request - 1);
    for (size_t sent = 0; recv(c->fd, responses, sizeof responses, MSG_DONTWAIT) != 0;) {
        ssize_t n = send(c->fd, text + sent, sizeof text - sent, MSG_DONTWAIT | MSG_NOSIGNAL);

        sent = n > 0 ? (sent + (size_t)n) % sizeof text : sent;
    }
    return NULL;
}

START_TEST(a_client_that_never_pauses_delays_no_other)
{
    struct world *w = start_world(1, &patient);
    struct client *busy = connect_client(w), *other = connect_client(w);
    pthread_t thread;

    ck_assert_int_eq(pthread_create(&thread, NULL, ask_for_ever, busy), 0);
    for (int i = 0; i < 50; i++)
        ck_assert_int_eq(get(other, "k")->status, 404);
    shutdown(busy->fd, SHUT_RDWR);
    pthread_join(thread, NULL);
    close_client(busy);
    close_client(other);
    end_world(w);
}
END_TEST

/* Some clients send one after a body [RFC 9112 2.2]. It begins no request that could be late. */
START_TEST(an_empty_line_begins_no_request)
{
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);

    send_text(c, "PUT /db/k HTTP/1.1\r\n" HOST "Content-Length: 1\r\n\r\nv\r\n");
    ck_assert_int_eq(receive(c, false)->status, 201);
    shutdown(c->fd, SHUT_WR);
    ck_assert(is_closed(c));
    close_client(c);
    end_world(w);
}
END_TEST

/* A slow sender has the only worker. When it is free, the others are refused. */
START_TEST(no_client_waits_for_a_worker_without_descriptors)
{
    struct http_limits limits = patient;
    struct world *w = NULL;
    struct client *clients[3];
    struct rlimit before, few;

    limits.pressed_ms = quick.pressed_ms;
    w = start_world(1, &limits);
    for (unsigned i = 0; i < 3; i++)
        clients[i] = connect_client(w);
    send_text(clients[0],
              "POST /db/ HTTP/1.1\r\n" HOST "Content-Type: application/x-ndjson\r\nContent-Length: 100000\r\n\r\n");
    while (w->fake->bulks_open == 0)
        wait_ms(1);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
    few = before;
    few.rlim_cur = 3;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &few), 0);
    for (unsigned i = 1; i < 3; i++)
        send_text(clients[i], "GET /db/?prefix=none HTTP/1.1\r\n" HOST "\r\n");
    ck_assert_int_eq(receive(clients[0], false)->status, 408);
    ck_assert_int_eq(receive(clients[1], false)->status, 503);
    ck_assert_int_eq(receive(clients[2], false)->status, 503);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &before), 0);
    for (unsigned i = 0; i < 3; i++)
        close_client(clients[i]);
    end_world(w);
}
END_TEST

START_TEST(what_came_of_a_body_is_taken_as_it_came)
{
    static const char request[] =
        "POST /db/ HTTP/1.1\r\n" HOST "Content-Type: application/x-ndjson\r\nContent-Length: 2000\r\n\r\n"
        "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":";
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);
    const struct response *a;

    /* The end arrives with it. */
    ck_assert_int_gt(send(c->fd, request, sizeof request - 1, MSG_MORE), 0);
    shutdown(c->fd, SHUT_WR);
    a = receive(c, false);
    ck_assert_int_eq(a->status, 400);
    ck_assert_str_eq(field(a, "Raftd-Written"), "1");
    close_client(c);
    c = connect_client(w);
    ck_assert_str_eq(get(c, "a")->body, "1");
    close_client(c);
    end_world(w);
}
END_TEST

/* A reset would discard the response. Python's clients read it only after their last byte. */
START_TEST(an_early_response_reaches_a_client_that_sends_on)
{
    static const char piece[1 << 20];
    struct http_limits limits = http_limits_default;
    struct world *w = NULL;
    struct client *c = NULL;

    limits.linger_ms = limits.tick_ms = 10;
    w = start_world(1, &limits);
    c = connect_client(w);
    send_format(c, "PUT /db/k HTTP/1.1\r\n" HOST "Content-Length: %zu\r\n\r\n", 64 * sizeof piece);
    for (unsigned i = 0; i < 64; i++) {
        wait_ms(i == 32 ? 100 : 0);
        ck_assert_int_eq(send(c->fd, piece, sizeof piece, MSG_NOSIGNAL), sizeof piece);
    }
    ck_assert_int_eq(receive(c, false)->status, 413);
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(a_refused_body_is_not_read_for_ever)
{
    struct http_limits limits = quick;
    struct world *w = NULL;
    struct client *c = NULL;
    unsigned sent = 0;

    limits.linger_ms = limits.stall_ms = 600000;
    limits.body_ms = 300;
    w = start_world(1, &limits);
    c = connect_client(w);
    send_text(c, "PUT /db/k HTTP/1.1\r\n" HOST "Content-Length: 1000000\r\n\r\n");
    for (; sent < 1000 && send(c->fd, "v", 1, MSG_NOSIGNAL) == 1; sent++)
        wait_ms(10);
    ck_assert_uint_lt(sent, 1000);
    close_client(c);
    end_world(w);
}
END_TEST

static unsigned epoll_size(const struct world *w)
{
    char text[256];
    unsigned count = 0;
    FILE *info = NULL;

    snprintf(text, sizeof text, "/proc/self/fdinfo/%d", w->apis->http->loop->epoll);
    info = fopen(text, "r");
    ck_assert_ptr_nonnull(info);
    while (fgets(text, sizeof text, info) != NULL)
        count += strncmp(text, "tfd:", 4) == 0;
    fclose(info);
    return count;
}

static void await_epoll_size(const struct world *w, unsigned size)
{
    for (unsigned i = 0; i < 6000 && epoll_size(w) != size; i++)
        wait_ms(10);
    ck_assert_uint_eq(epoll_size(w), size);
}

START_TEST(a_refused_client_that_stays_silent_is_closed)
{
    struct http_limits limits = quick;
    struct world *w = NULL;
    struct client *c = NULL;
    unsigned before;

    limits.body_ms = limits.keep_alive_ms = 600000;
    w = start_world(1, &limits);
    before = epoll_size(w);
    c = connect_client(w);
    send_text(c, "PUT /db/k HTTP/1.1\r\n" HOST "Content-Length: 1000000\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 413);
    await_epoll_size(w, before);
    close_client(c);
    end_world(w);
}
END_TEST

/* Else their events would name freed memory. The child holds the sockets of client and worker. */
START_TEST(closed_sockets_leave_epoll_while_another_process_has_them)
{
    struct world *w = start_world(1, &http_limits_default);
    unsigned before = epoll_size(w);
    struct client *c = connect_client(w);
    pid_t child;

    send_text(c, "POST /db/ HTTP/1.1\r\n" HOST "Content-Type: application/x-ndjson\r\nContent-Length: 1000000\r\n\r\n");
    await_epoll_size(w, before + 2);
    child = fork();
    ck_assert_int_ge(child, 0);
    if (child == 0)
        _exit(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 ? (int)sleep(60) : 1);
    shutdown(c->fd, SHUT_WR);
    ck_assert_int_eq(receive(c, false)->status, 400);
    await_epoll_size(w, before);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    close_client(c);
    end_world(w);
}
END_TEST

TEST_MAIN("http_connections", the_event_loop_answers_as_a_worker_does, requests_of_all_kinds_share_a_connection,
          a_value_may_look_like_a_request, a_content_length_may_have_trailing_blanks,
          a_request_after_a_long_one_is_answered, the_body_of_a_delete_is_ignored, too_long_a_value_is_refused,
          requests_may_come_in_any_pieces, a_client_that_does_not_read_delays_no_other, a_connection_outlives_errors,
          a_write_with_an_unknown_outcome_is_not_repeated, a_slow_response_delays_no_other_connection,
          a_client_may_end_its_side_first, an_idle_connection_ends, a_wait_is_answered_when_the_key_changes,
          a_wait_is_answered_when_its_time_is_over, a_wait_needs_a_time_and_a_tag, a_closed_connection_ends_its_wait,
          no_part_of_a_body_passes_for_the_whole, a_client_may_go_before_its_call_begins,
          a_worker_may_send_the_response_to_a_wait, a_client_that_never_pauses_delays_no_other,
          an_empty_line_begins_no_request, no_client_waits_for_a_worker_without_descriptors,
          what_came_of_a_body_is_taken_as_it_came, an_early_response_reaches_a_client_that_sends_on,
          a_refused_body_is_not_read_for_ever, a_refused_client_that_stays_silent_is_closed,
          closed_sockets_leave_epoll_while_another_process_has_them)

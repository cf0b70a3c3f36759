/* The HTTP protocol: framing, limits, connections, start and stop. */
#include <pthread.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "../api/client.h"
#include "../suite.h"

/* ---- requests that two parsers could read differently ---- */

#define SMUGGLED "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n"

/* Exactly one response, 400 or another error, and the connection ends. */
static void expect_refusal(struct world *w, const char *request, int status)
{
    struct client *c = connect_client(w);
    const struct response *a;

    send_text(c, request);
    a = receive(c, false);
    ck_assert_msg(a->status == status, "%d: %s", a->status, request);
    ck_assert_str_eq(field(a, "Connection"), "close");
    ck_assert_str_eq(field(a, "Raftd-Node"), "one");
    ck_assert_msg(is_closed(c), "%s", request);
    close_client(c);
}

START_TEST(ambiguous_framing_is_refused)
{
    static const char *const bad[] = {
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nContent-Length: 34\r\n\r\n0\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nContent-Length: 34\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\ncontent-length: 1\r\n\r\nv" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nX: a\r\n b\r\nContent-Length: 34\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\n Host: x\r\nContent-Length: 34\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\n: a\r\nContent-Length: 34\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 5xyz\r\n\r\nabcde" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: +5\r\n\r\nabcde" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 0x5\r\n\r\nabcde" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 5, 5\r\n\r\nabcde" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: \r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999999999999999\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length : 34\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\nContent-Length: 34\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\nHost: x\nContent-Length: 34\n\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\n\r\nContent-Length: 34\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\rContent-Length: 34\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nContent-Length: 0\r\n\r\n" SMUGGLED,
        "GET /db/k HTTP/1.1\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nHost: y\r\nContent-Length: 0\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: identity\r\nContent-Length: 0\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: gzip\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: "
        "identity\r\n\r\n0\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.0\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n" SMUGGLED,
        "PUT  /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n" SMUGGLED,
        "PUT /db/k  HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1 \r\nHost: x\r\nContent-Length: 0\r\n\r\n" SMUGGLED,
        "PUT /db/k\r\nHost: x\r\n\r\n" SMUGGLED,
        "put /db/k HTTP/1.1\r\nHost: x\r\n\r\n" SMUGGLED,
        "TRACE / HTTP\r\nHost: x\r\n\r\n" SMUGGLED,
        "nonsense\r\n\r\n" SMUGGLED,
        "PUT /db/k HTTP/1.1\r\nHost: x\r\nX\r\n\r\n" SMUGGLED,
        "PUT /db/\xff HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n" SMUGGLED,
        "GET /db/k HTTP/1.1\r\nHost: x\r\nX: \x01\r\n\r\n" SMUGGLED,
    };
    struct world *w = start_world(1, &patient);

    for (size_t i = 0; i < countof(bad); i++)
        expect_refusal(w, bad[i], 400);
    expect_refusal(w, "GET /db/k HTTP/2.0\r\nHost: x\r\n\r\n" SMUGGLED, 505);
    expect_refusal(w, "GET /db/k HTTP/1.x\r\nHost: x\r\n\r\n" SMUGGLED, 505);
    ck_assert_uint_eq(w->fake->writes, 0);
    end_world(w);
}
END_TEST

START_TEST(malformed_chunks_are_refused)
{
    static const char *const bad[] = {
        "xyz\r\nabc\r\n0\r\n\r\n",
        "3 3\r\nabc\r\n0\r\n\r\n",
        "3\r\nabcd\r\n0\r\n\r\n",
        "-1\r\nabc\r\n0\r\n\r\n",
        "ffffffffffffffff\r\nabc\r\n0\r\n\r\n",
        "7fffffffffffffff\r\nabc\r\n0\r\n\r\n",
        "3\nabc\n0\n\n",
        "\r\n0\r\n\r\n",
    };
    struct world *w = start_world(1, &patient);

    for (size_t i = 0; i < countof(bad); i++) {
        struct client *c = connect_client(w);

        send_format(c, "PUT /db/k HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n%s" SMUGGLED, bad[i]);
        shutdown(c->fd, SHUT_WR);
        ck_assert_msg(receive(c, false)->status == 400, "%s", bad[i]);
        ck_assert_msg(is_closed(c), "%s", bad[i]);
        close_client(c);
    }
    ck_assert_uint_eq(w->fake->writes, 0);
    end_world(w);
}
END_TEST

static void send_with_headers(struct client *c, unsigned count)
{
    send_text(c, "GET /livez HTTP/1.1\r\nHost: x\r\n");
    for (unsigned i = 1; i < count; i++)
        send_format(c, "X-%u: y\r\n", i);
    send_text(c, "\r\n");
}

START_TEST(too_many_headers_are_refused)
{
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);

    send_with_headers(c, 64);
    ck_assert_int_eq(receive(c, false)->status, 200);
    send_with_headers(c, 65);
    ck_assert_int_eq(receive(c, false)->status, 431);
    ck_assert(is_closed(c));
    close_client(c);
    c = connect_client(w);
    send_text(c, "GET /livez HTTP/1.1\r\nHost: x\r\nX: ");
    for (unsigned i = 0; i < 40960 / 8; i++)
        send_text(c, "yyyyyyyy");
    ck_assert_int_eq(receive(c, false)->status, 431);
    ck_assert(is_closed(c));
    close_client(c);
    end_world(w);
}
END_TEST

/* After empty lines nothing is read that an earlier request has left in a buffer. */
START_TEST(a_stale_request_is_not_answered_again)
{
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);
    char first[301], blank[301];

    memset(blank, ' ', sizeof blank);
    blank[300] = '\0';
    memcpy(first, blank, sizeof first);
    memcpy(first, "GET /livez HTTP/1.1\r\nHost: x\r\nX: ", 33);
    memcpy(first + 295, "x\r\n\r\n", 5);
    send_format(c, "%sPUT /db/again HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 0\r\n\r\n", first);
    ck_assert_int_eq(receive(c, false)->status, 200);
    /* The first bytes are 300 bytes into the buffer. */
    ck_assert_int_eq(receive(c, false)->status, 201);
    close_client(c);
    c = connect_client(w);
    memcpy(blank, "\r\n\r\n", 4);
    send_text(c, blank);
    ck_assert_int_eq(receive(c, false)->status, 400);
    ck_assert(is_closed(c));
    close_client(c);
    ck_assert_uint_eq(w->fake->writes, 1);
    c = connect_client(w); /* one empty line is accepted, as RFC 9112 recommends */
    send_text(c, "\r\nGET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 200);
    close_client(c);
    end_world(w);
}
END_TEST

/* ---- bodies ---- */

START_TEST(a_body_in_chunks)
{
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);

    send_text(
        c, "PUT /db/k HTTP/1.1\r\nHost: x\r\ntransfer-encoding: Chunked\r\n\r\n3\r\nabc\r\nA\r\n0123456789\r\n0\r\n\r\n"
           "GET /db/k HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 201);
    ck_assert_str_eq(receive(c, false)->body, "abc0123456789");
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(extensions_and_trailers_of_chunks_are_ignored)
{
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);

    send_text(c, "PUT /db/k HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked \r\n\r\n"
                 "3;a=b\r\nabc\r\n02 ;x=\"y\"\r\nde\r\n0;last\r\nX-Trailer: y\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 201);
    send_text(c, "GET /db/k HTTP/1.1\r\nHost: x\r\nX:\ta\tb\t\r\n\r\n");
    ck_assert_str_eq(receive(c, false)->body, "abcde");
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(a_value_that_is_too_large_is_refused_unread)
{
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);
    char value[MAX_VALUE + 1];
    const struct response *a;

    memset(value, 'v', sizeof value);
    send_format(c, "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n", MAX_VALUE);
    send_bytes(c, value, MAX_VALUE);
    ck_assert_int_eq(receive(c, false)->status, 201);
    /* And no byte of the body. */
    send_format(c, "PUT /db/k2 HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n", 1 << 20);
    a = receive(c, false);
    ck_assert_int_eq(a->status, 413);
    ck_assert_ptr_nonnull(strstr(a->body, "4096 bytes"));
    ck_assert_ptr_nonnull(strstr(a->body, "-max-value-size"));
    ck_assert(is_closed(c));
    close_client(c);
    c = connect_client(w);
    send_format(c, "PUT /db/k2 HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n", MAX_VALUE + 1);
    send_bytes(c, value, sizeof value);
    send_text(c, "\r\n0\r\n\r\n" SMUGGLED);
    ck_assert_int_eq(receive(c, false)->status, 413);
    a = receive(c, false); /* if all of the body had come; else the connection is closed */
    ck_assert(a->status == 0 || strcmp(a->body, "alive\n") == 0);
    close_client(c);
    ck_assert_uint_eq(w->fake->writes, 1);
    end_world(w);
}
END_TEST

/* curl waits for it for a second. */
START_TEST(expect_is_answered_when_the_body_is_wanted)
{
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);

    send_text(c, "PUT /db/k HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 3\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 100);
    send_text(c, "abc");
    ck_assert_int_eq(receive(c, false)->status, 201);
    send_text(c, "PUT /db/k HTTP/1.1\r\nHost: x\r\nExpect: 100-Continue\r\nContent-Length: 5000\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 413); /* at once, and without 100 */
    ck_assert(is_closed(c));
    close_client(c);
    c = connect_client(w);
    send_text(c, "PUT /nowhere HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 404);
    ck_assert(is_closed(c));
    close_client(c);
    c = connect_client(w);
    /* Without a body there is nothing to expect. */
    send_text(c, "GET /livez HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 200);
    send_text(c, "PUT /db/k HTTP/1.1\r\nHost: x\r\nExpect: gold\r\nContent-Length: 3\r\n\r\nabc");
    ck_assert_int_eq(receive(c, false)->status, 417);
    close_client(c);
    ck_assert_uint_eq(w->fake->writes, 1);
    end_world(w);
}
END_TEST

START_TEST(a_body_that_nobody_asked_for_is_ignored)
{
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);

    fake_set(w->node, view_of_text("k"), view_of_text("v"));
    send_text(c, "GET /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc"
                 "DELETE /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc"
                 "POST /nowhere HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc"
                 "PROPFIND /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc"
                 "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert_str_eq(receive(c, false)->body, "v");
    ck_assert_int_eq(receive(c, false)->status, 204);
    ck_assert_int_eq(receive(c, false)->status, 404);
    ck_assert_int_eq(receive(c, false)->status, 405);
    ck_assert_int_eq(receive(c, false)->status, 200);
    close_client(c);
    end_world(w);
}
END_TEST

/* ---- connections ---- */

START_TEST(requests_in_a_row_are_answered_in_order)
{
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);

    for (unsigned i = 0; i < 50; i++)
        send_format(
            c, "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n%02uGET /db/k HTTP/1.1\r\nHost: x\r\n\r\n",
            i);
    for (int i = 0; i < 50; i++) {
        int status = receive(c, false)->status;

        ck_assert_int_eq(status, i == 0 ? 201 : 204);
        ck_assert_int_eq(atoi(receive(c, false)->body), i);
    }
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(connections_stay_or_end_as_asked)
{
    static const struct {
        const char *request, *connection;
        bool ends;
    } cases[] = {
        {"GET /livez HTTP/1.1\r\nHost: x\r\n\r\n", "", false},
        {"GET /livez HTTP/1.1\r\nHost: x\r\nConnection: Keep-Alive\r\n\r\n", "", false},
        {"GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n", "close", true},
        {"GET /livez HTTP/1.0\r\n\r\n", "close", true},
        {"GET /livez HTTP/1.0\r\nHost: x\r\n\r\n", "close", true},
        {"GET /livez HTTP/1.0\r\nHost: x\r\nConnection: keep-alive\r\n\r\n", "keep-alive", false},
        {"GET /livez HTTP/1.1\r\nHost: x\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\n\r\n", "", false},
        {"GET /livez HTTP/1.1\r\nHost: x\r\nConnection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n\r\n", "", false},
    };
    struct world *w = start_world(4, &patient);

    for (size_t i = 0; i < countof(cases); i++) {
        struct client *c = connect_client(w);
        const struct response *a;

        send_text(c, cases[i].request);
        a = receive(c, false);
        ck_assert_int_eq(a->status, 200);
        ck_assert_str_eq(a->body, "alive\n");
        ck_assert_str_eq(field(a, "Connection"), cases[i].connection);
        if (cases[i].ends) {
            ck_assert_msg(is_closed(c), "%s", cases[i].request);
        } else {
            send_text(c, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
            ck_assert_int_eq(receive(c, false)->status, 200);
        }
        close_client(c);
    }
    end_world(w);
}
END_TEST

START_TEST(the_target_may_be_a_whole_uri)
{
    static const char *const elsewhere[] = {"http://localhost:1/livez", "https://x/livez"};
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);

    send_format(c, "PUT http://localhost:%u/db/a%%2F HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nv",
                (unsigned)w->port);
    ck_assert_int_eq(receive(c, false)->status, 201);
    close_client(c);
    ck_assert_str_eq(send_request(w, "GET", "/db/a/", NULL, NULL)->body, "v");
    ck_assert_str_eq(send_request(w, "GET", "http://any.name/db/a/", NULL, NULL)->body, "v");
    ck_assert_int_eq(request_status(w, "GET", "http://[::1]?_x"), 200);
    for (size_t i = 0; i < countof(elsewhere); i++) {
        c = connect_client(w);
        send_text(c, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
        ck_assert_int_eq(receive(c, false)->status, 200);
        send_format(c, "GET %s HTTP/1.1\r\nHost: x\r\n\r\n", elsewhere[i]);
        ck_assert_int_eq(receive(c, false)->status, 421);
        ck_assert(is_closed(c));
        close_client(c);
    }
    end_world(w);
}
END_TEST

START_TEST(a_number_may_begin_with_any_number_of_zeros)
{
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);

    send_format(c, "PUT http://localhost:%040u/db/k HTTP/1.1\r\nHost: x\r\nContent-Length: %040u\r\n\r\nv",
                (unsigned)w->port, 1U);
    ck_assert_int_eq(receive(c, false)->status, 201);
    close_client(c);
    ck_assert_str_eq(send_request(w, "GET", "/db/k", NULL, NULL)->body, "v");
    end_world(w);
}
END_TEST

/* civetweb serves files and lists directories if it has a document root. raftd gives it none. With
 * one, long directory names without a final slash overflowed a buffer (CVE-2025-55763). */
START_TEST(there_are_no_files)
{
    static const char *const targets[] = {"/.",        "/..",        "/../../etc/passwd", "/%2e%2e/%2e%2e/etc/passwd",
                                          "/Makefile", "/Makefile/", "/cgi-bin/x.cgi",    "/x.lua",
                                          "/x.shtml"};
    struct world *w = start_world(4, &patient);

    for (size_t i = 0; i < countof(targets); i++)
        ck_assert_msg(request_status(w, "GET", targets[i]) == 404, "%s", targets[i]);
    for (size_t length = 100; length < 15000; length += length / 4) {
        char *target = calloc(1, length + 2);
        int status;

        ck_assert_ptr_nonnull(target);
        memset(target, 'd', length);
        target[0] = '/';
        status = request_status(w, "GET", target);
        ck_assert_msg(status == 404 || status == 414 || status == 431 || status == 400, "%zu: %d", length, status);
        target[length] = '/';
        status = request_status(w, "GET", target);
        ck_assert_msg(status == 404 || status == 414 || status == 431 || status == 400, "%zu: %d", length, status);
        free(target);
    }
    ck_assert_int_eq(request_status(w, "GET", "/livez"), 200);
    end_world(w);
}
END_TEST

START_TEST(options_can_be_asked_of_the_server)
{
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);
    const struct response *a;

    send_text(c, "OPTIONS * HTTP/1.1\r\nHost: x\r\n\r\n");
    a = receive(c, false);
    ck_assert_int_eq(a->status, 204);
    ck_assert_ptr_nonnull(strstr(field(a, "Allow"), "PUT"));
    close_client(c);
    expect_refusal(w, "GET * HTTP/1.1\r\nHost: x\r\n\r\n" SMUGGLED, 400);
    end_world(w);
}
END_TEST

START_TEST(head_responses_have_no_body)
{
    static const char *const paths[] = {"/db/k",   "/db/none", "/db/",     "/cluster",         "/status",
                                        "/livez",  "/readyz",  "/metrics", "/cluster/members", "/nowhere",
                                        "/db/%zz", "/join",    "/"};
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);

    fake_set(w->node, view_of_text("k"), view_of_text("value"));
    for (size_t i = 0; i < countof(paths); i++) {
        int status;

        send_format(c, "HEAD %s HTTP/1.1\r\nHost: x\r\n\r\nGET %s HTTP/1.1\r\nHost: x\r\n\r\n", paths[i], paths[i]);
        status = receive(c, true)->status;
        ck_assert_msg(receive(c, false)->status == status, "%s", paths[i]);
    }
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(no_page_of_another_site_may_read_responses)
{
    struct world *w = start_world(4, &patient);
    const struct response *a = send_request(w, "GET", "/db/k", "Origin: http://evil.example\r\n", NULL);

    ck_assert_ptr_null(strcasestr(a->head, "Access-Control"));
    a = send_request(w, "OPTIONS", "/db/k", "Origin: http://evil.example\r\nAccess-Control-Request-Method: PUT\r\n",
                     NULL);
    ck_assert_int_eq(a->status, 204);
    ck_assert_ptr_null(strcasestr(a->head, "Access-Control"));
    end_world(w);
}
END_TEST

/* A form on any page can send a POST, and the browser does not ask the server first. */
START_TEST(no_page_of_another_site_may_write)
{
    static const char *const others[] = {
        "Sec-Fetch-Site: cross-site\r\n",
        "Sec-Fetch-Site: same-site\r\nOrigin: http://x:3000\r\n", /* another port */
        "Origin: http://evil.example\r\n",
        "Origin: http://localhost:1\r\n",
        "Origin: null\r\n",
    };
    static const char *const ours[] = {
        "Sec-Fetch-Site: same-origin\r\nOrigin: http://behind.a.proxy\r\n",
        "Sec-Fetch-Site: none\r\n",
        "Origin: http://localhost\r\n", /* the Host that client.c sends */
        "",
    };
    static const char *const methods[] = {"POST", "PUT", "DELETE"};
    struct world *w = start_world(4, &patient);

    for (size_t m = 0; m < 3; m++) {
        for (size_t i = 0; i < countof(others); i++)
            ck_assert_int_eq(send_request(w, methods[m], "/db/k", others[i], "v")->status, 403);
        ck_assert_uint_eq(w->fake->writes, m * countof(ours));
        for (size_t i = 0; i < countof(ours); i++)
            ck_assert_int_ne(send_request(w, methods[m], "/db/k", ours[i], "v")->status, 403);
    }
    ck_assert_int_eq(send_request(w, "GET", "/livez", "Sec-Fetch-Site: cross-site\r\n", NULL)->status, 200);
    end_world(w);
}
END_TEST

/* DNS rebinding: the page's name leads here, so for the browser it is of the same site. */
static int request_as_host(struct world *w, const char *line, const char *host, const char *headers)
{
    struct client *c = connect_client(w);
    int status;

    send_format(c, "%s HTTP/1.1\r\nHost: %s\r\n%s\r\n", line, host, headers);
    status = receive(c, false)->status;
    close_client(c);
    return status;
}

static const char from_browser[] = "Accept-Language: en\r\n";

START_TEST(an_open_server_refuses_browsers_that_use_a_foreign_name)
{
    static const char *const ours[] = {"localhost:4001",   "LOCALHOST",      "127.0.0.1:4001", "[::1]:4001",
                                       "db:4001",          "db.localhost:1", "10.0.0.1",       "kv1.example.org:1",
                                       "KV1.example.org.", "proxy.example",  "other.example"};
    static const char *const theirs[] = {"evil.example:4001",
                                         "evil.example",
                                         "127.0.0.1.evil.example",
                                         "a.b",
                                         "notlocalhost.example",
                                         "localhost.evil.example:4001",
                                         "1.2.3.4.5",
                                         "kv1.example.org.evil",
                                         "a.proxy.example",
                                         "a$b.example"};
    struct world *w = start_world(4, &patient);
    struct api_options *o = &w->apis->context->options;

    o->names.host = "kv1.example.org";
    o->names.bind = "";
    o->names.listed = "proxy.example,other.example";
    for (size_t i = 0; i < countof(ours); i++)
        ck_assert_msg(request_as_host(w, "GET /cluster", ours[i], from_browser) == 200, "%s", ours[i]);
    for (size_t i = 0; i < countof(theirs); i++) {
        ck_assert_msg(request_as_host(w, "GET /livez", theirs[i], from_browser) == 403, "%s", theirs[i]);
        ck_assert_int_eq(request_as_host(w, "GET /db/k", theirs[i], "User-Agent: Mozilla/5.0\r\n"), 403);
        ck_assert_int_eq(request_as_host(w, "POST /v3/kv/range", theirs[i], from_browser), 403);
        ck_assert_int_eq(request_as_host(w, "GET /cluster", theirs[i], "User-Agent: curl/8\r\n"), 200);
    }
    o->names.listed = "*";
    ck_assert_int_eq(request_as_host(w, "GET /cluster", "evil.example", from_browser), 200);
    end_world(w);
}
END_TEST

START_TEST(as_etcd_only_a_local_server_refuses_a_foreign_name)
{
    struct world *w = start_world(4, &patient);
    struct api_options *o = &w->apis->context->options;

    o->etcd.names_etcd_flags = true;
    ck_assert_int_eq(request_as_host(w, "GET /cluster", "evil.example", from_browser), 200);
    o->local_only = true;
    ck_assert_int_eq(request_as_host(w, "GET /cluster", "evil.example", from_browser), 403);
    ck_assert_int_eq(request_as_host(w, "GET /cluster", "evil.example", ""), 200);
    end_world(w);
}
END_TEST

/* Load balancers use it. */
START_TEST(only_the_leader_answers_200_to_leader)
{
    struct world *w = start_world(4, &patient);

    ck_assert_int_eq(request_status(w, "GET", "/leader"), 200);
    ck_assert_int_eq(request_status(w, "HEAD", "/leader"), 200);
    w->fake->response = SERVICE_NOT_LEADER;
    ck_assert_int_eq(request_status(w, "GET", "/leader"), 503);
    w->fake->no_leader = true;
    ck_assert_int_eq(request_status(w, "GET", "/leader"), 503);
    end_world(w);
}
END_TEST

/* ---- start and stop ---- */

START_TEST(a_port_that_is_taken_is_named)
{
    struct world *w = start_world(4, &patient);
    struct apis_options o = world_options(1, &http_limits_default);
    struct apis *second = NULL;
    struct why why = {};
    char port[8];

    world_server.port = w->port;
    snprintf(port, sizeof port, "%u", (unsigned)w->port);
    ck_assert_int_eq(apis_start(&o, w->node, &second, &why), ERR_IN_USE);
    ck_assert_ptr_nonnull(strstr(why.text, port));
    world_server.listen = "no.such.host.invalid";
    ck_assert_int_ne(apis_start(&o, w->node, &second, &why), 0);
    ck_assert_ptr_null(second);
    end_world(w);
}
END_TEST

static void *retire(void *data)
{
    struct world *w = data;

    http_retire(w->apis->http, 100, 50000);
    return NULL;
}

/* A retiring server still answers, so that it can redirect clients, but closes each connection
 * after its response. */
START_TEST(a_retiring_server_answers_until_connections_stop)
{
    struct world *w = start_world(4, &patient);
    struct client *kept = connect_client(w);
    const struct response *a;
    pthread_t thread;

    send_text(kept, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert_ptr_null(strstr(field(receive(kept, false), "Connection"), "close"));
    pthread_create(&thread, NULL, retire, w);
    while (atomic_load(&w->apis->http->stage) != HTTP_RETIRING)
        wait_ms(1);
    send_text(kept, "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nv");
    a = receive(kept, true);
    ck_assert_int_eq(a->status, 201);
    ck_assert_str_eq(field(a, "Connection"), "close");
    pthread_join(thread, NULL);
    ck_assert_int_eq(request_status(w, "GET", "/db/k"), 200);
    close_client(kept);
    end_world(w);
}
END_TEST

#define A_WRITE "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nv"

static void *close_server(void *data)
{
    struct world *w = data;

    http_close(w->apis->http, 50000);
    return NULL;
}

/* The client of a new connection has not sent its request yet, but will. */
START_TEST(a_closing_server_serves_the_connections_that_it_has)
{
    struct world *w = start_world(4, &patient);
    struct client *c = connect_client(w);
    const struct response *a;
    pthread_t thread;

    pthread_create(&thread, NULL, close_server, w);
    while (atomic_load(&w->apis->http->stage) != HTTP_CLOSING)
        wait_ms(1);
    wait_ms(3 * HTTP_STOP_TICK_MS);
    ck_assert(!atomic_load(&w->apis->http->has_closed));
    send_text(c, A_WRITE);
    a = receive(c, true);
    ck_assert_int_eq(a->status, 201);
    ck_assert_str_eq(field(a, "Connection"), "close");
    pthread_join(thread, NULL);
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(silent_clients_and_long_polls_do_not_hold_up_a_closing_server)
{
    struct world *w = start_world(4, &patient);
    struct client *mute = connect_client(w), *stalled = connect_client(w), *polling = connect_client(w);

    send_text(stalled, "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nv");
    send_text(polling, "GET /db/k?wait=10m HTTP/1.1\r\nHost: x\r\nIf-None-Match: \"0\"\r\n\r\n");
    close_server(w);
    ck_assert(atomic_load(&w->apis->http->has_closed));
    ck_assert_uint_eq(w->apis->http->in_flight, 1);
    ck_assert(is_closed(mute));
    ck_assert_int_eq(receive(stalled, false)->status, 408);
    close_client(mute);
    close_client(stalled);
    close_client(polling);
    end_world(w);
}
END_TEST

/* Skips other frames, and returns the last stream that the next GOAWAY accepts. */
static uint32_t receive_goaway(const struct client *c)
{
    const uint8_t goaway = 7;
    uint8_t head[9], payload[256];

    do {
        ck_assert_int_eq(recv(c->fd, head, sizeof head, MSG_WAITALL), sizeof head);
        if (head[2] > 0)
            ck_assert_int_eq(recv(c->fd, payload, head[2], MSG_WAITALL), head[2]);
    } while (head[3] != goaway);
    return (uint32_t)payload[0] << 24 | (uint32_t)payload[1] << 16 | (uint32_t)payload[2] << 8 | payload[3];
}

/* RFC 9113 6.8. */
START_TEST(a_retiring_server_announces_goaway_and_takes_no_new_http2_connection)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";
    struct world *w = start_world(4, &patient);
    struct client *early = connect_client(w), *late = connect_client(w);
    char first;

    send_bytes(early, preface, sizeof preface - 1);
    ck_assert_int_eq(recv(early->fd, &first, 1, MSG_PEEK), 1);
    retire(w);
    ck_assert_uint_eq(receive_goaway(early), INT32_MAX);
    ck_assert_uint_eq(receive_goaway(early), 0);
    send_bytes(late, preface, sizeof preface - 1);
    ck_assert(is_closed(late));
    close_client(early);
    close_client(late);
    end_world(w);
}
END_TEST

static void *drain(void *data)
{
    struct world *w = data;

    http_drain(w->apis->http, 50000);
    return NULL;
}

START_TEST(a_drain_waits_for_requests_in_flight_and_refuses_new_ones)
{
    struct world *w = start_world(4, &patient);
    struct client *before = connect_client(w), *after = connect_client(w);
    pthread_t thread;
    uint64_t began = now_ms();

    w->fake->delay_ms = 300;
    send_text(before, "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nv");
    while (w->fake->calls == 0)
        wait_ms(1);
    pthread_create(&thread, NULL, drain, w);
    while (atomic_load(&w->apis->http->stage) != HTTP_STOPPING)
        wait_ms(1);
    send_text(after, "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nv");
    ck_assert_int_eq(receive(after, false)->status, 503);
    pthread_join(thread, NULL);
    ck_assert_uint_ge(now_ms() - began, 290);
    ck_assert_int_eq(receive(before, false)->status, 201);
    ck_assert_uint_eq(w->fake->writes, 1);
    close_client(before);
    close_client(after);
    end_world(w);
}
END_TEST

/* Their timeout is longer than the test. */
START_TEST(a_stop_does_not_wait_for_idle_clients)
{
    static const struct http_limits slow = {.stall_ms = 90000,
                                            .keep_alive_ms = 90000,
                                            .body_ms = 400,
                                            .linger_ms = 200,
                                            .pressed_ms = 90000,
                                            .tick_ms = 20};
    struct world *w = start_world(4, &slow);
    struct client *mute = connect_client(w), *idle = connect_client(w);

    send_text(idle, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert_int_eq(receive(idle, false)->status, 200);
    wait_ms(20);
    end_world(w);
    close_client(mute);
    close_client(idle);
}
END_TEST

TEST_MAIN("http_protocol", ambiguous_framing_is_refused, malformed_chunks_are_refused, too_many_headers_are_refused,
          a_stale_request_is_not_answered_again, a_body_in_chunks, extensions_and_trailers_of_chunks_are_ignored,
          a_value_that_is_too_large_is_refused_unread, expect_is_answered_when_the_body_is_wanted,
          a_body_that_nobody_asked_for_is_ignored, requests_in_a_row_are_answered_in_order,
          connections_stay_or_end_as_asked, the_target_may_be_a_whole_uri, a_number_may_begin_with_any_number_of_zeros,
          there_are_no_files, options_can_be_asked_of_the_server, head_responses_have_no_body,
          no_page_of_another_site_may_read_responses, no_page_of_another_site_may_write,
          an_open_server_refuses_browsers_that_use_a_foreign_name, as_etcd_only_a_local_server_refuses_a_foreign_name,
          only_the_leader_answers_200_to_leader, a_port_that_is_taken_is_named,
          a_retiring_server_answers_until_connections_stop, a_closing_server_serves_the_connections_that_it_has,
          silent_clients_and_long_polls_do_not_hold_up_a_closing_server,
          a_retiring_server_announces_goaway_and_takes_no_new_http2_connection,
          a_drain_waits_for_requests_in_flight_and_refuses_new_ones, a_stop_does_not_wait_for_idle_clients)

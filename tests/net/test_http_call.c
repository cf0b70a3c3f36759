#include "net/http_call.h"

#include <pthread.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "base/clock.h"
#include "certificates.h"
#include "loopback.h"
#include "net/http_message.h"
#include "net/tls_private.h"

#define RESPONSES 8

/* ---- the parser ---- */

static struct bytes body;

static int parse_bytes(struct view raw, bool ended, struct http_response *a)
{
    if (body.limit == 0)
        bytes_init(&body, HTTP_RESPONSE_BODY_MAX);
    return http_response_parse(raw, ended, a, &body);
}

static int parse(const char *raw, bool ended)
{
    struct http_response a;

    return parse_bytes(view_of_text(raw), ended, &a);
}

struct parsed {
    const char *raw, *body, *location;
    int status;
    bool until_close;
};

static void expect_parsed(const struct parsed *p)
{
    struct http_response a = {};

    ck_assert_msg(parse_bytes(view_of_text(p->raw), p->until_close, &a) == 0, "%s", p->raw);
    ck_assert_int_eq(a.status, p->status);
    ck_assert_msg(view_equal(bytes_view(&body), view_of_text(p->body)), "%s", p->raw);
    ck_assert_msg(view_equal(a.location, view_of_text(p->location)), "%s", p->raw);
    for (size_t size = 0; size < strlen(p->raw) && !p->until_close; size++)
        ck_assert_msg(parse_bytes(view_of(p->raw, size), false, &a) == HTTP_INCOMPLETE, "%zu of %s", size, p->raw);
}

START_TEST(responses_are_parsed_and_every_prefix_is_incomplete)
{
    static const struct parsed responses[] = {
        {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello", "hello", "", 200, false},
        {"HTTP/1.0 404 No such key\r\ncontent-LENGTH:  0 \r\n\r\n", "", "", 404, false},
        {"HTTP/1.1 200\r\nContent-Length: 2\r\nContent-Length: 2\r\n\r\nok", "ok", "", 200, false},
        {"HTTP/1.1 200 OK\nContent-Length: 2\n\nok", "ok", "", 200, false},
        {"HTTP/1.1 204 No Content\r\n\r\n", "", "", 204, false},
        {"HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n", "", "", 304, false},
        {"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early\r\nLocation: /no\r\n\r\nHTTP/1.1 201 Made\r\n"
         "Content-Length: 1\r\n\r\nx",
         "x", "", 201, false},
        {"HTTP/1.1 307 T\r\nLOCATION:\t/there \r\nContent-Length: 0\r\n\r\n", "", "/there", 307, false},
        {"HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\nContent-Length: 3\r\n\r\n5;x=y\r\nhello\r\n00B\r\n, and "
         "more.\r\n0\r\nTrailer: x\r\n\r\n",
         "hello, and more.", "", 200, false},
        {"HTTP/1.1 500 Oops\r\n\r\nuntil the end", "until the end", "", 500, true},
        {"HTTP/1.1 500 Oops\r\nX:\r\n\r\n", "", "", 500, true},
    };

    for (size_t i = 0; i < countof(responses); i++)
        expect_parsed(&responses[i]);
    bytes_clear(&body);
}
END_TEST

START_TEST(other_protocols_are_malformed)
{
    static const char *const wrong[] = {
        "RFD1",
        "h",
        "HTTP/2 200 OK\r\n\r\n",
        "HTTP/1.1 20 OK\r\n\r\n",
        "HTTP/1.1 2x0 OK\r\n\r\n",
        "HTTP/1.1 2000 OK\r\n\r\n",
        "HTTP/1.1 099 OK\r\n\r\n",
        "HTTP/1.1 600 OK\r\n\r\n",
        "HTTP/1.1 101 Switching\r\n\r\n",
        "HTTP/1.1 200 OK\r\nno colon\r\n\r\n",
        "HTTP/1.1 200 OK\r\n: no name\r\n\r\n",
        "HTTP/1.1 200 OK\r\nA: b\r\n folded\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nxx",
        "HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: \r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 65537\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 18446744073709551616\r\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip, chunked\r\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n-1\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n10001\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffffff\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nab\r\n",
    };

    for (size_t i = 0; i < countof(wrong); i++)
        ck_assert_msg(parse(wrong[i], false) == ERR_MALFORMED, "%s", wrong[i]);
    bytes_clear(&body);
}
END_TEST

START_TEST(heads_and_bodies_have_limits)
{
    size_t size = 3 * HTTP_RESPONSE_BODY_MAX;
    char *raw = malloc(size + 1);
    struct http_response a;
    size_t head;

    memset(raw, 'x', size);
    raw[size] = '\0';
    head = (size_t)sprintf(raw, "HTTP/1.1 200 OK\r\nX: ");
    raw[head] = 'x';
    ck_assert_int_eq(parse_bytes(view_of(raw, HTTP_HEAD_MAX_BYTES), false, &a), HTTP_INCOMPLETE);
    ck_assert_int_eq(parse_bytes(view_of(raw, HTTP_HEAD_MAX_BYTES + 1), false, &a), ERR_MALFORMED);
    memset(raw, 'x', size);
    head = (size_t)sprintf(raw, "HTTP/1.1 200 OK\r\n\r\n");
    raw[head] = 'x';
    ck_assert_int_eq(parse_bytes(view_of(raw, head + HTTP_RESPONSE_BODY_MAX), true, &a), 0);
    ck_assert_uint_eq(body.size, HTTP_RESPONSE_BODY_MAX);
    ck_assert_int_eq(parse_bytes(view_of(raw, head + HTTP_RESPONSE_BODY_MAX + 1), false, &a), ERR_MALFORMED);
    memset(raw, 'x', size);
    head = (size_t)sprintf(raw, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n10000\r\n");
    memcpy(raw + head + 0x10000, "\r\n1\r\nx\r\n0\r\n\r\n", 13);
    ck_assert_int_eq(parse_bytes(view_of(raw, head + 0x10000 + 13), false, &a), ERR_MALFORMED);
    free(raw);
    bytes_clear(&body);
}
END_TEST

/* ---- requests ---- */

/* A server with a script: one response for each connection, in order. Keeps the last request. */
struct server {
    int listener;
    struct address at;
    const char *responses[RESPONSES];
    unsigned count;
    size_t piece; /* bytes sent at once; 0: all */
    struct tls_context *tls;
    char asked[2048];
    pthread_t thread;
};

static void await_tls(const struct tls *t, int fd)
{
    (void)socket_await(fd, t->awaits, socket_wait_for(WAIT, -1));
}

static int hear(struct tls *t, int fd, char *to, size_t size, size_t *got)
{
    int n;

    if (t == NULL)
        return socket_read_some(fd, to, size, socket_wait_for(WAIT, -1), got);
    while ((n = tls_read(t, to, size)) == ERR_TIMEOUT)
        await_tls(t, fd);
    *got = n > 0 ? (size_t)n : 0;
    return n > 0 ? 0 : n;
}

static ssize_t say(struct tls *t, int fd, const char *data, size_t size)
{
    return t == NULL ? send(fd, data, size, MSG_NOSIGNAL) : tls_write(t, data, size);
}

static void serve_one(struct server *s, const char *response)
{
    struct tls *t = NULL;
    size_t at = 0;
    size_t got = 0;
    int fd = -1;

    if (loopback_accept(s->listener, WAIT, &fd) != 0)
        return;
    if (s->tls != NULL)
        t = tls_accept(s->tls, fd);
    while (at < sizeof s->asked - 1 && hear(t, fd, s->asked + at, sizeof s->asked - 1 - at, &got) == 0) {
        const char *end;

        at += got;
        s->asked[at] = '\0';
        end = strstr(s->asked, "\r\n\r\n");
        if (end != NULL && (strstr(s->asked, "Content-Length: 0") != NULL || end[4] != '\0'))
            break;
    }
    for (size_t sent = 0, size = strlen(response); sent < size;) {
        size_t piece = s->piece != 0 && s->piece < size - sent ? s->piece : size - sent;

        if (say(t, fd, response + sent, piece) < 0)
            break;
        sent += piece;
        if (s->piece != 0)
            usleep(100);
    }
    if (t != NULL)
        tls_finish(t);
    tls_free(t);
    socket_close(fd);
}

static void *server_main(void *arg)
{
    struct server *s = arg;

    for (unsigned i = 0; i < s->count; i++)
        serve_one(s, s->responses[i]);
    return NULL;
}

static void server_listen(struct server *s)
{
    *s = (struct server){};
    s->listener = loopback_listen(&s->at);
}

static void server_says(struct server *s, const char *response)
{
    ck_assert_uint_lt(s->count, RESPONSES);
    s->responses[s->count++] = response;
}

static void server_run(struct server *s)
{
    ck_assert_int_eq(pthread_create(&s->thread, NULL, server_main, s), 0);
}

static void server_stop(struct server *s)
{
    shutdown(s->listener, SHUT_RDWR);
    pthread_join(s->thread, NULL);
    socket_close(s->listener);
}

struct result {
    int err, status;
    struct address from;
    char text[256];
    struct why why;
};

static struct result call(const struct address *to, const char *request, int timeout_ms)
{
    struct result r = {};
    struct http_call c = {"POST", "/join", *to, NULL, clock_now_ms() + (uint64_t)timeout_ms};
    struct bytes response;

    bytes_init(&response, HTTP_RESPONSE_BODY_MAX);
    bytes_append_text(&response, "left over from before");
    r.status = http_call(&c, view_of_text(request), &response, &r.why);
    r.err = r.status < 0 ? r.status : 0;
    r.from = c.to;
    if (response.size > 0 && response.size < sizeof r.text)
        memcpy(r.text, response.data, response.size);
    bytes_clear(&response);
    return r;
}

/* Sends a request to a server with just this response. */
static struct result call_one(const char *response, size_t piece)
{
    struct server s;
    struct result r;

    server_listen(&s);
    s.piece = piece;
    server_says(&s, response);
    server_run(&s);
    r = call(&s.at, "{}", WAIT);
    server_stop(&s);
    return r;
}

START_TEST(a_request_has_all_headers_and_its_response_is_returned)
{
    struct server s;
    struct result r;
    char host[64];

    server_listen(&s);
    server_says(&s, "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ndone");
    server_run(&s);
    r = call(&s.at, "{\"name\":\"x\"}", WAIT);
    server_stop(&s);
    ck_assert_int_eq(r.err, 0);
    ck_assert_int_eq(r.status, 200);
    ck_assert_str_eq(r.text, "done");
    ck_assert_uint_eq(r.from.port, s.at.port);
    ck_assert_ptr_eq(strstr(s.asked, "POST /join HTTP/1.1\r\n"), s.asked);
    snprintf(host, sizeof host, "\r\nHost: 127.0.0.1:%u\r\n", (unsigned)s.at.port);
    ck_assert_ptr_nonnull(strstr(s.asked, host));
    ck_assert_ptr_nonnull(strstr(s.asked, "\r\nContent-Length: 12\r\n"));
    ck_assert_ptr_nonnull(strstr(s.asked, "\r\nConnection: close\r\n"));
    ck_assert_ptr_nonnull(strstr(s.asked, "\r\n\r\n{\"name\":\"x\"}"));
}
END_TEST

START_TEST(responses_may_have_any_framing_and_come_in_pieces)
{
    static const char *const same[] = {
        "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n",
        "HTTP/1.1 200 OK\r\n\r\nhello",
    };

    for (size_t i = 0; i < countof(same); i++) {
        for (size_t piece = 0; piece < 3; piece++) {
            struct result r = call_one(same[i], piece);

            ck_assert_msg(r.err == 0, "%s", r.why.text);
            ck_assert_str_eq(r.text, "hello");
        }
    }
}
END_TEST

START_TEST(an_error_status_is_a_response)
{
    struct result r = call_one("HTTP/1.1 409 Conflict\r\nContent-Length: 2\r\n\r\nno", 0);

    ck_assert_int_eq(r.err, 0);
    ck_assert_int_eq(r.status, 409);
    ck_assert_str_eq(r.text, "no");
    r = call_one("HTTP/1.1 307 Go\r\nContent-Length: 0\r\n\r\n", 0); /* no Location */
    ck_assert_int_eq(r.err, 0);
    ck_assert_int_eq(r.status, 307);
}
END_TEST

START_TEST(a_redirection_is_followed_with_method_and_body)
{
    struct server a, b;
    struct result r;
    char location[256];

    server_listen(&a);
    server_listen(&b);
    snprintf(location, sizeof location,
             "HTTP/1.1 307 Go\r\nLocation: http://127.0.0.1:%u/there?x=%%2F\r\nContent-Length: 4\r\n\r\ngone",
             (unsigned)b.at.port);
    server_says(&a, location);
    server_says(&b, "HTTP/1.1 308 Go\r\nLocation: /here\r\nContent-Length: 0\r\n\r\n");
    server_says(&b, "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nhome");
    server_run(&a);
    server_run(&b);
    r = call(&a.at, "{\"a\":1}", WAIT);
    server_stop(&a);
    server_stop(&b);
    ck_assert_msg(r.err == 0, "%s", r.why.text);
    ck_assert_str_eq(r.text, "home");
    ck_assert_uint_eq(r.from.port, b.at.port);
    ck_assert_ptr_eq(strstr(b.asked, "POST /here HTTP/1.1\r\n"), b.asked);
    ck_assert_ptr_nonnull(strstr(b.asked, "\r\n\r\n{\"a\":1}"));
}
END_TEST

START_TEST(redirection_loops_and_long_chains_end)
{
    static const char *const ways[] = {"/1", "/2", "/3", "/4", "/5", "/6"};
    char responses[6][128];
    struct server s;
    struct result r;

    server_listen(&s);
    for (int i = 0; i < RESPONSES; i++)
        server_says(&s, "HTTP/1.1 307 Go\r\nLocation: /join\r\nContent-Length: 0\r\n\r\n");
    server_run(&s);
    r = call(&s.at, "{}", WAIT);
    server_stop(&s);
    ck_assert_int_eq(r.err, ERR_UNREACHABLE);
    ck_assert_msg(strstr(r.why.text, "redirect loop") != NULL, "%s", r.why.text);
    server_listen(&s);
    for (int i = 0; i < 6; i++) {
        snprintf(responses[i], sizeof responses[i], "HTTP/1.1 307 Go\r\nLocation: %s\r\nContent-Length: 0\r\n\r\n",
                 ways[i]);
        server_says(&s, responses[i]);
    }
    server_run(&s);
    r = call(&s.at, "{}", WAIT);
    server_stop(&s);
    ck_assert_int_eq(r.err, ERR_UNREACHABLE);
    /* five redirections were followed */
    ck_assert_ptr_eq(strstr(s.asked, "POST /5 HTTP/1.1\r\n"), s.asked);
}
END_TEST

START_TEST(a_redirection_to_another_scheme_is_malformed)
{
    static const char *const wrong[] = {"ftp://h/",    "h:1/x",        "http://",      "http:///x", "http://h:0/",
                                        "http://h:x/", "http://a b/",  "http://u@h/x", "/a b",      "/a\x01",
                                        "?x",          "http://h:1?x", "http://[::1/"};

    for (size_t i = 0; i < countof(wrong); i++) {
        char response[256];
        struct result r;

        snprintf(response, sizeof response, "HTTP/1.1 307 Go\r\nLocation: %s\r\nContent-Length: 0\r\n\r\n", wrong[i]);
        r = call_one(response, 0);
        ck_assert_msg(r.err == ERR_MALFORMED, "%s: %d %s", wrong[i], r.err, r.why.text);
    }
}
END_TEST

/* A server with a certificate for 127.0.0.1, which the client trusts. */
static void server_with_tls(struct server *s)
{
    const char *certificate = certificate_make(NULL, "IP:127.0.0.1", 3600);
    struct tls_context *trust = NULL;
    struct why why = {};

    signal(SIGPIPE, SIG_IGN);
    server_listen(s);
    s->at.tls = true;
    ck_assert_msg(tls_context_new(&(struct tls_files){.certificate = certificate}, &s->tls, &why) == 0, "%s", why.text);
    ck_assert_msg(tls_context_new(&(struct tls_files){.ca = certificate}, &trust, &why) == 0, "%s", why.text);
    http_call_trust(trust);
}

START_TEST(an_https_address_is_asked_with_tls)
{
    struct server s;
    struct result r;

    server_with_tls(&s);
    server_says(&s, "HTTP/1.1 200 OK\r\n\r\nhello, until the end");
    server_run(&s);
    r = call(&s.at, "{\"a\":1}", WAIT);
    server_stop(&s);
    ck_assert_msg(r.err == 0, "%s", r.why.text);
    ck_assert_str_eq(r.text, "hello, until the end");
    ck_assert(r.from.tls);
    ck_assert_ptr_nonnull(strstr(s.asked, "\r\n\r\n{\"a\":1}"));
    tls_context_free(s.tls);
}
END_TEST

/* A port that speaks TLS alone answers a plain request with 400 and its URL. */
START_TEST(a_response_may_lead_to_https)
{
    static const int statuses[] = {307, 400};

    for (size_t i = 0; i < 2; i++) {
        struct server plain, s;
        char response[256];
        struct result r;

        server_listen(&plain);
        server_with_tls(&s);
        snprintf(response, sizeof response,
                 "HTTP/1.1 %d X\r\nLocation: https://127.0.0.1:%u/there\r\nContent-Length: 0\r\n\r\n", statuses[i],
                 (unsigned)s.at.port);
        server_says(&plain, response);
        server_says(&s, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok");
        server_run(&plain);
        server_run(&s);
        r = call(&plain.at, "{}", WAIT);
        server_stop(&plain);
        server_stop(&s);
        ck_assert_msg(r.err == 0, "%s", r.why.text);
        ck_assert_str_eq(r.text, "ok");
        ck_assert_ptr_eq(strstr(s.asked, "POST /there HTTP/1.1\r\n"), s.asked);
        tls_context_free(s.tls);
    }
}
END_TEST

START_TEST(a_server_that_is_not_trusted_is_named_with_the_reason)
{
    struct server s;
    struct result r;

    server_with_tls(&s);
    http_call_trust(NULL); /* the system's CAs */
    server_says(&s, "");
    server_run(&s);
    r = call(&s.at, "{}", WAIT);
    server_stop(&s);
    ck_assert_int_eq(r.err, ERR_UNREACHABLE);
    ck_assert_msg(strstr(r.why.text, "POST https://127.0.0.1:") != NULL, "%s", r.why.text);
    ck_assert_msg(strstr(r.why.text, "/join: self-signed certificate; its certificate must be valid") != NULL, "%s",
                  r.why.text);
    tls_context_free(s.tls);
}
END_TEST

START_TEST(other_protocols_and_early_ends_are_distinguished)
{
    struct result r = call_one("220 mail.example ESMTP\r\n", 0);

    ck_assert_int_eq(r.err, ERR_MALFORMED);
    ck_assert_msg(strstr(r.why.text, "/join") != NULL, "%s", r.why.text);
    r = call_one("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhell", 0);
    ck_assert_int_eq(r.err, ERR_CLOSED);
    r = call_one("", 0);
    ck_assert_int_eq(r.err, ERR_CLOSED);
}
END_TEST

START_TEST(unreachable_and_silent_servers_are_named)
{
    struct address at;
    char text[ADDRESS_MAX];
    int listener = loopback_listen(&at);
    struct result r = call(&at, "{}", 80);

    ck_assert_int_eq(r.err, ERR_TIMEOUT);
    socket_close(listener);
    r = call(&at, "{}", WAIT);
    ck_assert_int_eq(r.err, ERR_UNREACHABLE);
    address_format(&at, text, sizeof text);
    ck_assert_msg(strstr(r.why.text, text) != NULL, "%s", r.why.text);
}
END_TEST

START_TEST(an_endless_response_is_rejected)
{
    static const char chunk[] = "1;aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\r\nx\r\n";
    struct bytes response;
    struct result r;

    bytes_init(&response, 1 << 20);
    bytes_append_text(&response, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
    while (response.size < 900000)
        bytes_append_text(&response, chunk);
    bytes_append_char(&response, '\0');
    r = call_one((const char *)response.data, 0);
    ck_assert_int_eq(r.err, ERR_MALFORMED);
    bytes_clear(&response);
}
END_TEST

START_TEST(an_invalid_path_is_refused)
{
    struct address at = {.host = "127.0.0.1", .port = 9};
    struct why why;
    struct bytes b;

    bytes_init(&b, HTTP_RESPONSE_BODY_MAX);
    ck_assert_int_eq(http_call(&(struct http_call){"GET", "join", at, NULL, 0}, view_of(NULL, 0), &b, &why),
                     ERR_INVALID);
    ck_assert_int_eq(http_call(&(struct http_call){"GET", "/a\r\nX: y", at, NULL, 0}, view_of(NULL, 0), &b, &why),
                     ERR_INVALID);
    bytes_clear(&b);
}
END_TEST

/* ---- requests at the port for members ---- */

static struct http_peer_request asked;

static int parse_request(const char *text)
{
    return http_request_parse(view_of_text(text), &asked);
}

START_TEST(a_request_is_parsed_when_it_is_complete)
{
    static const char text[] = "POST /a?b HTTP/1.1\r\nHost: h\r\ncontent-LENGTH: 3\r\n\r\nxyz";

    for (size_t size = 0; size < strlen(text); size++)
        ck_assert_int_eq(http_request_parse(view_of(text, size), &asked), HTTP_INCOMPLETE);
    ck_assert_int_eq(parse_request(text), 0);
    ck_assert(view_equal(asked.method, view_of_text("POST")));
    ck_assert(view_equal(asked.target, view_of_text("/a?b")));
    ck_assert(view_equal(asked.body, view_of_text("xyz")));
    ck_assert_int_eq(parse_request("GET /a HTTP/1.1\r\n\r\n"), 0);
    ck_assert_uint_eq(asked.body.size, 0);
}
END_TEST

START_TEST(an_unusual_request_line_has_the_root_as_its_target)
{
    static const char *const requests[] = {"GET \r\n\r\n",    "GET /a\tb HTTP/1.1\r\n", "GET http://x/ HTTP/1.1\r\n",
                                           "GET /no-end\r\n", "POST  / HTTP/1.1\r\n",   "POSTX\r\n\r\n"};

    for (size_t i = 0; i < countof(requests); i++) {
        ck_assert_int_ge(parse_request(requests[i]), 0);
        ck_assert_msg(view_equal(asked.target, view_of_text("/")), "%s", requests[i]);
    }
}
END_TEST

START_TEST(a_request_that_is_too_large_or_in_chunks_is_malformed)
{
    char large[HTTP_REQUEST_MAX + 1] = "GET /";

    ck_assert_int_eq(parse_request("POST /a HTTP/1.1\r\nContent-Length: 5000\r\n\r\n"), ERR_MALFORMED);
    ck_assert_int_eq(parse_request("POST /a HTTP/1.1\r\nContent-Length: -1\r\n\r\n"), ERR_MALFORMED);
    ck_assert_int_eq(parse_request("POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"), ERR_MALFORMED);
    memset(large + 5, 'x', HTTP_REQUEST_MAX - 5);
    ck_assert_int_eq(parse_request(large), ERR_MALFORMED);
}
END_TEST

TEST_MAIN("http_call", responses_are_parsed_and_every_prefix_is_incomplete, other_protocols_are_malformed,
          heads_and_bodies_have_limits, a_request_has_all_headers_and_its_response_is_returned,
          responses_may_have_any_framing_and_come_in_pieces, an_error_status_is_a_response,
          a_redirection_is_followed_with_method_and_body, redirection_loops_and_long_chains_end,
          a_redirection_to_another_scheme_is_malformed, an_https_address_is_asked_with_tls,
          a_response_may_lead_to_https, a_server_that_is_not_trusted_is_named_with_the_reason,
          other_protocols_and_early_ends_are_distinguished, unreachable_and_silent_servers_are_named,
          an_endless_response_is_rejected, an_invalid_path_is_refused, a_request_is_parsed_when_it_is_complete,
          an_unusual_request_line_has_the_root_as_its_target, a_request_that_is_too_large_or_in_chunks_is_malformed)

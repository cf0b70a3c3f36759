/* The beginning of a connection: greetings and refusals. */
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "../suite.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "two_ends.h"

/* Accepts a connection that has sent `data`. */
static enum err accept_bytes(const void *data, size_t size, int timeout_ms)
{
    struct link *l = link_new();
    struct hello hello;
    int client, server;
    enum err err;

    loopback_pair(&client, &server);
    loopback_send(client, data, size);
    err = link_accept(l, server, NULL, timeout_ms, &hello);
    ck_assert(link_is_open(l) == (err == 0));
    socket_close(client);
    link_free(l);
    return err;
}

static void send_frame(int fd, enum frame_type type, struct view payload)
{
    uint8_t header[FRAME_HEADER_SIZE];

    frame_header_encode(type, (uint32_t)payload.size, checksum(payload.data, payload.size, 0), header);
    loopback_send(fd, header, sizeof header);
    loopback_send(fd, payload.data, payload.size);
}

START_TEST(a_greeting_identifies_both_ends)
{
    struct host h;
    struct link *l = a_pair(&h);

    ck_assert(link_is_open(l));
    ck_assert(link_is_open(h.link));
    ck_assert_uint_eq(h.hello.cluster, 77);
    ck_assert_uint_eq(h.hello.from, 1);
    ck_assert_uint_eq(h.hello.to, 2);
    ck_assert_str_eq(h.hello.name, "one");
    ck_assert_str_eq(h.hello.peer, "localhost:14001");
    end_pair(&h, l);
    link_free(NULL);
}
END_TEST

START_TEST(a_refused_greeting_has_a_reason)
{
    struct host h;
    struct link *l = link_new();
    struct hello hello = a_hello();
    struct refusal refusal = {};

    host_start(&h);
    h.refusal = (struct refusal){.reason = REFUSAL_CLUSTER, .config_index = 9, .text = "not ours"};
    host_run(&h);
    ck_assert_int_eq(link_open(l, &h.at, &hello, WAIT, &refusal), ERR_REFUSED);
    ck_assert_int_eq(refusal.reason, REFUSAL_CLUSTER);
    ck_assert_uint_eq(refusal.config_index, 9);
    ck_assert_str_eq(refusal.text, "not ours");
    ck_assert(!link_is_open(l));
    host_join(&h);
    ck_assert(!link_is_open(h.link));
    end_pair(&h, l);
}
END_TEST

/* Release 0.9.0 sends it before the whole one. */
START_TEST(a_short_expectation_is_skipped)
{
    const struct expectation sent = {.name = "one", .peer = "a:1"};
    const struct hello hello = a_hello();
    bytes_auto_t greeting = {.limit = FRAME_GREETING_MAX}, whole = {.limit = FRAME_GREETING_MAX};
    struct link *l = link_new();
    struct expectation received = {};
    int client, server;

    hello_encode(&hello, &greeting);
    expectation_encode(&sent, &whole);
    loopback_pair(&client, &server);
    send_frame(client, FRAME_HELLO, bytes_view(&greeting));
    send_frame(client, FRAME_EXPECTATION,
               view_of(whole.data, whole.size - sizeof sent.cluster_token - strlen(sent.peer) - sizeof(uint32_t)));
    send_frame(client, FRAME_EXPECTATION, bytes_view(&whole));
    ck_assert_int_eq(link_accept(l, server, NULL, WAIT, &(struct hello){}), 0);
    link_refuse_cluster(l, &(struct refusal){.reason = REFUSAL_CLUSTER}, WAIT, &received);
    ck_assert_str_eq(received.peer, sent.peer);
    socket_close(client);
    link_free(l);
}
END_TEST

START_TEST(a_welcome_from_another_or_with_another_version_is_malformed)
{
    static const struct welcome wrong[] = {{.version = PROTOCOL_VERSION_MAX, .id = 3},
                                           {.version = PROTOCOL_VERSION_MAX + 1, .id = 2}};

    for (int i = 0; i < 2; i++) {
        struct host h;
        struct link *l = link_new();
        struct hello hello = a_hello();
        struct refusal refusal;

        host_start(&h);
        h.welcome = wrong[i];
        host_run(&h);
        ck_assert_int_eq(link_open(l, &h.at, &hello, WAIT, &refusal), ERR_MALFORMED);
        host_join(&h);
        end_pair(&h, l);
    }
}
END_TEST

START_TEST(an_unanswered_hello_times_out)
{
    struct address at;
    int listener = loopback_listen(&at);
    struct link *l = link_new();
    struct hello hello = a_hello();
    struct refusal refusal;
    uint64_t begun = clock_now_ms();

    ck_assert_int_eq(link_open(l, &at, &hello, 80, &refusal), ERR_TIMEOUT);
    ck_assert_uint_ge(clock_now_ms() - begun, 80);
    ck_assert(!link_is_open(l));
    socket_close(listener);
    ck_assert_int_eq(link_open(l, &at, &hello, WAIT, &refusal), ERR_UNREACHABLE);
    link_free(l);
}
END_TEST

START_TEST(a_connection_must_begin_with_a_hello)
{
    uint8_t raw[2048];
    size_t size = raw_hello(raw);

    ck_assert_int_eq(accept_bytes(raw, size, WAIT), 0);
    ck_assert_int_eq(accept_bytes("\x16\x03\x01\x02junk, as long as a header", FRAME_HEADER_SIZE, WAIT),
                     ERR_MALFORMED); /* TLS */
    ck_assert_int_eq(accept_bytes("RFD2\x01\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 24, WAIT), ERR_MALFORMED);
    size = raw_frame(FRAME_MESSAGE, view_of_text("x"), raw);
    ck_assert_int_eq(accept_bytes(raw, size, WAIT), ERR_MALFORMED);
    size = raw_frame(FRAME_HELLO, view_of_text("no hello"), raw);
    ck_assert_int_eq(accept_bytes(raw, size, WAIT), ERR_MALFORMED);
    size = raw_hello(raw);
    raw[size - 1] ^= 1;
    ck_assert_int_eq(accept_bytes(raw, size, WAIT), ERR_IN_TRANSIT);
    ck_assert_int_eq(accept_bytes(raw, size - 1, 50), ERR_TIMEOUT);
    ck_assert_int_eq(accept_bytes(raw, 3, 50), ERR_TIMEOUT);
}
END_TEST

START_TEST(large_frames_are_refused_before_the_greeting)
{
    static const uint32_t sizes[] = {FRAME_GREETING_MAX + 1, FRAME_PAYLOAD_MAX, INT32_MAX, UINT32_MAX - 24, UINT32_MAX};

    for (size_t i = 0; i < countof(sizes); i++) {
        uint8_t header[FRAME_HEADER_SIZE];

        frame_header_encode(FRAME_HELLO, sizes[i], 0, header);
        ck_assert_int_eq(accept_bytes(header, sizeof header, WAIT), ERR_MALFORMED);
    }
}
END_TEST

START_TEST(a_slow_hello_does_not_extend_the_deadline)
{
    struct link *l = link_new();
    struct hello hello;
    uint8_t raw[FRAME_HEADER_SIZE + FRAME_GREETING_MAX] = {}; /* it would take 20 s */
    struct dripper d = {.bytes = sizeof raw, .data = raw};
    int server;
    pthread_t thread;

    frame_header_encode(FRAME_HELLO, FRAME_GREETING_MAX, 0, raw);
    loopback_pair(&d.fd, &server);
    pthread_create(&thread, NULL, drip, &d);
    ck_assert_int_eq(link_accept(l, server, NULL, 100, &hello), ERR_TIMEOUT);
    pthread_join(thread, NULL);
    socket_close(d.fd);
    link_free(l);
}
END_TEST

TEST_MAIN("greeting", a_greeting_identifies_both_ends, a_refused_greeting_has_a_reason, a_short_expectation_is_skipped,
          a_welcome_from_another_or_with_another_version_is_malformed, an_unanswered_hello_times_out,
          a_connection_must_begin_with_a_hello, large_frames_are_refused_before_the_greeting,
          a_slow_hello_does_not_extend_the_deadline)

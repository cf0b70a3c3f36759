/* Timeouts grow with the round trip that TCP reports. The other end never responds, so each test
 * checks that a timeout does not come too early. */
#include <linux/tcp.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "../suite.h"
#include "base/clock.h"
#include "net/http_call.h"
#include "net/limits.h"
#include "net/link.h"

#define TIMEOUT_MS    50
#define ROUND_TRIP_MS 40
#define EXTENDED_MS   (TIMEOUT_MS + SOCKET_HANDSHAKE_ROUND_TRIPS * ROUND_TRIP_MS)

/* Makes every connection that TCP has measured look distant. */
int getsockopt(int fd, int level, int optname, void *optval, socklen_t *optlen)
{
    const int result = (int)syscall(SYS_getsockopt, fd, level, optname, optval, optlen);
    struct tcp_info *info = optval;

    if (result != 0 || level != IPPROTO_TCP || optname != TCP_INFO)
        return result;
    if (info->tcpi_min_rtt != UINT32_MAX)
        info->tcpi_min_rtt = ROUND_TRIP_MS * 1000;
    return 0;
}

static int listen_silently(struct address *at)
{
    int fd = -1;

    *at = (struct address){.host = "127.0.0.1", .port = socket_reserve_port()};
    ck_assert_int_eq(socket_listen(at->host, at->port, &fd, NULL), 0);
    return fd;
}

START_TEST(a_handshake_gets_time_for_its_round_trips)
{
    struct address at;
    const int listener = listen_silently(&at);
    struct link *l = link_new();
    struct refusal refusal;
    const uint64_t began = clock_now_ms();

    link_set_secret(l, &(struct secret){.count = 1});
    ck_assert_int_eq(link_open(l, &at, &(struct hello){.from = 1}, TIMEOUT_MS, &refusal), ERR_TIMEOUT);
    ck_assert_uint_ge(clock_now_ms() - began, EXTENDED_MS);
    link_free(l);
    socket_close(listener);
}
END_TEST

START_TEST(an_http_call_gets_time_for_its_round_trips)
{
    const uint64_t began = clock_now_ms();
    struct http_call call = {"GET", "/", .until_ms = began + TIMEOUT_MS};
    const int listener = listen_silently(&call.to);
    struct bytes body = {.limit = HTTP_RESPONSE_BODY_MAX};

    ck_assert_int_eq(http_call(&call, view_of_text(""), &body, NULL), ERR_TIMEOUT);
    ck_assert_uint_ge(clock_now_ms() - began, EXTENDED_MS);
    ck_assert_uint_eq(call.until_ms, began + EXTENDED_MS);
    socket_close(listener);
}
END_TEST

START_TEST(only_an_attempt_that_has_succeeded_late_extends_the_next)
{
    struct address at;
    const int listener = listen_silently(&at);
    const struct socket_wait forever = socket_wait_for(-1, -1);
    struct socket_attempt late;
    int fd = -1;

    ck_assert_int_eq(listen(listener, 0), 0); /* the kernel ignores all but the first connection */
    ck_assert_int_eq(socket_connect(&at, forever, &late.fd), 0);
    ck_assert_int_eq(socket_await(listener, POLLIN, forever), 0);
    const uint64_t began = clock_now_ms();
    const struct socket_wait w = socket_wait_for(TIMEOUT_MS, -1);

    ck_assert_int_eq(socket_reconnect(&at, w, &late, &fd), ERR_TIMEOUT);
    ck_assert_uint_ge(clock_now_ms() - began, EXTENDED_MS);
    ck_assert_int_ge(late.fd, 0);
    ck_assert_uint_eq(socket_allow_for_distance(late.fd, w).until_ms, w.until_ms);
    socket_clear_attempt(&late);
    socket_close(listener);
}
END_TEST

TEST_MAIN("distance", a_handshake_gets_time_for_its_round_trips, an_http_call_gets_time_for_its_round_trips,
          only_an_attempt_that_has_succeeded_late_extends_the_next)

/* The network of raftd dev, with one connection from a to b, in virtual time. */
#include "dev/network.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../suite.h"

#define LATENCY_MS 250
#define CLOSE_MS   (LATENCY_MS * LESSON_CLOSE_LATENCIES)

static struct network network;
static int sender, receiver;

/* Returns the timeout of the next poll. */
static int run_at(uint64_t now)
{
    struct pollfd fds[2];

    (void)network_prepare_poll(&network, now, fds);
    ck_assert_int_ge(poll(fds, (nfds_t)2 * network.count, 0), 0);
    network_advance(&network, now, fds);
    return network_prepare_poll(&network, now, fds);
}

static void put(int fd, const char *text)
{
    ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
}

static const char *arrived(int fd)
{
    static char text[32];

    memset(text, 0, sizeof text);
    return read(fd, text, sizeof text - 1) == 0 ? "closed" : text;
}

/* The handshake is not delayed. */
static void connect_members(void)
{
    int near[2], far[2];

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, near), 0);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, far), 0);
    sender = near[0];
    receiver = far[0];
    network_clear(&network);
    network = (struct network){.latency_ms = LATENCY_MS};
    network_add(&network, (struct network_route){.from = 0, .to = 1}, (int[]){near[1], far[1]});
    put(sender, "hello");
    run_at(0);
    ck_assert_str_eq(arrived(receiver), "hello");
    put(receiver, "welcome");
    ck_assert_int_eq(run_at(0), -1);
    ck_assert_str_eq(arrived(sender), "welcome");
}

START_TEST(messages_overlap_and_keep_their_order)
{
    connect_members();
    put(sender, "1");
    ck_assert_int_eq(run_at(0), LATENCY_MS);
    put(sender, "2");
    run_at(10);
    network.latency_ms = 0;
    put(sender, "3");
    run_at(LATENCY_MS - 1);
    ck_assert_str_eq(arrived(receiver), "");
    ck_assert_int_eq(run_at(LATENCY_MS), 10);
    ck_assert_str_eq(arrived(receiver), "1");
    run_at(LATENCY_MS + 10);
    ck_assert_str_eq(arrived(receiver), "23");
}
END_TEST

START_TEST(a_stream_does_not_continue_after_a_gap)
{
    connect_members();
    put(sender, "in transit");
    run_at(0);
    network.is_cut[0][1] = true;
    ck_assert_int_eq(run_at(LATENCY_MS), -1);
    ck_assert_str_eq(arrived(sender), "");
    network.is_cut[0][1] = false;
    put(sender, "after the gap");
    run_at(1000);
    ck_assert_str_eq(arrived(sender), "closed");
    run_at(1000 + CLOSE_MS);
    ck_assert_str_eq(arrived(receiver), "closed");
}
END_TEST

START_TEST(a_close_is_delayed_and_does_not_cross_a_cut)
{
    connect_members();
    close(sender);
    ck_assert_int_eq(run_at(0), LATENCY_MS + CLOSE_MS);
    network.is_cut[0][1] = true;
    ck_assert_int_eq(run_at(LATENCY_MS + CLOSE_MS), -1);
    ck_assert_str_eq(arrived(receiver), "");
    network.is_cut[0][1] = false;
    run_at(LATENCY_MS + CLOSE_MS);
    ck_assert_str_eq(arrived(receiver), "closed");
}
END_TEST

START_TEST(a_refusal_arrives_before_the_close)
{
    connect_members();
    put(receiver, "refused");
    close(receiver);
    run_at(0);
    run_at(0);
    ck_assert_str_eq(arrived(sender), "refused");
    ck_assert_str_eq(arrived(sender), "closed");
}
END_TEST

START_TEST(a_paused_receiver_blocks_the_sender_and_loses_nothing)
{
    static char block[NETWORK_READ_BYTES];
    ssize_t in_transit = 0, size;

    connect_members();
    network.latency_ms = 0;
    while ((size = write(sender, block, sizeof block)) > 0) {
        in_transit += size;
        ck_assert_int_lt(in_transit, (ssize_t)2 * NETWORK_QUEUE_BYTES);
        run_at(0);
    }
    while ((size = read(receiver, block, sizeof block)) > 0) {
        in_transit -= size;
        run_at(0);
    }
    ck_assert_int_eq(in_transit, 0);
}
END_TEST

TEST_MAIN("dev_network", messages_overlap_and_keep_their_order, a_stream_does_not_continue_after_a_gap,
          a_close_is_delayed_and_does_not_cross_a_cut, a_refusal_arrives_before_the_close,
          a_paused_receiver_blocks_the_sender_and_loses_nothing)

/* Long reads hold up no shorter ones, and end when their client no longer waits.
 *
 * The read of a range that begins with ENDLESS is repeated within its budget, as if the range had
 * no end. So no test depends on the speed of the machine. */
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../suite.h"
#include "base/clock.h"
#include "etcd_test.h"

#define ENDLESS "endless"
/* Up to "f". A sorted range is read by steps. */
#define ENDLESS_JSON "{\"key\":\"ZW5kbGVzcw==\", \"range_end\":\"Zg==\", \"sort_target\":\"MOD\"}"
#define LONG_THREADS 2
#define CLIENTS      8
#define MEDIUM_KEYS  5000 /* too many for the pool of short reads */

static atomic_uint long_reads; /* under way, in the pool without a limit of work */
static atomic_uint timed_out;  /* reads that have reached their deadline there */
static atomic_bool has_end;

/* The linker sends the calls of service_read_txn here (Makefile.inc). */
typedef void read_txn(struct node *n, uint64_t index, struct view steps, struct budget *budget, struct bytes *output,
                      struct service_result *r);
read_txn real_read_txn __asm__("__real_service_read_txn");
read_txn repeated_read_txn __asm__("__wrap_service_read_txn");

void repeated_read_txn(struct node *n, uint64_t index, struct view steps, struct budget *budget, struct bytes *output,
                       struct service_result *r)
{
    const bool is_endless = memmem(steps.data, steps.size, ENDLESS, strlen(ENDLESS)) != NULL;
    const unsigned is_long = budget->work_max == BUDGET_NO_LIMIT;

    long_reads += is_long;
    do {
        if (is_long)
            usleep(1000);
        bytes_reset(output);
        real_read_txn(n, index, steps, budget, output, r);
    } while (is_endless && r->code == SERVICE_OK && !has_end);
    if (clock_now_ms() >= budget->until_ms)
        timed_out++;
    long_reads -= is_long;
}

static void start_with_endless_range(void)
{
    has_end = false;
    timed_out = 0;
    start_member();
    put(ENDLESS, letters(VALUE_MAX));
}

static void await_long_reads(unsigned count)
{
    const uint64_t until_ms = clock_now_ms() + TIMEOUT_MS;

    while (long_reads != count && clock_now_ms() < until_ms)
        usleep(1000);
    ck_assert_uint_eq(long_reads, count);
}

/* Returns the socket. `headers` are whole lines. */
static int ask_endless(const char *headers)
{
    const uint16_t port = (uint16_t)strtoul(strrchr(member->options.client, ':') + 1, NULL, 10);
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ck_assert_int_eq(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_gt(dprintf(fd, "POST /v3/kv/range HTTP/1.1\r\nHost: localhost\r\n%sContent-Length: %zu\r\n\r\n%s",
                             headers, strlen(ENDLESS_JSON), ENDLESS_JSON),
                     0);
    return fd;
}

static void expect_text(int fd, const char *text)
{
    char received[32] = "";

    ck_assert_int_gt(recv(fd, received, strlen(text), MSG_WAITALL), 0);
    ck_assert_str_eq(received, text);
}

static void expect_last_text(int fd, const char *text)
{
    expect_text(fd, text);
    close(fd);
}

/* Sets the keys "k/0" and so on. */
static void put_medium_range(int lease)
{
    for (int first = 0; first < MEDIUM_KEYS; first += 100) {
        struct bytes puts = {.limit = BYTES_NO_LIMIT};

        for (int i = first; i < first + 100; i++)
            bytes_printf(&puts, "{'request_put':{'key':<k/%d>, 'lease':%d}},", i, lease);
        post("kv/txn", "{'success':[%.*s]}", (int)puts.size - 1, puts.data);
        bytes_clear(&puts);
    }
}

START_TEST(shorter_reads_and_backups_pass_long_reads)
{
    int clients[CLIENTS];

    start_with_endless_range();
    put_medium_range(0);
    for (int i = 0; i < CLIENTS; i++)
        clients[i] = ask_endless("");
    await_long_reads(LONG_THREADS);
    post("kv/range", "{'key':<x/>, 'range_end':<x0>}");
    expect("{}");
    post("kv/range", "{'key':<k/>, 'range_end':<k0>, 'min_mod_revision':1000000}");
    expect("{'count':%d}", MEDIUM_KEYS);
    post("maintenance/snapshot", "{}");
    ck_assert_ptr_nonnull(field_at("blob"));
    ck_assert_uint_eq(timed_out, 0);
    has_end = true;
    for (int i = 0; i < CLIENTS; i++)
        expect_last_text(clients[i], "HTTP/1.1 200 ");
    stop_member();
}
END_TEST

/* The rest of this response is made before the read. */
START_TEST(a_read_that_begins_again_has_one_response)
{
    start_member();
    post("lease/grant", "{'ID':7, 'TTL':3600}");
    put_medium_range(7);
    post("lease/timetolive", "{'ID':7, 'keys':true}");
    ck_assert_int_eq(number_at("grantedTTL"), 3600);
    ck_assert_uint_eq(json_array_size(field_at("keys")), MEDIUM_KEYS);
    stop_member();
}
END_TEST

START_TEST(a_read_ends_when_its_client_leaves)
{
    int client = -1;

    start_with_endless_range();
    client = ask_endless("");
    await_long_reads(1);
    close(client);
    await_long_reads(0);

    open_stream("/etcdserverpb.KV/Txn");
    send_message("{'success':[{'request_range':" ENDLESS_JSON "}]}");
    await_long_reads(1);
    close_stream();
    await_long_reads(0);
    ck_assert_uint_eq(timed_out, 0);
    stop_member();
}
END_TEST

START_TEST(a_client_that_closes_only_its_side_gets_the_response)
{
    int client = -1;

    start_with_endless_range();
    client = ask_endless("");
    ck_assert_int_eq(shutdown(client, SHUT_WR), 0);
    expect_text(client, "HTTP/1.1 ");
    has_end = true;
    expect_last_text(client, "200 OK\r\n");
    stop_member();
}
END_TEST

START_TEST(a_read_ends_at_its_timeout_whether_it_runs_or_waits)
{
    int clients[LONG_THREADS];

    start_with_endless_range();
    expect_last_text(ask_endless("Grpc-Timeout: 300m\r\n"), "HTTP/1.1 504 ");
    clients[0] = ask_endless("Grpc-Timeout: 99999999H\r\n");
    clients[1] = ask_endless("Grpc-Timeout: soon\r\n");
    await_long_reads(LONG_THREADS);
    expect_last_text(ask_endless("Grpc-Timeout: 300000u\r\n"), "HTTP/1.1 504 ");
    has_end = true;
    for (int i = 0; i < LONG_THREADS; i++)
        expect_last_text(clients[i], "HTTP/1.1 200 ");
    stop_member();
}
END_TEST

TEST_MAIN("etcd long reads", shorter_reads_and_backups_pass_long_reads, a_read_that_begins_again_has_one_response,
          a_read_ends_when_its_client_leaves, a_client_that_closes_only_its_side_gets_the_response,
          a_read_ends_at_its_timeout_whether_it_runs_or_waits)

/* Slow, silent and many clients: whom they hold up, and for how long. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../api/client.h"
#include "../suite.h"
#include "base/clock.h"

#define LINES "Content-Type: application/x-ndjson\r\n"

/* A listing needs a worker; what a single key or this member's state takes is answered by the event
 * loop. */
static int list(struct world *w)
{
    return request_status(w, "GET", "/db/?prefix=none");
}

/* ---- slow clients: without the limits these tests would time out ---- */

static void trickle_until_responded(struct client *c)
{
    char byte;

    while (recv(c->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0) {
        send_bytes(c, "x", 1);
        wait_ms(50);
    }
}

START_TEST(a_trickled_body_is_ended)
{
    /* The event loop receives a short body, a worker a long one. */
    static const char *const heads[] = {"PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n",
                                        "POST /db/ HTTP/1.1\r\nHost: x\r\n" LINES "Content-Length: 100000\r\n\r\n"};
    struct world *w = start_world(1, &quick);

    for (size_t i = 0; i < 2; i++) {
        struct client *c = connect_client(w);

        send_text(c, heads[i]);
        trickle_until_responded(c);
        ck_assert_int_eq(receive(c, false)->status, 408);
        ck_assert_int_eq(list(w), 200);
        close_client(c);
    }
    ck_assert_uint_eq(w->fake->writes, 0);
    end_world(w);
}
END_TEST

static struct client *connect_narrow_client(struct world *w)
{
    struct client *c = connect_client(w);
    int small = 16384;

    setsockopt(c->fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof small);
    return c;
}

/* More than the kernel buffers for a connection. */
static void set_much(struct world *w, unsigned keys, size_t size)
{
    char *value = malloc(size), key[16];

    memset(value, 'v', size);
    for (unsigned i = 0; i < keys; i++) {
        snprintf(key, sizeof key, "%u", i);
        fake_set(w->node, view_of_text(key), view_of(value, size));
    }
    free(value);
}

START_TEST(a_client_that_does_not_read_is_cut_when_workers_are_short)
{
    static const struct http_limits limits = {.stall_ms = 600000,
                                              .keep_alive_ms = 600000,
                                              .body_ms = 300,
                                              .linger_ms = 100,
                                              .pressed_ms = 150,
                                              .tick_ms = 20};
    struct world *w = start_world(1, &limits);
    struct client *c = connect_narrow_client(w);

    set_much(w, 100, 200000);
    send_text(c, "GET /db/ HTTP/1.1\r\nHost: x\r\nAccept: application/x-ndjson\r\n\r\n");
    while (atomic_load(&w->apis->http->busy_workers) == 0)
        wait_ms(1);
    ck_assert_int_eq(list(w), 200); /* waits for the worker */
    ck_assert(receive(c, false)->broken);
    ck_assert_uint_eq(atomic_load(&w->apis->http->cut), 1);
    close_client(c);
    end_world(w);
}
END_TEST

START_TEST(a_client_that_does_not_read_is_cut_after_a_time)
{
    static const struct http_limits limits = {.stall_ms = 300,
                                              .keep_alive_ms = 600000,
                                              .body_ms = 600000,
                                              .linger_ms = 100,
                                              .pressed_ms = 600000,
                                              .tick_ms = 20};
    struct world *w = start_world(1, &limits);
    struct client *c = connect_narrow_client(w);

    set_much(w, 1, 20000000);
    send_text(c, "GET /db/0 HTTP/1.1\r\nHost: x\r\n\r\n");
    while (atomic_load(&w->apis->http->cut) == 0)
        ck_assert_int_eq(request_status(w, "GET", "/livez"), 200);
    ck_assert(receive(c, false)->broken);
    close_client(c);
    end_world(w);
}
END_TEST

/* The kernel holds megabytes for a client, and reports room only when a third of them is read: at
 * this pace that takes longer than stall_ms. */
static void read_slowly(unsigned keys, const char *request)
{
    struct http_limits limits = http_limits_default;
    struct client *c;
    struct world *w;
    char piece[16384];

    limits.stall_ms = 4000;
    w = start_world(1, &limits);
    set_much(w, keys, 8000000 / keys);
    c = connect_narrow_client(w);
    send_text(c, request);
    for (unsigned round = 0; round < 60; round++) {
        ck_assert_int_eq(recv(c->fd, piece, sizeof piece, MSG_WAITALL), sizeof piece);
        wait_ms(100);
    }
    ck_assert_uint_eq(atomic_load(&w->apis->http->cut), 0);
    close_client(c);
    end_world(w);
}

START_TEST(a_slow_reader_of_a_value_is_not_cut)
{
    read_slowly(1, "GET /db/0 HTTP/1.1\r\nHost: x\r\n\r\n");
}
END_TEST

START_TEST(a_slow_reader_of_a_listing_is_not_cut)
{
    read_slowly(400, "GET /db/ HTTP/1.1\r\nHost: x\r\nAccept: application/x-ndjson\r\n\r\n");
}
END_TEST

START_TEST(stalled_bodies_are_ended_when_workers_are_short)
{
    static const struct http_limits limits = {.stall_ms = 60000,
                                              .keep_alive_ms = 60000,
                                              .body_ms = 60000,
                                              .linger_ms = 100,
                                              .pressed_ms = 150,
                                              .tick_ms = 20};
    struct world *w = start_world(1, &limits);
    struct client *c = connect_client(w), *waits;

    send_text(c, "POST /db/ HTTP/1.1\r\nHost: x\r\n" LINES "Content-Length: 100000\r\n\r\nhalf");
    while (atomic_load(&w->apis->http->busy_workers) == 0)
        wait_ms(1);
    waits = connect_client(w);
    send_text(waits, "GET /db/ HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert_int_eq(receive(c, false)->status, 408);
    ck_assert_int_eq(receive(waits, false)->status, 200);
    close_client(waits);
    close_client(c);
    end_world(w);
}
END_TEST

/* ---- idle clients ---- */

START_TEST(silent_connections_are_closed_after_a_time)
{
    struct http_limits limits = patient;
    struct world *w = NULL;
    struct client *mute = NULL, *idle = NULL, *half = NULL;

    limits.keep_alive_ms = PAUSE_MAX_MS;
    limits.body_ms = quick.body_ms;
    w = start_world(1, &limits);
    mute = connect_client(w);
    idle = connect_client(w);
    send_text(idle, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
    half = connect_client(w);
    send_text(half, "GET /livez HTT");
    ck_assert_int_eq(receive(idle, false)->status, 200);
    ck_assert(is_closed(mute));
    ck_assert(is_closed(idle));
    ck_assert_int_eq(receive(half, false)->status, 408);
    close_client(mute);
    close_client(idle);
    close_client(half);
    end_world(w);
}
END_TEST

/* The limit for idle clients is longer than the test's. */
static const struct http_limits held = {
    .stall_ms = 600000, .keep_alive_ms = 600000, .body_ms = 600000, .linger_ms = 100, .pressed_ms = 100, .tick_ms = 20};

static void all_respond(struct client *const *clients, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        send_text(clients[i], "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n");
        ck_assert_int_eq(receive(clients[i], false)->status, 200);
    }
}

START_TEST(many_idle_clients_delay_nobody_and_stay)
{
    static struct client *idle[500];
    struct client *half;
    struct rlimit files;
    struct world *w;
    unsigned count = 500;

    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &files), 0);
    files.rlim_cur = files.rlim_max;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &files), 0);
    if (files.rlim_cur < 1400) /* both ends are in this process */
        count = (unsigned)(files.rlim_cur - 400) / 2;
    w = start_world(1, &held);
    half = connect_client(w);
    send_text(half, "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nha");
    for (unsigned i = 0; i < count; i++)
        idle[i] = connect_client(w);
    all_respond(idle, count);
    for (unsigned i = 0; i < 10; i++)
        ck_assert_int_eq(list(w), 200);
    wait_ms(200); /* longer than pressed_ms: only a lack of descriptors would end them */
    all_respond(idle, count);
    ck_assert_uint_eq(atomic_load(&w->apis->http->cut), 0);
    send_text(half, "lf");
    ck_assert_int_eq(receive(half, false)->status, 201);
    for (unsigned i = 0; i < count; i++)
        close_client(idle[i]);
    close_client(half);
    end_world(w);
}
END_TEST

START_TEST(a_busy_connection_stays_while_others_wait)
{
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);

    for (unsigned i = 0; i < 300; i++) {
        send_text(c, "GET /db/ HTTP/1.1\r\nHost: x\r\n\r\n");
        ck_assert_str_eq(field(receive(c, false), "Connection"), "");
        if (i % 50 == 0)
            ck_assert_int_eq(list(w), 200);
    }
    close_client(c);
    end_world(w);
}
END_TEST

/* ---- TCP keepalive ---- */

static int server_end_of(const struct client *c)
{
    struct sockaddr_in own = {};
    socklen_t size = sizeof own;

    ck_assert_int_eq(getsockname(c->fd, (struct sockaddr *)&own, &size), 0);
    for (int fd = 3; fd < 200; fd++) {
        struct sockaddr_in remote = {};

        size = sizeof remote;
        if (getpeername(fd, (struct sockaddr *)&remote, &size) == 0 && remote.sin_port == own.sin_port)
            return fd;
    }
    ck_abort_msg("the server has not accepted the connection");
}

static int option_of(int fd, int level, int name)
{
    int value = 0;
    socklen_t size = sizeof value;

    ck_assert_int_eq(getsockopt(fd, level, name, &value, &size), 0);
    return value;
}

START_TEST(a_quiet_connection_has_the_tcp_keepalive_of_etcd)
{
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);
    char byte;

    send_text(c, "GET /db/none HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert_int_eq(recv(c->fd, &byte, 1, MSG_PEEK), 1);
    const int fd = server_end_of(c);

    ck_assert_int_eq(option_of(fd, SOL_SOCKET, SO_KEEPALIVE), 1);
    ck_assert_int_eq(option_of(fd, IPPROTO_TCP, TCP_KEEPIDLE), 30);
    ck_assert_int_eq(option_of(fd, IPPROTO_TCP, TCP_KEEPINTVL), 30);
    ck_assert_int_eq(option_of(fd, IPPROTO_TCP, TCP_KEEPCNT), 9);
    ck_assert_msg(option_of(fd, IPPROTO_TCP, TCP_USER_TIMEOUT) == 0, "the kernel would disconnect a paused client");
    close_client(c);
    end_world(w);
}
END_TEST

/* ---- the private port of the workers ---- */

/* The listening socket of this process that is not the one for clients. */
static uint16_t private_port(const struct world *w)
{
    for (int fd = 3; fd < 200; fd++) {
        struct sockaddr_in at = {};
        socklen_t size = sizeof at, length = sizeof(int);
        int listens = 0;

        if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &length) == 0 && listens &&
            getsockname(fd, (struct sockaddr *)&at, &size) == 0 && ntohs(at.sin_port) != w->port)
            return ntohs(at.sin_port);
    }
    ck_abort_msg("the workers listen nowhere");
}

START_TEST(nobody_else_can_hold_a_worker)
{
    struct world *w = start_world(1, &held);
    struct world workers = {.port = private_port(w)};
    struct client *mute = connect_client(&workers), *guesses;

    ck_assert_int_eq(list(w), 200);
    ck_assert(is_closed(mute));
    guesses = connect_client(&workers);
    send_text(guesses, "GET /00000000000000000000000000000000/0 HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert_int_eq(receive(guesses, false)->status, 403);
    ck_assert_int_eq(list(w), 200);
    close_client(mute);
    close_client(guesses);
    end_world(w);
}
END_TEST

/* ---- short of descriptors or memory ---- */

/* A client process: reads the server's port from `ports`, opens many silent connections, and then
 * sends a request. 0: it was answered. */
static int connect_silent_clients(int ports)
{
    struct world w = {};
    uint64_t until = 0;

    if (read(ports, &w.port, sizeof w.port) != sizeof w.port)
        return 2;
    until = now_ms() + 50000;
    for (unsigned i = 0; i < 30; i++)
        connect_client(&w);
    while (now_ms() < until)
        if (request_status(&w, "GET", "/livez") == 200)
            return 0;
    return 1;
}

START_TEST(idle_connections_are_closed_when_descriptors_run_out)
{
    static const struct http_limits limits = {
        .stall_ms = 5000, .keep_alive_ms = 60000, .body_ms = 400, .linger_ms = 100, .pressed_ms = 150, .tick_ms = 20};
    struct world *w = NULL;
    struct rlimit before, few;
    int ports[2], probe, status = -1;
    pid_t child;

    ck_assert_int_eq(pipe(ports), 0);
    /* While the process has one thread: the child of a process with several may not even
     * allocate. */
    child = fork();
    if (child == 0)
        _exit(connect_silent_clients(ports[0]));
    w = start_world(40, &limits);
    probe = dup(0);
    close(probe);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
    few = before;
    few.rlim_cur = (rlim_t)probe + 10; /* of the 30 connections of that process */
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &few), 0);
    ck_assert_int_eq(write(ports[1], &w->port, sizeof w->port), sizeof w->port);
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    setrlimit(RLIMIT_NOFILE, &before);
    close(ports[0]);
    close(ports[1]);
    ck_assert_int_eq(status, 0);
    ck_assert_int_eq(request_status(w, "GET", "/livez"), 200);
    end_world(w);
}
END_TEST

START_TEST(too_few_descriptors_fail_the_start_with_a_hint)
{
    struct node *n = fake_new();
    struct apis_options o = world_options(8, &http_limits_default);
    struct rlimit before, few;
    struct apis *apis = NULL;
    struct why why = {};

    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
    few = before;
    few.rlim_cur = 64;
    setrlimit(RLIMIT_NOFILE, &few);
    ck_assert_int_eq(apis_start(&o, n, &apis, &why), ERR_NO_RESOURCES);
    ck_assert_ptr_nonnull(strstr(why.text, "ulimit -n"));
    setrlimit(RLIMIT_NOFILE, &before);
    fake_free(n);
}
END_TEST

/* The runtimes of sanitizers need memory themselves. */
#if !defined __SANITIZE_ADDRESS__ && !defined __SANITIZE_THREAD__
static rlim_t data_size(void)
{
    unsigned long kb = 0;
    char line[128];
    FILE *f = fopen("/proc/self/status", "r");

    while (f != NULL && kb == 0 && fgets(line, sizeof line, f) != NULL)
        (void)sscanf(line, "VmData: %lu", &kb);
    if (f != NULL)
        fclose(f);
    return (rlim_t)kb * 1024;
}

/* Starts a server that can allocate so many more bytes. 0: it answers, 1: it has reported an error
 * or ended, 2: neither. */
static int start_with_memory(rlim_t more)
{
    struct apis_options o = world_options(4, &patient);
    struct world w = {.node = fake_new()};
    struct rlimit before, few;
    struct why why = {};
    pthread_attr_t small; /* independent of "ulimit -s" */
    enum err err = ERR_IN_USE;

    if (getrlimit(RLIMIT_DATA, &before) != 0 || pthread_attr_init(&small) != 0 ||
        pthread_attr_setstacksize(&small, 256 << 10) != 0 || pthread_setattr_default_np(&small) != 0)
        return 2;
    few = before;
    few.rlim_cur = data_size() + more;
    setrlimit(RLIMIT_DATA, &few);
    for (unsigned i = 0; err == ERR_IN_USE && i < 100; i++) {
        world_server.port = w.port = (uint16_t)(22000 + clock_random() % 1000);
        err = apis_start(&o, w.node, &w.apis, &why);
    }
    setrlimit(RLIMIT_DATA, &before);
    if (err != 0)
        return why.text[0] != '\0' ? 1 : 2;
    return request_status(&w, "GET", "/livez") == 200 ? 0 : 2;
}

/* civetweb continues without its accepting thread, or with fewer workers; raftd must not. */
START_TEST(without_memory_for_its_threads_a_server_does_not_start)
{
    unsigned served = 0, refused = 0;

    for (rlim_t more = 0; more <= 64000000; more += more < 3000000 ? 100000 : 61000000) {
        int status = -1;
        pid_t child = fork();

        if (child == 0)
            _exit(start_with_memory(more));
        ck_assert_int_eq(waitpid(child, &status, 0), child);
        ck_assert_msg(WIFEXITED(status) && WEXITSTATUS(status) < 2, "with %lu bytes more: status %d",
                      (unsigned long)more, status);
        served += WEXITSTATUS(status) == 0;
        refused += WEXITSTATUS(status) == 1;
    }
    ck_assert_uint_gt(served, 0);
    ck_assert_uint_gt(refused, 0);
}
END_TEST
#else
START_TEST(without_memory_for_its_threads_a_server_does_not_start)
{
}
END_TEST
#endif

/* A client that waits for its response is not idle, however long it takes. */
START_TEST(a_waiting_request_is_not_idle)
{
    static const struct http_limits limits = {.stall_ms = 50,
                                              .keep_alive_ms = PAUSE_MAX_MS,
                                              .body_ms = 50,
                                              .linger_ms = 100,
                                              .pressed_ms = 50,
                                              .tick_ms = 10};
    struct world *w = start_world(1, &limits);

    w->fake->delay_ms = PAUSE_MAX_MS + 300;
    ck_assert_int_eq(send_request(w, "PUT", "/db/k", NULL, "v")->status, 201);
    ck_assert_int_eq(list(w), 200);
    end_world(w);
}
END_TEST

/* Each has a share of the memory for bodies; a longer one is received by a worker. */
START_TEST(thousands_of_slow_bodies_take_little_memory)
{
    const unsigned thousands = 1U << 20;
    struct world *w = start_world(1, &patient);
    struct client *c = connect_client(w);

    while (w->apis->http->clients == 0)
        wait_ms(1);
    w->apis->http->clients += thousands;
    send_text(c, "PUT /db/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n");
    while (w->apis->http->busy_workers == 0)
        wait_ms(1);
    w->apis->http->clients -= thousands;
    close_client(c);
    end_world(w);
}
END_TEST

static unsigned count_time_wait(unsigned port)
{
    FILE *sockets = fopen("/proc/net/tcp", "r");
    unsigned from, to, state, count = 0;
    char line[256];

    ck_assert_ptr_nonnull(sockets);
    while (fgets(line, sizeof line, sockets) != NULL)
        count += sscanf(line, "%*s %*x:%x %*x:%x %x", &from, &to, &state) == 3 && state == TCP_TIME_WAIT &&
                 (from == port || to == port);
    fclose(sockets);
    return count;
}

/* Else thousands of listings a second would use up the ports of the machine. */
START_TEST(a_response_of_a_worker_leaves_no_port_in_use)
{
    struct world *w = start_world(1, &patient);

    /* Connections of an earlier owner of the port may still wait. */
    for (int tries = 0; tries < 20 && count_time_wait(private_port(w)) > 0; tries++) {
        end_world(w);
        w = start_world(1, &patient);
    }
    for (int i = 0; i < 20; i++)
        ck_assert_int_eq(list(w), 200);
    ck_assert_uint_eq(count_time_wait(private_port(w)), 0);
    end_world(w);
}
END_TEST

/* Of some rounds, for a worker may be quick. */
START_TEST(a_server_may_stop_before_a_worker_begins)
{
    for (int i = 0; i < 20; i++) {
        struct world *w = start_world(1, &patient);
        struct client *c = connect_client(w);

        send_text(c, "GET /db/?prefix=none HTTP/1.1\r\nHost: x\r\n\r\n");
        while (w->apis->http->last_arrival_ms == 0)
            ;
        end_world(w);
        close_client(c);
    }
}
END_TEST

TEST_MAIN("http_slow", a_trickled_body_is_ended, a_client_that_does_not_read_is_cut_when_workers_are_short,
          a_client_that_does_not_read_is_cut_after_a_time, a_slow_reader_of_a_value_is_not_cut,
          a_slow_reader_of_a_listing_is_not_cut, stalled_bodies_are_ended_when_workers_are_short,
          silent_connections_are_closed_after_a_time, many_idle_clients_delay_nobody_and_stay,
          a_busy_connection_stays_while_others_wait, nobody_else_can_hold_a_worker,
          idle_connections_are_closed_when_descriptors_run_out, too_few_descriptors_fail_the_start_with_a_hint,
          without_memory_for_its_threads_a_server_does_not_start, a_waiting_request_is_not_idle,
          thousands_of_slow_bodies_take_little_memory, a_response_of_a_worker_leaves_no_port_in_use,
          a_server_may_stop_before_a_worker_begins, a_quiet_connection_has_the_tcp_keepalive_of_etcd)

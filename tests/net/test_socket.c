#include "net/socket.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdcountof.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "../suite.h"
#include "loopback.h"
#include "net/resolver.h"
#include "net/tls.h"

#define MANY (4u << 20)

static void sleep_ms(unsigned ms)
{
    usleep(ms * 1000);
}

static uint8_t *a_pattern(size_t size)
{
    uint8_t *p = malloc(size);

    ck_assert_ptr_nonnull(p);
    for (size_t i = 0; i < size; i++)
        p[i] = (uint8_t)(i * 7 + i / 251);
    return p;
}

/* ---- listening and connecting ---- */

START_TEST(listening_on_all_addresses_includes_IPv4_and_IPv6)
{
    static const char *const everywhere[] = {"", "*"};

    for (int i = 0; i < 2; i++) {
        struct why why;
        struct address at;
        int listener = -1, client = -1, server = -1, probe;

        ck_assert_int_eq(socket_listen(everywhere[i], 0, &listener, &why), 0);
        at = loopback_address(listener);
        ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &client), 0);
        ck_assert_int_eq(loopback_accept(listener, WAIT, &server), 0);
        socket_close(client);
        socket_close(server);
        probe = socket(AF_INET6, SOCK_STREAM, 0);
        if (probe >= 0) {
            struct sockaddr_in6 one = {.sin6_family = AF_INET6, .sin6_addr = in6addr_loopback};

            if (bind(probe, (struct sockaddr *)&one, sizeof one) == 0) {
                strcpy(at.host, "::1");
                ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &client), 0);
                socket_close(client);
            }
            close(probe);
        }
        socket_close(listener);
    }
}
END_TEST

START_TEST(names_can_be_listened_on_and_connected_to)
{
    struct why why;
    struct address at;
    int listener = -1, client = -1, server = -1;

    ck_assert_int_eq(socket_listen("localhost", 0, &listener, &why), 0);
    at = loopback_address(listener);
    strcpy(at.host, "localhost");
    ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &client), 0);
    ck_assert_int_eq(loopback_accept(listener, WAIT, &server), 0);
    socket_close(client);
    socket_close(server);
    socket_close(listener);
}
END_TEST

/* ---- name resolution ---- */

/* Replaces the resolver: the test sets the address of *.example, localhost is unknown, as on a
 * machine without /etc/hosts, and the system resolves all others. */
static const char *_Atomic moving_to;
static _Atomic unsigned lookups;
static _Atomic bool is_silent;

int getaddrinfo(const char *name, const char *service, const struct addrinfo *req, struct addrinfo **pai)
{
    int (*system_one)(const char *, const char *, const struct addrinfo *, struct addrinfo **);

    *(void **)&system_one = dlsym(RTLD_NEXT, "getaddrinfo");
    if (name != NULL && strstr(name, ".example") != NULL && (req->ai_flags & AI_NUMERICHOST) == 0) {
        lookups++;
        while (is_silent)
            sleep_ms(1);
        name = moving_to;
        if (name == NULL)
            return EAI_NONAME;
    }
    if (name != NULL && strcasecmp(name, "localhost") == 0)
        return EAI_NONAME;
    return system_one(name, service, req, pai);
}

/* Names are resolved at each connect, so a machine that comes back with another address, IPv4 or
 * IPv6, is found. */
START_TEST(a_name_is_resolved_at_each_connect)
{
    static const char *const hosts[] = {"127.0.0.1", "127.0.0.2", "127.0.0.1", "::1"};
    struct address at = {.host = "moving.example"};
    struct why why;
    int fd = -7;

    moving_to = NULL;
    ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &fd), ERR_RESOLVE);
    for (unsigned i = 0; i < countof(hosts); i++) {
        int listener = -1, server = -1, client = -1;

        if (socket_listen(hosts[i], 0, &listener, &why) != 0) {
            ck_assert_str_eq(hosts[i], "::1"); /* no IPv6 on this machine */
            continue;
        }
        at.port = loopback_address(listener).port;
        lookups = 0;
        moving_to = hosts[i];
        ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &client), 0);
        ck_assert_uint_eq(lookups, 1);
        ck_assert_int_eq(loopback_accept(listener, WAIT, &server), 0);
        socket_close(client);
        socket_close(server);
        socket_close(listener);
    }
}
END_TEST

/* Returns the last byte of the host's address, or an error. */
static int find(const char *host, int timeout_ms, int wake)
{
    struct address at = {.port = 1};
    struct ip_addresses found;

    snprintf(at.host, sizeof at.host, "%s", host);
    const enum err err = resolver_find(&at, socket_wait_for(timeout_ms, wake), &found);
    return err != 0 ? err : (int)(ntohl(found.all[0].v4.sin_addr.s_addr) & 0xff);
}

static void answer_and_fall_silent(const char *host, const char *address)
{
    moving_to = address;
    is_silent = false;
    do
        sleep_ms(2);
    while (resolver_status(host).unresolved_ms != 0);
    is_silent = true;
}

START_TEST(a_late_answer_serves_the_next_attempt)
{
    const int wake = eventfd(1, 0);

    is_silent = true;
    lookups = 0;
    ck_assert_int_eq(find("slow.example", 10, -1), ERR_RESOLVE);
    ck_assert_int_eq(find("slow.example", -1, wake), ERR_CLOSED);
    answer_and_fall_silent("slow.example", "127.0.0.2");
    ck_assert_uint_eq(lookups, 1);
    ck_assert_int_eq(find("slow.example", 10, -1), 2);
    answer_and_fall_silent("slow.example", "127.0.0.3");
    ck_assert_int_eq(find("slow.example", 10, -1), 3);
    is_silent = false;
    close(wake);
}
END_TEST

START_TEST(only_a_members_address_survives_failures_and_other_names)
{
    char other[32];

    moving_to = "127.0.0.2";
    resolver_keep("member.example");
    while (!resolver_status("member.example").has_addresses)
        sleep_ms(1);
    for (unsigned i = 0; i < 2 * RESOLVER_NAMES_MAX; i++) {
        snprintf(other, sizeof other, "%u.example", i);
        ck_assert_int_eq(find(other, -1, -1), 2);
    }
    moving_to = NULL;
    ck_assert_int_eq(find(other, -1, -1), ERR_RESOLVE);
    ck_assert_int_eq(find("member.example", -1, -1), 2);
    ck_assert_ptr_nonnull(resolver_status("member.example").error);
}
END_TEST

START_TEST(an_address_that_cannot_be_listened_on_is_named)
{
    struct why why = {};
    struct address at;
    char text[ADDRESS_MAX];
    char no_name[256];
    int listener = loopback_listen(&at);
    int fd = -7;

    ck_assert_int_eq(socket_listen("127.0.0.1", at.port, &fd, &why), ERR_IN_USE);
    address_format(&at, text, sizeof text);
    ck_assert_msg(strstr(why.text, text) != NULL, "%s", why.text);
    ck_assert_int_eq(socket_listen("", at.port, &fd, &why), ERR_IN_USE);
    /* from RFC 5737, never in use */
    ck_assert_int_eq(socket_listen("192.0.2.1", 0, &fd, &why), ERR_RESOLVE);
    ck_assert_msg(strstr(why.text, "192.0.2.1") != NULL, "%s", why.text);
    memset(no_name, 'x', sizeof no_name); /* a label over 63 bytes: no server is asked */
    no_name[200] = '\0';
    ck_assert_int_eq(socket_listen(no_name, 0, &fd, &why), ERR_RESOLVE);
    ck_assert_int_eq(fd, -7);
    socket_close(listener);
}
END_TEST

START_TEST(a_port_without_a_listener_is_unreachable)
{
    struct address at;
    int fd = -7;

    socket_close(loopback_listen(&at));
    ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &fd), ERR_UNREACHABLE);
    memset(at.host, 'x', sizeof at.host);
    at.host[200] = '\0';
    ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &fd), ERR_RESOLVE);
    ck_assert_int_eq(fd, -7);
}
END_TEST

START_TEST(a_listener_that_refuses_new_connections_keeps_its_queue)
{
    struct address at;
    const int listener = loopback_listen(&at);
    int early, late, accepted;

    ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &early), 0);
    socket_refuse_new_connections(listener);
    ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &late), ERR_UNREACHABLE);
    ck_assert_int_eq(loopback_accept(listener, WAIT, &accepted), 0);
    socket_close(accepted);
    socket_close(early);
    socket_close(listener);
}
END_TEST

/* A full backlog drops new connections. */
START_TEST(an_unanswered_connect_times_out)
{
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct address at;
    int fds[8];
    enum err err = 0;
    int count = 0;

    ck_assert_int_eq(bind(listener, (struct sockaddr *)&any, sizeof any), 0);
    ck_assert_int_eq(listen(listener, 0), 0);
    at = loopback_address(listener);
    while (count < 8 && (err = socket_connect(&at, socket_wait_for(100, -1), &fds[count])) == 0)
        count++;
    ck_assert_int_eq(err, ERR_TIMEOUT);
    while (count > 0)
        socket_close(fds[--count]);
    socket_close(listener);
}
END_TEST

/* The kernel drops the handshakes that do not fit, and their clients lose a second or more. */
START_TEST(connections_wait_for_a_busy_server_up_to_the_limit_of_the_system)
{
    FILE *limit = fopen("/proc/sys/net/core/somaxconn", "r");
    char text[32] = "";
    struct address at;
    int listener = loopback_listen(&at), count = 0, fd = -1;

    ck_assert_ptr_nonnull(limit);
    ck_assert_ptr_nonnull(fgets(text, sizeof text, limit));
    fclose(limit);
    count = MIN(atoi(text), 4000);
    for (int i = 0; i < count; i++) {
        ck_assert_msg(socket_connect(&at, socket_wait_for(WAIT, -1), &fd) == 0, "only %d of %d fit", i, count);
        socket_close(fd); /* it stays in the queue */
    }
    socket_close(listener);
}
END_TEST

START_TEST(descriptors_are_nonblocking_close_on_exec_and_undelayed)
{
    int fds[2];

    loopback_pair(&fds[0], &fds[1]);
    for (int i = 0; i < 2; i++) {
        int on = 0;
        socklen_t size = sizeof on;

        ck_assert(fcntl(fds[i], F_GETFL) & O_NONBLOCK);
        ck_assert(fcntl(fds[i], F_GETFD) & FD_CLOEXEC);
        ck_assert_int_eq(getsockopt(fds[i], IPPROTO_TCP, TCP_NODELAY, &on, &size), 0);
        ck_assert_int_ne(on, 0);
        ck_assert_int_eq(getsockopt(fds[i], SOL_SOCKET, SO_KEEPALIVE, &on, &size), 0);
        ck_assert_int_ne(on, 0);
        socket_close(fds[i]);
    }
}
END_TEST

START_TEST(accept_times_out)
{
    struct address at;
    int listener = loopback_listen(&at);
    int fd;

    ck_assert_int_eq(socket_accept(listener, &fd), ERR_TIMEOUT);
    ck_assert_int_eq(loopback_accept(listener, 30, &fd), ERR_TIMEOUT);
    socket_close(listener);
}
END_TEST

static void *shut_soon(void *arg)
{
    sleep_ms(50);
    shutdown(*(const int *)arg, SHUT_RDWR);
    return NULL;
}

START_TEST(shutdown_from_another_thread_ends_accept_and_read)
{
    struct address at;
    int listener = loopback_listen(&at);
    int client, server, fd;
    char c;
    pthread_t thread;

    pthread_create(&thread, NULL, shut_soon, &listener);
    ck_assert_int_eq(loopback_accept(listener, WAIT, &fd), ERR_CLOSED);
    pthread_join(thread, NULL);
    ck_assert_int_eq(loopback_accept(listener, WAIT, &fd), ERR_CLOSED);
    socket_close(listener);
    loopback_pair(&client, &server);
    pthread_create(&thread, NULL, shut_soon, &server);
    ck_assert_int_eq(loopback_read(server, &c, 1, socket_wait_for(WAIT, -1)), ERR_CLOSED);
    pthread_join(thread, NULL);
    socket_close(client);
    socket_close(server);
}
END_TEST

START_TEST(a_lack_of_descriptors_is_reported_and_temporary)
{
    struct address at;
    int listener = loopback_listen(&at);
    int client, server, fd;
    struct rlimit limit, none;

    ck_assert_int_eq(socket_connect(&at, socket_wait_for(WAIT, -1), &client), 0);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    none = limit;
    none.rlim_cur = (rlim_t)client + 1;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &none), 0);
    ck_assert_int_eq(loopback_accept(listener, 100, &server), ERR_NO_RESOURCES);
    ck_assert_int_eq(socket_connect(&at, socket_wait_for(100, -1), &fd), ERR_NO_RESOURCES);
    ck_assert_int_eq(socket_listen("127.0.0.1", 0, &fd, NULL), ERR_NO_RESOURCES);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    ck_assert_int_eq(loopback_accept(listener, WAIT, &server), 0);
    socket_close(server);
    socket_close(client);
    socket_close(listener);
}
END_TEST

/* ---- reading and writing ---- */

struct slow_reader {
    int fd;
    uint8_t *data;
    size_t size;
    enum err err;
};

static void *read_slowly(void *arg)
{
    struct slow_reader *r = arg;
    size_t at = 0;

    while (at < r->size && r->err == 0) {
        size_t piece = r->size - at < 300000 ? r->size - at : 300000;

        sleep_ms(2);
        r->err = loopback_read(r->fd, r->data + at, piece, socket_wait_for(WAIT, -1));
        at += piece;
    }
    return NULL;
}

START_TEST(partial_writes_are_continued)
{
    enum { PARTS = 3000 }; /* more than one system call accepts */
    uint8_t *sent = a_pattern(MANY);
    struct slow_reader r = {.data = malloc(MANY), .size = MANY};
    struct iovec *parts = calloc(PARTS, sizeof *parts);
    size_t at = 0;
    int client;
    pthread_t thread;

    loopback_pair(&client, &r.fd);
    for (int i = 0; i < PARTS; i++) {
        size_t size = i % 3 == 0 ? 0 : i == PARTS - 1 ? MANY - at : (size_t)(i % 1999);

        parts[i] = (struct iovec){sent + at, size};
        at += size;
    }
    ck_assert_uint_eq(at, MANY);
    pthread_create(&thread, NULL, read_slowly, &r);
    ck_assert_int_eq(tls_write_all(NULL, client, parts, PARTS, socket_wait_for(WAIT, -1)), 0);
    pthread_join(thread, NULL);
    ck_assert_int_eq(r.err, 0);
    ck_assert(memcmp(sent, r.data, MANY) == 0);
    socket_close(client);
    socket_close(r.fd);
    free(parts);
    free(sent);
    free(r.data);
}
END_TEST

START_TEST(an_empty_write_succeeds)
{
    struct iovec empty[2] = {{NULL, 0}, {NULL, 0}};
    int client, server;

    loopback_pair(&client, &server);
    ck_assert_int_eq(tls_write_all(NULL, client, empty, 2, socket_wait_for(0, -1)), 0);
    ck_assert_int_eq(tls_write_all(NULL, client, empty, 0, socket_wait_for(0, -1)), 0);
    ck_assert_int_eq(socket_await(server, POLLIN, socket_wait_for(0, -1)), ERR_TIMEOUT);
    socket_close(client);
    socket_close(server);
}
END_TEST

START_TEST(a_write_to_a_stalled_reader_times_out)
{
    uint8_t *sent = a_pattern(8 * MANY);
    struct iovec part = {sent, 8 * MANY};
    int client, server;

    loopback_pair(&client, &server);
    ck_assert_int_eq(tls_write_all(NULL, client, &part, 1, socket_wait_for(100, -1)), ERR_TIMEOUT);
    socket_close(client);
    socket_close(server);
    free(sent);
}
END_TEST

static void *drip(void *arg)
{
    while (send(*(const int *)arg, "x", 1, MSG_NOSIGNAL) > 0)
        sleep_ms(10);
    return NULL;
}

/* The deadline is for the whole read: single bytes do not extend it. */
START_TEST(single_bytes_do_not_extend_the_deadline)
{
    char buffer[3000]; /* it would take half a minute */
    int client, server;
    pthread_t thread;

    loopback_pair(&client, &server);
    pthread_create(&thread, NULL, drip, &client);
    ck_assert_int_eq(loopback_read(server, buffer, sizeof buffer, socket_wait_for(100, -1)), ERR_TIMEOUT);
    socket_close(server); /* which ends the other thread */
    pthread_join(thread, NULL);
    socket_close(client);
}
END_TEST

START_TEST(available_data_is_read_at_once)
{
    char buffer[100];
    size_t got = 0;
    int client, server;

    loopback_pair(&client, &server);
    ck_assert_int_eq(socket_await(server, POLLIN, socket_wait_for(0, -1)), ERR_TIMEOUT);
    ck_assert_int_eq(socket_read_some(server, buffer, sizeof buffer, socket_wait_for(0, -1), &got), ERR_TIMEOUT);
    loopback_send_text(client, "hello");
    ck_assert_int_eq(socket_read_some(server, buffer, sizeof buffer, socket_wait_for(WAIT, -1), &got), 0);
    ck_assert_uint_eq(got, 5);
    socket_drain(client, -1);
    ck_assert_int_eq(socket_read_some(server, buffer, sizeof buffer, socket_wait_for(WAIT, -1), &got), ERR_CLOSED);
    ck_assert_int_eq(socket_await(server, POLLIN, socket_wait_for(0, -1)), 0);
    socket_close(client);
    socket_close(server);
}
END_TEST

/* SIGPIPE would end this process, too. */
START_TEST(an_end_and_a_reset_are_both_ERR_CLOSED)
{
    uint8_t *sent = a_pattern(MANY);
    char c;
    int client, server;

    for (int reset = 0; reset < 2; reset++) {
        struct iovec part = {sent, MANY};

        loopback_pair(&client, &server);
        loopback_send_text(server, "x"); /* with unread input a close is a reset */
        if (reset)
            loopback_reset(client);
        else
            socket_close(client);
        ck_assert_int_eq(loopback_read(server, &c, 1, socket_wait_for(WAIT, -1)), ERR_CLOSED);
        ck_assert_int_eq(tls_write_all(NULL, server, &part, 1, socket_wait_for(WAIT, -1)), ERR_CLOSED);
        socket_close(server);
    }
    free(sent);
    socket_close(-1);
}
END_TEST

static void *wake_soon(void *arg)
{
    uint64_t one = 1;

    sleep_ms(50);
    ck_assert_int_eq(write(*(const int *)arg, &one, sizeof one), sizeof one);
    return NULL;
}

START_TEST(a_readable_wake_descriptor_ends_a_wait)
{
    int wake = eventfd(0, EFD_CLOEXEC);
    size_t got;
    char c;
    int client, server;
    pthread_t thread;

    loopback_pair(&client, &server);
    ck_assert_int_eq(socket_await(server, POLLIN, socket_wait_for(10, wake)), ERR_TIMEOUT);
    pthread_create(&thread, NULL, wake_soon, &wake);
    ck_assert_int_eq(socket_read_some(server, &c, 1, socket_wait_for(-1, wake), &got), ERR_CLOSED);
    pthread_join(thread, NULL);
    ck_assert_int_eq(socket_await(server, POLLIN, socket_wait_for(-1, wake)), ERR_CLOSED);
    socket_close(client);
    socket_close(server);
    close(wake);
}
END_TEST

TEST_MAIN("socket", a_name_is_resolved_at_each_connect, a_late_answer_serves_the_next_attempt,
          only_a_members_address_survives_failures_and_other_names, listening_on_all_addresses_includes_IPv4_and_IPv6,
          names_can_be_listened_on_and_connected_to, an_address_that_cannot_be_listened_on_is_named,
          a_port_without_a_listener_is_unreachable, a_listener_that_refuses_new_connections_keeps_its_queue,
          an_unanswered_connect_times_out, connections_wait_for_a_busy_server_up_to_the_limit_of_the_system,
          descriptors_are_nonblocking_close_on_exec_and_undelayed, accept_times_out,
          shutdown_from_another_thread_ends_accept_and_read, a_lack_of_descriptors_is_reported_and_temporary,
          partial_writes_are_continued, an_empty_write_succeeds, a_write_to_a_stalled_reader_times_out,
          single_bytes_do_not_extend_the_deadline, available_data_is_read_at_once,
          an_end_and_a_reset_are_both_ERR_CLOSED, a_readable_wake_descriptor_ends_a_wait)

/* attack PORT SECONDS WHAT ...: a hostile client on this machine, for end-to-end tests.
 *
 *   crowd N OPENING [DRIP]   N connections that send OPENING at once, then DRIP, one byte now and
 *                            then. A closed connection is opened again. Nothing is read.
 *                            Escapes: \r \n \xHH as in C
 *   storm                    to a port for members: malformed input of all kinds, one connection
 *                            after the other
 *   forge CLUSTER FROM TO    greets as member FROM of that cluster. If it is accepted it claims,
 *                            with a vote, an append and a snapshot, to lead a far higher term.
 *                            Prints the response
 *   ask sends stdin and prints the statuses of the responses, then "end" if the
 *                            server closed the connection
 *
 * Prints the number of its connections ("crowd", "storm"). */
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "net/link.h"
#include "wire/message.h"
#include "wire/snapshot_transfer.h"

#define CROWD_MAX 4096
#define TICK_MS   50

static uint16_t port;
static uint64_t until_ms;

static bool is_over(void)
{
    return clock_now_ms() >= until_ms;
}

/* -1: not now. The connection may not be established yet. */
static int dial(int receive_buffer)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0)
        return -1;
    if (receive_buffer > 0)
        setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_buffer, sizeof receive_buffer);
    (void)connect(fd, (struct sockaddr *)&at, sizeof at);
    return fd;
}

static size_t unescape(char *text)
{
    char *out = text;

    for (const char *in = text; *in != '\0'; in++) {
        if (*in != '\\') {
            *out++ = *in;
            continue;
        }
        in++;
        if (*in == 'x') {
            char digits[3] = {in[1], in[2], '\0'};

            *out++ = (char)strtol(digits, NULL, 16);
            in += 2;
        } else {
            *out++ = *in == 'r' ? '\r' : *in == 'n' ? '\n' : *in;
        }
    }
    *out = '\0';
    return (size_t)(out - text);
}

/* ---- crowd ---- */

struct one {
    int fd; /* -1: opened again */
    bool opened;
};

static bool was_sent_away(int fd)
{
    struct pollfd p = {.fd = fd, .events = POLLRDHUP};

    return poll(&p, 1, 0) > 0 && (p.revents & (POLLRDHUP | POLLERR | POLLHUP)) != 0;
}

/* If the server's backlog is full, its kernel may drop the last packet of a handshake. A client
 * that sends nothing learns of that only from the reset that answers a keepalive probe. */
static int dial_with_keepalive(void)
{
    int fd = dial(2048), on = 1, seconds = 2;

    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof seconds);
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    return fd;
}

static void crowd(unsigned count, char *opening, char *drip)
{
    static struct one all[CROWD_MAX];
    size_t opening_size = unescape(opening), drip_size = unescape(drip), at = 0;
    unsigned long connected = 0;

    for (unsigned i = 0; i < count; i++)
        all[i].fd = -1;
    for (; !is_over(); at++) {
        for (unsigned i = 0; i < count; i++) {
            struct one *o = &all[i];

            if (o->fd >= 0 && was_sent_away(o->fd)) {
                close(o->fd);
                o->fd = -1;
            }
            if (o->fd < 0) {
                *o = (struct one){.fd = dial_with_keepalive()};
                connected += o->fd >= 0;
                continue; /* the next tick finds it established */
            }
            if (!o->opened)
                o->opened = opening_size == 0 || send(o->fd, opening, opening_size, MSG_NOSIGNAL) > 0;
            else if (drip_size > 0)
                (void)send(o->fd, drip + at % drip_size, 1, MSG_NOSIGNAL);
        }
        (void)poll(NULL, 0, TICK_MS);
    }
    printf("%lu\n", connected);
}

/* ---- storm ---- */

static void storm(void)
{
    static const char *const openings[] = {
        "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03",
        "GET /db/k HTTP/1.1\r\nHost: x\r\n\r\n",
        "POST /cluster/members HTTP/1.1\r\nHost: x\r\nContent-Length: 4000\r\n\r\n{",
        "RFD1\x04\x01\x02\x03\xff\xff\xff\x7f\x01\x01\x01\x01\x01\x01\x01\x01\x01\x01\x01\x01",
        "RFD1",
        "RFD2",
        "",
    };
    unsigned long connected = 0;

    while (!is_over()) {
        const char *opening = openings[connected % countof(openings)];
        int fd = dial(0);
        struct pollfd p = {.fd = fd, .events = POLLOUT};

        if (fd >= 0 && poll(&p, 1, 1000) > 0)
            (void)send(fd, opening, strlen(opening), MSG_NOSIGNAL);
        close(fd);
        connected++;
    }
    printf("%lu\n", connected);
}

/* ---- forge ---- */

static enum err say_message(struct link *l, const struct raft_message *m, struct refusal *refusal)
{
    struct bytes out;
    struct iovec part;
    enum err err;

    bytes_init(&out, 4096);
    message_encode(m, &out);
    part = (struct iovec){out.data, out.size};
    err = link_send(l, FRAME_MESSAGE, &part, 1, 2000, refusal);
    bytes_clear(&out);
    return err;
}

static void claim_leadership(struct link *l, const struct hello *h, struct refusal *refusal)
{
    struct raft_message m = {.from = h->from, .to = h->to, .term = ENTRY_POSITION_LIMIT - 1};
    const struct chunk c = {.from = h->from,
                            .to = h->to,
                            .term = m.term,
                            .dump = {.pos = {m.term, m.term}, .size = (uint64_t)1 << 40, .checksum = 1}};
    struct bytes out;
    struct iovec part;
    enum err err;

    m.type = RAFT_REQUEST_VOTE;
    m.vote.last = (struct raft_pos){m.term, m.term};
    m.vote.transfer = true;
    err = say_message(l, &m, refusal);
    memset(&m.vote, 0, sizeof m.vote);
    m.type = RAFT_APPEND_ENTRIES;
    if (err == 0)
        err = say_message(l, &m, refusal);
    bytes_init(&out, 4096);
    chunk_encode(&c, &out);
    part = (struct iovec){out.data, out.size};
    if (err == 0)
        err = link_send(l, FRAME_CHUNK, &part, 1, 2000, refusal);
    bytes_clear(&out);
    printf("let in, then: %s\n", err == 0 ? "listened to" : err_text(err));
}

static void forge(uint64_t cluster, raft_id from, raft_id to)
{
    struct address at = {.host = "127.0.0.1", .port = port};
    struct hello h = {.version_min = PROTOCOL_VERSION_MIN,
                      .version_max = PROTOCOL_VERSION_MAX,
                      .cluster = cluster,
                      .from = from,
                      .to = to,
                      .config_index = ENTRY_POSITION_LIMIT - 1,
                      .name = "mallory",
                      .client = "localhost:1",
                      .peer = "localhost:1"};
    struct link *l = link_new();
    struct refusal refusal = {};
    enum err err = link_open(l, &at, &h, 10000, &refusal);

    if (err == 0)
        claim_leadership(l, &h, &refusal);
    else
        printf("%s: %s\n", err_text(err), refusal.text);
    link_free(l);
}

/* ---- ask ---- */

/* Statuses of all answers, from the places where a line begins with "HTTP/1.1 ". */
static void tell_statuses(const char *text, size_t size)
{
    for (size_t i = 0; i + 12 < size; i++)
        if (memcmp(text + i, "HTTP/1.1 ", 9) == 0)
            printf("%.3s ", text + i + 9);
}

static void ask(void)
{
    static char said[1 << 20], heard[1 << 20];
    size_t size = fread(said, 1, sizeof said, stdin), got = 0, sent = 0;
    int fd = dial(0);
    bool ended = false;

    while (!is_over() && !ended && got < sizeof heard) {
        struct pollfd p = {.fd = fd, .events = (short)(POLLIN | (sent < size ? POLLOUT : 0))};
        ssize_t n;

        if (poll(&p, 1, 100) <= 0)
            continue;
        if ((p.revents & POLLOUT) != 0 && (n = send(fd, said + sent, size - sent, MSG_NOSIGNAL)) > 0)
            sent += (size_t)n;
        if ((p.revents & (POLLIN | POLLHUP | POLLERR)) == 0)
            continue;
        n = recv(fd, heard + got, sizeof heard - got, 0);
        ended = n <= 0;
        got += n > 0 ? (size_t)n : 0;
    }
    tell_statuses(heard, got);
    printf("%s\n", ended ? "end" : "open");
    close(fd);
}

int main(int argc, char **argv)
{
    struct rlimit files;

    if (argc < 4) {
        fprintf(stderr, "usage: attack PORT SECONDS crowd|storm|forge|ask ...\n");
        return 64;
    }
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    port = (uint16_t)atoi(argv[1]);
    until_ms = clock_now_ms() + (uint64_t)(atof(argv[2]) * 1000);
    if (strcmp(argv[3], "crowd") == 0 && argc >= 6 && atoi(argv[4]) <= CROWD_MAX)
        crowd((unsigned)atoi(argv[4]), argv[5], argc > 6 ? argv[6] : (char[]){""});
    else if (strcmp(argv[3], "storm") == 0)
        storm();
    else if (strcmp(argv[3], "forge") == 0 && argc == 7)
        forge(strtoull(argv[4], NULL, 10), strtoull(argv[5], NULL, 10), strtoull(argv[6], NULL, 10));
    else if (strcmp(argv[3], "ask") == 0)
        ask();
    else
        return 64;
    return 0;
}

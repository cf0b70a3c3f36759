/* Arbitrary requests to the real HTTP server of a member whose store is in memory: targets, keys,
 * queries, headers, lengths, JSON. Each response must have a valid head, and the next client must
 * be served. The first byte chooses the profile. */
#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "../api/fake_service.h"
#include "base/check.h"
#include "base/clock.h"
#include "cmd/apis.h"
#include "fuzz.h"

#define FIRST_PORT 22000
#define PORTS      490
#define PATIENCE_S 60

static struct node *nodes[PROFILES];
static struct apis *servers[PROFILES];

static uint16_t start_server(enum profile profile)
{
    static const struct http_limits limits = {
        .stall_ms = 2000, .keep_alive_ms = 2000, .body_ms = 2000, .linger_ms = 10, .pressed_ms = 100, .tick_ms = 20};
    struct options server = {.listen = "localhost", .profile = profile};
    struct apis_options o = {.server = &server,
                             .users = users_new(),
                             .workers = 2,
                             .limits = limits,
                             .api = {.max_value_size = 4096,
                                     .max_txn_ops = OPTIONS_TXN_OPS_DEFAULT,
                                     .progress_notify_ms = API_WATCH_PROGRESS_MS,
                                     .watch_progress_ms = API_WATCH_PROGRESS_MS}};
    struct why why = {};
    enum err err = ERR_IN_USE;

    nodes[profile] = fake_new();
    fake_set(nodes[profile], view_of_text("key"), view_of_text("value"));
    for (unsigned i = 0; err == ERR_IN_USE && i < PORTS; i++) {
        server.port = (uint16_t)(FIRST_PORT + clock_random() % PORTS);
        err = apis_start(&o, nodes[profile], &servers[profile], &why);
    }
    CHECK(err == 0);
    return server.port;
}

static int connect_client(uint16_t port)
{
    const struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    CHECK(fd >= 0);
    CHECK(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) == 0);
    /* ports of closed connections cannot be used for a while */
    while (connect(fd, (const struct sockaddr *)&to, sizeof to) != 0) {
        CHECK(errno == EADDRNOTAVAIL || errno == EINTR);
        nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
    }
    return fd;
}

static bool is_printable(const char *line)
{
    while (*line == '\t' || (*line >= ' ' && *line != 0x7f))
        line++;
    return *line == '\0';
}

/* The first response: a status line, and fields of printable characters up to an empty line. */
static void check_response(char *text)
{
    char *line = text;
    bool first = true;

    CHECK(strncmp(text, "HTTP/1.1 ", 9) == 0 && text[9] >= '1' && text[9] <= '5');
    while (line[0] != '\r') {
        char *end = strstr(line, "\r\n");

        if (end == NULL)
            return; /* longer than what was kept */
        *end = '\0';
        CHECK(is_printable(line));
        CHECK(first || strcspn(line, " :") == (size_t)(strchrnul(line, ':') - line));
        first = false;
        line = end + 2;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint16_t ports[PROFILES];
    static char response[16384], rest[16384];
    enum profile profile = size == 0 ? PROFILE_RAFTD : (enum profile)(data[0] % PROFILES);
    size_t got = 0;
    ssize_t n;
    int fd;

    if (size < 2)
        return 0;
    if (ports[profile] == 0)
        ports[profile] = start_server(profile);
    fd = connect_client(ports[profile]);
    (void)send(fd, data + 1, size - 1, MSG_NOSIGNAL);
    (void)shutdown(fd, SHUT_WR);
    while ((n = recv(fd, got < sizeof response - 1 ? response + got : rest,
                     got < sizeof response - 1 ? sizeof response - 1 - got : sizeof rest, 0)) > 0)
        got += got < sizeof response - 1 ? (size_t)n : 0;
    CHECK(n == 0 || errno == ECONNRESET); /* instead of no response */
    close(fd);
    response[got] = '\0';
    if (got > 3 && response[0] == '\0') /* SETTINGS; fuzz_etcd looks at the frames */
        CHECK(response[3] == 4 && profile == PROFILE_RAFTD && memmem(data, size, "PRI * HTTP/2.0\r\n", 16) != NULL);
    else if (got > 0)
        check_response(response);
    return 0;
}

/* bare_write.c -- the least that one replicated write costs on this machine: the baseline of
 * scripts/bench/etcd.sh for one Put at a time.
 *
 * A client sends some bytes to a leader, which passes them on to one follower. Both write a block
 * with a flush, as the log's journal does, and then the leader answers. Each is one thread, and
 * there is no protocol, no store and no third member. */
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "report.h"

#define BLOCK_BYTES    4096u
#define JOURNAL_BLOCKS 512u
#define REQUEST_BYTES  300u
#define RESPONSE_BYTES 30u

struct member {
    int from_above;  /* the connection that brings its requests */
    int to_follower; /* -1: it is the follower */
    int journal;
    uint8_t *block;
    pthread_t thread;
};

/* Makes both ends of a connection on the loopback interface. */
static void connect_pair(int *near, int *far)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    const int listener = socket(AF_INET, SOCK_STREAM, 0);

    CHECK(listener >= 0);
    CHECK(bind(listener, (struct sockaddr *)&address, size) == 0);
    CHECK(listen(listener, 1) == 0);
    CHECK(getsockname(listener, (struct sockaddr *)&address, &size) == 0);
    *near = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(*near >= 0);
    CHECK(connect(*near, (struct sockaddr *)&address, size) == 0);
    *far = accept(listener, NULL, NULL);
    CHECK(*far >= 0);
    CHECK(setsockopt(*near, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) == 0);
    CHECK(setsockopt(*far, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) == 0);
    close(listener);
}

static void send_all(int fd, const void *data, size_t size)
{
    CHECK(send(fd, data, size, 0) == (ssize_t)size);
}

/* False: the other end has closed the connection. */
static bool receive_all(int fd, void *data, size_t size)
{
    return recv(fd, data, size, MSG_WAITALL) == (ssize_t)size;
}

static void write_block(const struct member *m, unsigned number)
{
    if (pwrite(m->journal, m->block, BLOCK_BYTES, (off_t)(number % JOURNAL_BLOCKS) * BLOCK_BYTES) != BLOCK_BYTES)
        err(1, "the journal cannot be written");
}

/* The file has no name, and has all its blocks before the measurement. */
static void make_journal(struct member *m, const char *directory)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/journal.XXXXXX", directory);
    m->block = memset(xaligned(BLOCK_BYTES, BLOCK_BYTES), 0, BLOCK_BYTES);
    m->journal = mkostemp(path, O_DSYNC);
    if (m->journal < 0 || unlink(path) != 0)
        err(1, "%s", path);
    (void)fcntl(m->journal, F_SETFL, O_DIRECT); /* not every file system has that */
    for (unsigned i = 0; i < JOURNAL_BLOCKS; i++)
        write_block(m, i);
}

static void *serve(void *member)
{
    const struct member *m = member;
    const bool is_leader = m->to_follower >= 0;

    for (unsigned written = 0; receive_all(m->from_above, m->block, REQUEST_BYTES); written++) {
        if (is_leader)
            send_all(m->to_follower, m->block, REQUEST_BYTES);
        write_block(m, written);
        if (is_leader)
            CHECK(receive_all(m->to_follower, m->block, RESPONSE_BYTES));
        send_all(m->from_above, m->block, RESPONSE_BYTES);
    }
    if (is_leader)
        close(m->to_follower);
    free(m->block);
    return NULL;
}

static void write_for(int to_leader, uint64_t duration_us)
{
    const uint64_t began_us = clock_now_us();
    uint8_t message[REQUEST_BYTES] = {1};
    uint64_t now_us = began_us;

    while (now_us < began_us + duration_us) {
        const uint64_t sent_us = now_us;

        send_all(to_leader, message, REQUEST_BYTES);
        CHECK(receive_all(to_leader, message, RESPONSE_BYTES));
        now_us = clock_now_us();
        report_response(now_us - sent_us);
    }
    report_print(1, now_us - began_us);
}

int main(int argc, char **argv)
{
    const long seconds = argc == 3 ? strtol(argv[2], NULL, 10) : 0;
    struct member leader = {}, follower = {.to_follower = -1};
    int to_leader = -1;

    if (seconds <= 0) {
        fputs("usage: bare_write DIRECTORY SECONDS\n" REPORT_USAGE, stderr);
        return 64;
    }
    make_journal(&leader, argv[1]);
    make_journal(&follower, argv[1]);
    connect_pair(&to_leader, &leader.from_above);
    connect_pair(&leader.to_follower, &follower.from_above);
    CHECK(pthread_create(&leader.thread, NULL, serve, &leader) == 0);
    CHECK(pthread_create(&follower.thread, NULL, serve, &follower) == 0);

    write_for(to_leader, (uint64_t)seconds * 1000000);
    close(to_leader);
    pthread_join(leader.thread, NULL);
    pthread_join(follower.thread, NULL);
    return 0;
}

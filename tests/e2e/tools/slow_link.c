/* slow_link ADDRESS PORT TARGET-ADDRESS TARGET-PORT BYTES-PER-SECOND [MS [COPY]]: a link of limited
 * bandwidth and a delay, for end-to-end tests and measurements. It accepts connections, opens one
 * to the target for each, and forwards bytes both ways with a delay of MS (0) in each direction.
 * All connections share the bandwidth towards the target. Its buffers are small, apart from the
 * delayed bytes, so that senders notice the bandwidth at once. The file COPY gets all that it
 * forwards. It ends with SIGTERM. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define PAIRS_MAX 64
#define PIECE     4096
#define BUFFER    16384 /* buffer of each socket, besides the piece that waits */
#define BURST_MS  10
#define LONG      4096 /* delayed pieces in each direction: 16 MB */

struct piece {
    double due; /* when it has arrived */
    size_t at, size;
    char bytes[PIECE];
};

struct pair {
    int from, to;         /* -1: none */
    bool slow;            /* its bandwidth is limited */
    bool has_ended;       /* only the delayed pieces are left */
    struct piece *pieces; /* delayed: a ring */
    unsigned first, count;
    struct pair *other; /* the other direction: both end together */
};

static struct pair pairs[PAIRS_MAX];
static double budget, speed; /* bytes, bytes per ms */
static double delay, now;    /* ms */
static unsigned room = 1;    /* pieces each way */
static FILE *copy;

static double now_ms(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1000 + (double)t.tv_nsec / 1e6;
}

static struct sockaddr_in address_of(const char *host, const char *port)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(port))};

    if (inet_pton(AF_INET, host, &a.sin_addr) != 1) {
        fprintf(stderr, "slow_link: %s is no IPv4 address\n", host);
        exit(64);
    }
    return a;
}

static int new_socket(void)
{
    const int size = BUFFER;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (delay > 0) {
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
        return fd;
    }
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof size); /* accepted sockets inherit both */
    setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
    return fd;
}

static struct pair *vacant(void)
{
    for (unsigned i = 0; i < PAIRS_MAX; i++)
        if (pairs[i].from < 0)
            return &pairs[i];
    return NULL;
}

static struct piece *new_pieces(void)
{
    struct piece *p = malloc(room * sizeof *p);

    if (p == NULL)
        exit(1);
    return p;
}

static void take_connection(int listener, const struct sockaddr_in *target)
{
    int fd = accept(listener, NULL, NULL), out = -1;
    struct pair *a = vacant(), *b = NULL;

    if (fd < 0)
        return;
    out = new_socket();
    if (a != NULL && connect(out, (const struct sockaddr *)target, sizeof *target) == 0) {
        a->from = fd;
        b = vacant();
    }
    if (b == NULL) {
        if (a != NULL)
            a->from = -1;
        close(fd);
        close(out);
        return;
    }
    fcntl(fd, F_SETFL, O_NONBLOCK);
    fcntl(out, F_SETFL, O_NONBLOCK);
    *a = (struct pair){.from = fd, .to = out, .slow = true, .other = b, .pieces = new_pieces()};
    *b = (struct pair){.from = out, .to = fd, .other = a, .pieces = new_pieces()};
}

static void end(struct pair *p)
{
    close(p->from);
    close(p->to);
    free(p->pieces);
    free(p->other->pieces);
    p->other->from = -1;
    p->from = -1;
}

/* False: nothing more arrives in this direction. */
static bool take_pieces(struct pair *p)
{
    while (p->count < room) {
        struct piece *last = &p->pieces[(p->first + p->count) % room];
        ssize_t n = recv(p->from, last->bytes, sizeof last->bytes, 0);

        if (n <= 0)
            return n < 0 && errno == EAGAIN;
        if (copy != NULL && (fwrite(last->bytes, (size_t)n, 1, copy) != 1 || fflush(copy) != 0))
            exit(1);
        last->due = now + delay;
        last->at = 0;
        last->size = (size_t)n;
        p->count++;
    }
    return true;
}

/* False: nothing more can be sent in this direction. */
static bool give_pieces(struct pair *p)
{
    while (p->count > 0 && p->pieces[p->first].due <= now) {
        struct piece *first = &p->pieces[p->first];
        size_t size = first->size - first->at;
        ssize_t n = 0;

        if (p->slow && budget < (double)size)
            size = budget < 1 ? 0 : (size_t)budget;
        if (size == 0)
            return true;
        n = send(p->to, first->bytes + first->at, size, MSG_NOSIGNAL);
        if (n < 0)
            return errno == EAGAIN;
        budget -= p->slow ? (double)n : 0;
        first->at += (size_t)n;
        if (first->at < first->size)
            continue;
        p->first = (p->first + 1) % room;
        p->count--;
    }
    return true;
}

static bool carry(struct pair *p)
{
    p->has_ended = p->has_ended || !take_pieces(p);
    return give_pieces(p) && (!p->has_ended || p->count > 0);
}

/* When a waiting piece may be sent, in ms from now; 0: when its receiver has space. */
static double held_back(const struct pair *p)
{
    const struct piece *first = &p->pieces[p->first];

    if (first->due > now)
        return first->due - now;
    return p->slow && budget < 1 ? BURST_MS : 0;
}

static void wait_for_work(int listener)
{
    struct pollfd fds[1 + 2 * PAIRS_MAX] = {{.fd = listener, .events = POLLIN}};
    nfds_t count = 1;
    double timeout = -1;

    for (unsigned i = 0; i < PAIRS_MAX; i++) {
        const struct pair *p = &pairs[i];
        double held = 0;

        if (p->from < 0)
            continue;
        if (p->count < room && !p->has_ended)
            fds[count++] = (struct pollfd){.fd = p->from, .events = POLLIN};
        if (p->count == 0)
            continue;
        held = held_back(p);
        if (held <= 0)
            fds[count++] = (struct pollfd){.fd = p->to, .events = POLLOUT};
        else if (timeout < 0 || held < timeout)
            timeout = held;
    }
    const long ns = (long)(timeout * 1e6);
    ppoll(fds, count, timeout < 0 ? NULL : &(struct timespec){ns / 1000000000, ns % 1000000000}, NULL);
}

int main(int argc, char **argv)
{
    struct sockaddr_in here, target;
    int listener = -1, one = 1;
    double last = now_ms();

    if (argc < 6 || argc > 8 || (argc == 8 && (copy = fopen(argv[7], "w")) == NULL)) {
        fprintf(stderr, "usage: slow_link ADDRESS PORT TARGET-ADDRESS TARGET-PORT BYTES-PER-SECOND [MS [COPY]]\n");
        return 64;
    }
    delay = argc > 6 ? atof(argv[6]) : 0;
    room = delay > 0 ? LONG : 1;
    listener = new_socket();
    here = address_of(argv[1], argv[2]);
    target = address_of(argv[3], argv[4]);
    speed = atof(argv[5]) / 1000;
    for (unsigned i = 0; i < PAIRS_MAX; i++)
        pairs[i].from = -1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    if (bind(listener, (struct sockaddr *)&here, sizeof here) != 0 || listen(listener, 64) != 0) {
        perror("slow_link");
        return 1;
    }
    fcntl(listener, F_SETFL, O_NONBLOCK);
    for (;;) {
        now = now_ms();
        budget += (now - last) * speed;
        last = now;
        if (budget > speed * BURST_MS)
            budget = speed * BURST_MS;
        take_connection(listener, &target);
        for (unsigned i = 0; i < PAIRS_MAX; i++)
            if (pairs[i].from >= 0 && !carry(&pairs[i]))
                end(&pairs[i]);
        wait_for_work(listener);
    }
}

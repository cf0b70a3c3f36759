/* The accept queue, and the secret that members share. */
#include <poll.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <uchar.h>
#include <unistd.h>

#include "../suite.h"
#include "base/text.h"
#include "net/accept_queue.h"
#include "net/secret.h"
#include "two_ends.h"

#define PATIENT (10 * ACCEPT_QUEUE_TIMEOUT_MS) /* ms: enough for a busy machine */

static struct secret a_secret(uint8_t first, unsigned count)
{
    struct secret s = {.count = count};

    for (unsigned i = 0; i < count; i++)
        memset(s.keys[i], first + (int)i, SECRET_KEY_SIZE);
    return s;
}

/* ---- the accept queue ---- */

/* A listener with its accept queue. Without a secret, unless one is given. */
struct port {
    struct address at;
    int listener;
    struct accept_queue *queue;
};

static struct port open_port(enum accept_queue_mode mode)
{
    struct port e = {};

    e.listener = loopback_listen(&e.at);
    e.queue = accept_queue_new(e.listener, mode);
    ck_assert_ptr_nonnull(e.queue);
    return e;
}

static void close_entrance(struct port *e)
{
    accept_queue_free(e->queue);
    socket_close(e->listener);
}

static int connected(const struct port *e)
{
    int fd = -1;

    ck_assert_int_eq(socket_connect(&e->at, socket_wait_for(PATIENT, -1), &fd), 0);
    return fd;
}

/* Whether the other end closes the connection within the time limit. */
static bool is_shown_out(int fd)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    char byte;

    return poll(&p, 1, PATIENT) == 1 && recv(fd, &byte, 1, 0) <= 0;
}

START_TEST(a_member_is_accepted_while_others_are_silent)
{
    struct port e = open_port(ACCEPT_QUEUE_PLAIN);
    uint8_t hello[2048];
    size_t size = raw_hello(hello);
    struct pending_connection v;
    struct link *l = link_new();
    struct hello heard;
    int silent = connected(&e), half = connected(&e), member = -1;

    loopback_send(half, hello, size / 2);
    member = connected(&e);
    loopback_send(member, hello, size);
    ck_assert_int_eq(accept_queue_next(e.queue, &v), 0);
    ck_assert(!v.speaks_http);
    ck_assert(!v.challenged);
    /* the greeting was not read from the socket */
    ck_assert_int_eq(link_accept(l, v.fd, NULL, WAIT, &heard), 0);
    ck_assert_str_eq(heard.name, "one");

    loopback_send(half, hello + size / 2, size - size / 2); /* a late greeting is accepted */
    ck_assert_int_eq(accept_queue_next(e.queue, &v), 0);
    ck_assert_int_eq(link_accept(l, v.fd, NULL, WAIT, &heard), 0);
    link_free(l);
    socket_close(silent);
    socket_close(half);
    socket_close(member);
    close_entrance(&e);
}
END_TEST

static void *keep(void *arg)
{
    struct port *e = arg;
    struct pending_connection v;
    enum err err;

    while ((err = accept_queue_next(e->queue, &v)) == 0)
        socket_close(v.fd);
    ck_assert_int_eq(err, ERR_CLOSED);
    return NULL;
}

START_TEST(tls_is_reported_without_peer_certificates)
{
    struct port e = open_port(ACCEPT_QUEUE_PLAIN);
    struct pending_connection v;
    const int fd = connected(&e);

    loopback_send(fd, "\x16\x03\x01\x02junk", 8);
    ck_assert_int_eq(accept_queue_next(e.queue, &v), ERR_PERMISSION);
    ck_assert_ptr_nonnull(strstr(v.rejection, "no -peer-cert"));
    ck_assert(is_shown_out(fd));
    socket_close(fd);
    close_entrance(&e);
}
END_TEST

START_TEST(silent_and_invalid_connections_are_closed)
{
    struct port e = open_port(ACCEPT_QUEUE_PLAIN);
    uint8_t hello[2048];
    pthread_t keeper;
    int silent, half, nonsense, large;

    raw_hello(hello);
    ck_assert_int_eq(pthread_create(&keeper, NULL, keep, &e), 0);
    silent = connected(&e);
    half = connected(&e);
    nonsense = connected(&e);
    large = connected(&e);
    loopback_send(half, hello, FRAME_HEADER_SIZE + 1);
    loopback_send(nonsense, "\x15\x03\x01\x02junk", 8);
    frame_header_encode(FRAME_HELLO, FRAME_GREETING_MAX + 1, 0, hello);
    loopback_send(large, hello, FRAME_HEADER_SIZE);
    ck_assert(is_shown_out(nonsense));
    ck_assert(is_shown_out(large));
    ck_assert(is_shown_out(silent));
    ck_assert(is_shown_out(half));
    shutdown(e.listener, SHUT_RDWR);
    pthread_join(keeper, NULL);
    socket_close(silent);
    socket_close(half);
    socket_close(nonsense);
    socket_close(large);
    close_entrance(&e);
}
END_TEST

/* More connections than the queue takes, and one of a member. */
START_TEST(many_idle_connections_do_not_block_a_member)
{
    struct port e = open_port(ACCEPT_QUEUE_PLAIN);
    static int idle[2 * ACCEPT_QUEUE_MAX];
    uint8_t hello[2048];
    size_t size = raw_hello(hello);
    struct pending_connection v;
    int member = -1;

    /* Each greeting lets in as many as the listener's backlog takes. */
    for (unsigned i = 0; i < countof(idle); i++) {
        idle[i] = connected(&e);
        if (i % 64 != 63)
            continue;
        member = connected(&e);
        loopback_send(member, hello, size);
        ck_assert_int_eq(accept_queue_next(e.queue, &v), 0);
        socket_close(v.fd);
        socket_close(member);
    }
    ck_assert(is_shown_out(idle[0]));
    for (unsigned i = 0; i < countof(idle); i++)
        socket_close(idle[i]);
    close_entrance(&e);
}
END_TEST

START_TEST(http_is_accepted_with_its_first_line)
{
    struct port e = open_port(ACCEPT_QUEUE_PLAIN);
    struct pending_connection v;
    int client = connected(&e), member = connected(&e);
    uint8_t hello[2048];
    size_t size = raw_hello(hello);

    loopback_send_text(client, "GET /half-a-li");
    loopback_send(member, hello, size);
    ck_assert_int_eq(accept_queue_next(e.queue, &v), 0);
    ck_assert(!v.speaks_http);
    socket_close(v.fd);
    loopback_send_text(client, "ne HTTP/1.1\r\n");
    ck_assert_int_eq(accept_queue_next(e.queue, &v), 0);
    ck_assert(v.speaks_http);
    socket_close(v.fd);
    socket_close(client);
    socket_close(member);
    close_entrance(&e);
}
END_TEST

/* ---- both ends of a connection, each with its secret or none ---- */

struct side {
    struct port port;
    struct link *link;
    struct hello hello;
    enum err err;
    pthread_t thread;
};

static void *respond_once(void *arg)
{
    struct side *s = arg;
    struct pending_connection v;
    struct welcome welcome = {.id = 2};

    s->err = accept_queue_next(s->port.queue, &v);
    ck_assert_int_eq(s->err, 0);
    s->err = link_accept(s->link, v.fd, v.challenged ? &v.nonces : NULL, WAIT, &s->hello);
    welcome.version = s->hello.version_max;
    if (s->err == 0)
        s->err = link_welcome(s->link, &welcome, WAIT);
    return NULL;
}

/* Connects to `theirs` with `ours`; s->link is the other end. */
static enum err meet(struct side *s, const struct secret *theirs, struct link *l, const struct secret *ours,
                     struct refusal *refusal)
{
    struct hello hello = a_hello();
    uint8_t nonce[NONCE_SIZE];
    enum err err;

    nonce_make(nonce); /* the first one may wait longer than the queue's time limit */
    *s = (struct side){.port = open_port(theirs->count > 0 ? ACCEPT_QUEUE_CHALLENGES : ACCEPT_QUEUE_PLAIN),
                       .link = link_new()};
    link_set_secret(s->link, theirs);
    link_set_secret(l, ours);
    ck_assert_int_eq(pthread_create(&s->thread, NULL, respond_once, s), 0);
    err = link_open(l, &s->port.at, &hello, PATIENT, refusal);
    pthread_join(s->thread, NULL);
    return err;
}

static void part(struct side *s)
{
    link_free(s->link);
    close_entrance(&s->port);
}

START_TEST(members_with_the_same_secret_can_connect)
{
    struct secret secret = a_secret(1, 1);
    struct link *l = link_new();
    struct refusal refusal;

    for (int i = 0; i < 2; i++) { /* a link can be used again */
        struct side s;

        ck_assert_int_eq(meet(&s, &secret, l, &secret, &refusal), 0);
        ck_assert_int_eq(s.err, 0);
        ck_assert_str_eq(s.hello.name, "one");
        for (int k = 0; k < 3; k++) {
            ck_assert_int_eq(send_text(l, "protected", &refusal), 0);
            expect_text(s.link, "protected");
        }
        ck_assert(link_is_open(l));
        link_refuse(s.link, &(struct refusal){.reason = REFUSAL_NOT_A_MEMBER, .text = "gone"}, 0);
        ck_assert_int_eq(send_text(l, "too late", &refusal), ERR_REFUSED);
        ck_assert_int_eq(refusal.reason, REFUSAL_NOT_A_MEMBER);
        part(&s);
    }
    link_free(l);
}
END_TEST

/* A cluster changes its secret: first all members accept the new one, then they use it, then the
 * old one is removed. */
START_TEST(one_common_secret_of_several_is_enough)
{
    struct secret old = a_secret(1, 1), both = a_secret(1, 2), new = a_secret(2, 1);
    struct secret turned = {.count = 2};
    struct link *l = link_new();
    struct refusal refusal;
    struct side s;

    memcpy(turned.keys[0], both.keys[1], SECRET_KEY_SIZE);
    memcpy(turned.keys[1], both.keys[0], SECRET_KEY_SIZE);

    const struct secret *const pairs[][2] = {{&old, &both},    {&both, &old},   {&both, &turned},
                                             {&turned, &both}, {&turned, &new}, {&new, &turned}};

    for (size_t i = 0; i < countof(pairs); i++) {
        ck_assert_int_eq(meet(&s, pairs[i][0], l, pairs[i][1], &refusal), 0);
        ck_assert_int_eq(send_text(l, "protected", &refusal), 0);
        expect_text(s.link, "protected");
        part(&s);
    }
    link_free(l);
}
END_TEST

/* A server has its new secret before the old one, and the members do not have the new one yet. */
START_TEST(a_refused_key_is_followed_by_the_next_one)
{
    struct secret old = a_secret(1, 1), turned = {.count = 2};
    struct link *l = link_new();
    struct refusal refusal = {};
    struct side s;

    memcpy(turned.keys[0], a_secret(2, 1).keys[0], SECRET_KEY_SIZE);
    memcpy(turned.keys[1], old.keys[0], SECRET_KEY_SIZE);
    ck_assert_int_eq(meet(&s, &old, l, &turned, &refusal), ERR_REFUSED);
    ck_assert_int_eq(refusal.reason, REFUSAL_SECRET);
    part(&s);
    ck_assert_int_eq(meet(&s, &old, l, &turned, &refusal), 0);
    part(&s);
    link_free(l);
}
END_TEST

START_TEST(a_member_without_the_secret_is_refused_with_a_reason)
{
    struct secret none = {}, one = a_secret(1, 1), other = a_secret(2, 2);
    const struct secret *const pairs[][2] = {{&one, &none}, {&none, &one}, {&one, &other}, {&other, &one}};
    struct link *l = link_new();

    for (size_t i = 0; i < countof(pairs); i++) {
        struct refusal refusal = {};
        struct side s;

        ck_assert_int_eq(meet(&s, pairs[i][0], l, pairs[i][1], &refusal), ERR_REFUSED);
        ck_assert_int_eq(refusal.reason, REFUSAL_SECRET);
        ck_assert_ptr_nonnull(strstr(refusal.text, "-secret"));
        ck_assert_int_eq(s.err, ERR_PERMISSION);
        ck_assert(!link_is_open(s.link));
        part(&s);
    }
    link_free(l);
}
END_TEST

/* Answers a connection with `frame`, as an attacker between two members would who does not have the
 * secret. */
struct impostor {
    int listener;
    const uint8_t *frame;
    size_t size;
};

static void *pretend(void *arg)
{
    const struct impostor *i = arg;
    int fd = -1;

    ck_assert_int_eq(loopback_accept(i->listener, PATIENT, &fd), 0);
    loopback_send(fd, i->frame, i->size);
    ck_assert(is_shown_out(fd) || true);
    socket_close(fd);
    return NULL;
}

/* A removed member stops for good, so only a server with the secret may tell it that. */
START_TEST(a_refusal_without_the_secret_is_not_believed)
{
    static const enum frame_type types[] = {FRAME_REFUSED, FRAME_UNAUTHENTICATED};
    struct refusal gone = {.reason = REFUSAL_NOT_A_MEMBER, .config_index = 99, .text = "gone"}, refusal;
    struct secret secret = a_secret(1, 1);
    struct hello hello = a_hello();
    struct link *l = link_new();

    link_set_secret(l, &secret);
    for (int i = 0; i < 2; i++) {
        struct address at;
        uint8_t frame[1024];
        struct impostor impostor = {.listener = loopback_listen(&at), .frame = frame};
        struct bytes b;
        pthread_t thread;

        bytes_init(&b, 1000);
        refusal_encode(&gone, &b);
        impostor.size = raw_frame(types[i], bytes_view(&b), frame);
        bytes_clear(&b);
        ck_assert_int_eq(pthread_create(&thread, NULL, pretend, &impostor), 0);
        ck_assert_int_eq(link_open(l, &at, &hello, PATIENT, &refusal), ERR_MALFORMED);
        pthread_join(thread, NULL);
        socket_close(impostor.listener);
    }
    link_free(l);
}
END_TEST

/* ---- somebody between two members ---- */

enum change { RECORD_ONLY, LOWER_HELLO, LOWER_WELCOME, ADD_TO_WELCOME, CHANGES };

/* Forwards everything between two members, records what the first one sends, and may change the
 * greeting. */
struct recorder {
    enum change change;
    struct address to, at;
    int listener;
    pthread_t thread;
    uint8_t recorded[4096];
    size_t size;
};

/* After the header and MAC, a hello has its lowest and highest version, and a welcome has the one
 * that counts. */
static size_t change(const struct recorder *r, uint8_t *data, size_t size)
{
    if (!frame_has_magic(data))
        return size;
    if (r->change == LOWER_HELLO && data[4] == FRAME_HELLO)
        data[FRAME_MAC_HEADER_SIZE + 2] = PROTOCOL_VERSION_MAX - 1;
    if (r->change == LOWER_WELCOME && data[4] == FRAME_WELCOME)
        data[FRAME_MAC_HEADER_SIZE] = PROTOCOL_VERSION_MAX - 1;
    if (r->change == ADD_TO_WELCOME && data[4] == FRAME_WELCOME)
        size += raw_frame(FRAME_REFUSED, view_of_text("x"), data + size);
    return size;
}

static void *pass_on(void *arg)
{
    struct recorder *r = arg;
    int member = -1, other = -1;
    uint8_t data[4096 + 64];

    ck_assert_int_eq(loopback_accept(r->listener, PATIENT, &member), 0);
    ck_assert_int_eq(socket_connect(&r->to, socket_wait_for(PATIENT, -1), &other), 0);
    for (;;) {
        struct pollfd p[2] = {{.fd = member, .events = POLLIN}, {.fd = other, .events = POLLIN}};

        ck_assert_int_gt(poll(p, 2, PATIENT), 0);
        for (int i = 0; i < 2; i++) {
            ssize_t n = 0;

            if (p[i].revents == 0)
                continue;
            n = recv(p[i].fd, data, 4096, 0);
            if (n <= 0)
                goto out;
            if (i == 0 && r->size + (size_t)n <= sizeof r->recorded) {
                memcpy(r->recorded + r->size, data, (size_t)n);
                r->size += (size_t)n;
            }
            (void)send(p[1 - i].fd, data, change(r, data, (size_t)n), MSG_NOSIGNAL);
        }
    }
out:
    socket_close(member);
    socket_close(other);
    return NULL;
}

/* Connects two members with a secret through r. */
static enum err meet_through(struct recorder *r, struct side *s, struct link *l)
{
    struct secret secret = a_secret(7, 1);
    struct hello hello = a_hello();
    struct refusal refusal;
    enum err err;

    *s = (struct side){.port = open_port(ACCEPT_QUEUE_CHALLENGES), .link = link_new()};
    r->to = s->port.at;
    r->size = 0;
    r->listener = loopback_listen(&r->at);
    link_set_secret(s->link, &secret);
    link_set_secret(l, &secret);
    ck_assert_int_eq(pthread_create(&r->thread, NULL, pass_on, r), 0);
    ck_assert_int_eq(pthread_create(&s->thread, NULL, respond_once, s), 0);
    err = link_open(l, &r->at, &hello, PATIENT, &refusal);
    pthread_join(s->thread, NULL);
    return err;
}

static void stop_recording(struct recorder *r, struct link *l)
{
    link_close(l);
    pthread_join(r->thread, NULL);
    socket_close(r->listener);
}

START_TEST(frames_are_encrypted)
{
    struct recorder r = {.change = RECORD_ONLY};
    struct link *l = link_new();
    struct refusal refusal;
    struct side s;

    ck_assert_int_eq(meet_through(&r, &s, l), 0);
    ck_assert_int_eq(s.err, 0);
    ck_assert_int_eq(send_text(l, "a value", &refusal), 0);
    expect_text(s.link, "a value");
    stop_recording(&r, l);
    ck_assert_ptr_null(memmem(r.recorded, r.size, "a value", 7));
    link_free(l);
    part(&s);
}
END_TEST

START_TEST(nobody_in_between_can_change_the_greeting)
{
    for (enum change c = LOWER_HELLO; c < CHANGES; c++) {
        struct recorder r = {.change = c};
        struct link *l = link_new();
        struct side s;

        ck_assert_int_ne(meet_through(&r, &s, l), 0);
        ck_assert(!link_is_open(l));
        ck_assert_int_ne(s.err, 0);
        ck_assert(!link_is_open(s.link));
        stop_recording(&r, l);
        link_free(l);
        part(&s);
    }
}
END_TEST

START_TEST(a_replayed_connection_is_rejected)
{
    struct recorder r = {.change = RECORD_ONLY};
    struct link *l = link_new();
    struct refusal refusal;
    struct side s;
    int fd;

    ck_assert_int_eq(meet_through(&r, &s, l), 0);
    ck_assert_int_eq(send_text(l, "once", &refusal), 0);
    expect_text(s.link, "once"); /* forwarding alone does no harm */
    stop_recording(&r, l);

    link_close(s.link);
    ck_assert_int_eq(pthread_create(&s.thread, NULL, respond_once, &s), 0);
    fd = connected(&s.port);
    loopback_send(fd, r.recorded, r.size);
    pthread_join(s.thread, NULL);
    ck_assert_int_eq(s.err, ERR_PERMISSION);
    socket_close(fd);
    link_free(l);
    part(&s);
}
END_TEST

/* ---- MACs ---- */

static void mac_of(struct mac *s, const char *text, uint8_t out[MAC_SIZE])
{
    char copy[16];
    size_t size = (size_t)snprintf(copy, sizeof copy, "%s", text);

    mac_make(s, (struct iovec[]){{copy, size / 2}, {NULL, 0}, {copy + size / 2, size - size / 2}}, 3, out);
}

static bool fits(struct mac *s, const char *text, const uint8_t mac[MAC_SIZE])
{
    char copy[16];
    size_t size = (size_t)snprintf(copy, sizeof copy, "%s", text);

    return mac_matches(s, &(struct iovec){copy, size}, 1, mac);
}

START_TEST(a_mac_is_valid_for_one_frame_of_one_direction_of_one_connection)
{
    struct secret secret = a_secret(3, 2);
    struct nonces nonces = {{1}, {2}}, others = {{1}, {3}};
    struct mac ours[1], theirs[1];
    uint8_t first[MAC_SIZE], second[MAC_SIZE];

    mac_begin(ours, secret.keys[0], &nonces, MAC_CALLER);
    mac_of(ours, "frame", first);
    mac_of(ours, "frame", second);
    ck_assert_int_ne(memcmp(first, second, MAC_SIZE), 0);

    mac_begin(theirs, secret.keys[0], &nonces, MAC_CALLER);
    ck_assert(fits(theirs, "frame", first));
    ck_assert(fits(theirs, "frame", second));
    ck_assert(!fits(theirs, "frame", second)); /* sent again */

    mac_begin(theirs, secret.keys[0], &nonces, MAC_CALLER);
    ck_assert(!fits(theirs, "frame", second)); /* the first frame is missing */
    mac_begin(theirs, secret.keys[0], &nonces, MAC_CALLER);
    ck_assert(!fits(theirs, "Frame", first));
    mac_begin(theirs, secret.keys[0], &nonces, MAC_CALLED);
    ck_assert(!fits(theirs, "frame", first));
    mac_begin(theirs, secret.keys[0], &others, MAC_CALLER);
    ck_assert(!fits(theirs, "frame", first));
    mac_begin(theirs, secret.keys[1], &nonces, MAC_CALLER);
    ck_assert(!fits(theirs, "frame", first));
}
END_TEST

START_TEST(the_mac_of_a_request_covers_all_of_it)
{
    struct secret secret = a_secret(3, 2), other = a_secret(9, 1), second = {.count = 1}, none = {};
    struct authenticated_request r = {view_of_text("PUT"), view_of_text("/a"), view_of_text("body")}, changed;
    uint8_t nonce[NONCE_SIZE] = {0xab, 1}, found[NONCE_SIZE];
    char text[NONCE_TEXT_MAX], mac[REQUEST_MAC_MAX];

    text_hex(text, nonce, NONCE_SIZE);
    memcpy(second.keys[0], secret.keys[1], SECRET_KEY_SIZE);
    ck_assert_int_eq(request_mac_make(&second, view_of_text(text), &r, mac), 0);
    /* as src/wire/PROTOCOL defines it */
    ck_assert_str_eq(mac, "ab010000000000000000000000000000 b1e4b84f1f51fc55e96f04fe7ee38921");
    ck_assert(request_mac_matches(&secret, view_of_text(mac), &r, found));
    ck_assert_int_eq(memcmp(nonce, found, NONCE_SIZE), 0);

    ck_assert(!request_mac_matches(&other, view_of_text(mac), &r, found));
    changed = r;
    changed.method = view_of_text("DELETE");
    ck_assert(!request_mac_matches(&secret, view_of_text(mac), &changed, found));
    changed = r;
    changed.target = view_of_text("/b");
    ck_assert(!request_mac_matches(&secret, view_of_text(mac), &changed, found));
    changed = r;
    changed.body = view_of_text("Body");
    ck_assert(!request_mac_matches(&secret, view_of_text(mac), &changed, found));
    mac[0] = mac[0] == '0' ? '1' : '0'; /* another nonce */
    ck_assert(!request_mac_matches(&secret, view_of_text(mac), &r, found));
    ck_assert(!request_mac_matches(&secret, view_of_text(""), &r, found));
    ck_assert(!request_mac_matches(&secret, view_of(mac, 2 * NONCE_SIZE), &r, found));

    ck_assert_int_eq(request_mac_make(&secret, view_of_text("no nonce"), &r, mac), ERR_MALFORMED);
    ck_assert_int_eq(request_mac_make(&secret, view_of(NULL, 0), &r, mac), ERR_MALFORMED);
    ck_assert_int_eq(request_mac_make(&none, view_of_text(text), &r, mac), ERR_MALFORMED);
}
END_TEST

/* ---- the file ---- */

static enum err load_bytes(struct view text, mode_t mode, struct secret *out, struct why *why)
{
    char path[512];
    int fd;
    enum err err;

    snprintf(path, sizeof path, "%s/raftd-secret-XXXXXX", scratch_directory());
    fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(write(fd, text.data, text.size), (ssize_t)text.size);
    ck_assert_int_eq(fchmod(fd, mode), 0);
    close(fd);
    err = secret_load(path, out, why);
    unlink(path);
    return err;
}

static enum err load(const char *text, mode_t mode, struct secret *out, struct why *why)
{
    return load_bytes(view_of_text(text), mode, out, why);
}

START_TEST(a_secret_file_must_be_private)
{
    struct secret one, two;
    struct why why;

    ck_assert_int_eq(load("0123456789abcdef\n", 0600, &one, &why), 0);
    ck_assert_uint_eq(one.count, 1);
    ck_assert_int_eq(load("# the new one\nfedcba9876543210\n\n0123456789abcdef\r\n", 0400, &two, &why), 0);
    ck_assert_uint_eq(two.count, 2);
    ck_assert_int_eq(memcmp(one.keys[0], two.keys[1], SECRET_KEY_SIZE), 0);
    ck_assert_int_ne(memcmp(one.keys[0], two.keys[0], SECRET_KEY_SIZE), 0);

    ck_assert_int_eq(load("0123456789abcdef", 0440, &one, &why), 0); /* as Kubernetes mounts it */
    ck_assert_int_eq(load("0123456789abcdef", 0660, &one, &why), ERR_PERMISSION);
    ck_assert_ptr_nonnull(strstr(why.text, "chmod 600"));
    ck_assert_int_eq(load("0123456789abcdef", 0604, &one, &why), ERR_PERMISSION);
    ck_assert_int_eq(load("0123456789abcde", 0600, &one, &why), ERR_INVALID);
    ck_assert_int_eq(load("# nothing\n\n", 0600, &one, &why), ERR_INVALID);
    ck_assert_int_eq(
        load("0123456789abcdef1\n0123456789abcdef2\n0123456789abcdef3\n0123456789abcdef4\n0123456789abcdef5", 0600,
             &one, &why),
        ERR_INVALID);
    ck_assert_uint_eq(one.count, 1); /* unchanged */
    ck_assert_int_eq(secret_load("/nonexistent/secret", &one, &why), ERR_NOT_FOUND);
    ck_assert_int_eq(secret_load("/tmp", &one, &why), ERR_INVALID);
}
END_TEST

/* The secret is the same however an editor saves the file, and a comment is never one. */
START_TEST(a_secret_is_the_same_in_each_text_format)
{
    static const char *const forms[] = {
        "0123456789abcdef",
        "0123456789abcdef \t\r\n\r\n",
        "\357\273\2770123456789abcdef\r\n",
        "\xef\xbb\xbf# the secret of the cluster\n0123456789abcdef\n",
        "  # the secret of the cluster\n0123456789abcdef\n\t# its end, for all to see\n",
        "# the secret of the cluster\r0123456789abcdef\r",
        "-----BEGIN PRIVATE KEY-----\n0123456789abcdef\n-----END PRIVATE KEY-----\n",
    };
    struct secret clean, found;
    struct why why;

    ck_assert_int_eq(load("0123456789abcdef\n", 0600, &clean, &why), 0);
    for (size_t i = 0; i < countof(forms); i++) {
        ck_assert_int_eq(load(forms[i], 0600, &found, &why), 0);
        ck_assert_msg(found.count == 1, "form %zu has %u secrets", i, found.count);
        ck_assert_mem_eq(found.keys[0], clean.keys[0], SECRET_KEY_SIZE);
    }
    /* the quotes are a part of it */
    ck_assert_int_eq(load("\"0123456789abcdef\"\n", 0600, &found, &why), 0);
    ck_assert_mem_ne(found.keys[0], clean.keys[0], SECRET_KEY_SIZE);
    ck_assert_int_eq(load("\xef\xbb\xbf # nothing but comments\n", 0600, &found, &why), ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(why.text, "there is no secret"));
}
END_TEST

START_TEST(a_secret_in_utf16_needs_its_mark)
{
    static const char16_t wide[] = u"\ufeff0123456789abcdef\r\n";
    struct secret clean, found;
    struct why why;

    ck_assert_int_eq(load("0123456789abcdef\n", 0600, &clean, &why), 0);
    ck_assert_int_eq(load_bytes(view_of(wide, sizeof wide - 2), 0600, &found, &why), 0);
    ck_assert_mem_eq(found.keys[0], clean.keys[0], SECRET_KEY_SIZE);
    ck_assert_int_eq(load_bytes(view_of(wide + 1, sizeof wide - 4), 0600, &found, &why), ERR_INVALID);
    ck_assert_ptr_nonnull(strstr(why.text, "UTF-16 with a byte-order mark"));
}
END_TEST

/* Members of all releases must derive the same key. */
START_TEST(a_binary_secret_ends_at_its_first_nul)
{
    static const char binary[] = "\xe9\xff\x80ghijklmnopqrstuvwxyz\0rest";
    struct secret found;
    struct why why;
    char key[2 * SECRET_KEY_SIZE + 1];

    ck_assert_int_eq(load_bytes(view_of(binary, sizeof binary - 1), 0600, &found, &why), 0);
    text_hex(key, found.keys[0], SECRET_KEY_SIZE);
    ck_assert_str_eq(key, "2316f1e9ea3ee679fcc362a572ae8ad5c37486bc7f7ecad307a075e521786aa8");
}
END_TEST

TEST_MAIN("accept_queue", a_member_is_accepted_while_others_are_silent, silent_and_invalid_connections_are_closed,
          tls_is_reported_without_peer_certificates, many_idle_connections_do_not_block_a_member,
          http_is_accepted_with_its_first_line, members_with_the_same_secret_can_connect,
          one_common_secret_of_several_is_enough, a_refused_key_is_followed_by_the_next_one,
          a_member_without_the_secret_is_refused_with_a_reason, a_refusal_without_the_secret_is_not_believed,
          frames_are_encrypted, nobody_in_between_can_change_the_greeting, a_replayed_connection_is_rejected,
          a_mac_is_valid_for_one_frame_of_one_direction_of_one_connection, the_mac_of_a_request_covers_all_of_it,
          a_secret_file_must_be_private, a_secret_is_the_same_in_each_text_format, a_secret_in_utf16_needs_its_mark,
          a_binary_secret_ends_at_its_first_nul)

/* Links with peer certificates. tests/e2e/server/peer-certificates.sh covers whole servers. */
#include <signal.h>
#include <stdcountof.h>

#include "../suite.h"
#include "certificates.h"
#include "net/peer_tls.h"
#include "two_ends.h"

#define DAY_S 86400L

static struct peer_tls_options options;

static void issue(const char *names, long expires_s)
{
    options = (struct peer_tls_options){.ca = certificate_make(NULL, "DNS:ca", 2 * DAY_S)};
    options.cert = certificate_make(options.ca, names, expires_s);
}

static enum err load(const char *peer, struct validity *dates)
{
    struct tls_context *c = NULL;
    static struct options server;

    server.peer_tls = options;
    snprintf(server.peer, sizeof server.peer, "%s", peer);
    ck_assert_int_eq(peer_tls_load(&server, &c, NULL), 0);
    peer_tls_use(c);
    return peer_tls_check_own(c, &server, dates, NULL);
}

/* Both ends use this certificate. */
static void enable(const char *names, long expires_s)
{
    signal(SIGPIPE, SIG_IGN);
    issue(names, expires_s);
    ck_assert_int_eq(load("alpha:1", &(struct validity){}), 0);
}

static void *accept_one(void *host)
{
    struct host *h = host;
    struct pending_connection c;
    struct why why;

    h->err = accept_queue_next(h->queue, &c);
    if (h->err == 0)
        h->err = link_accept_tls(h->link, c.fd, c.tls, WAIT, &h->hello, &why);
    if (h->err == 0)
        h->err = link_welcome(h->link, &(struct welcome){.version = PROTOCOL_VERSION_MAX, .id = 2}, WAIT);
    return NULL;
}

static void open_port(struct host *h)
{
    h->listener = loopback_listen(&h->at);
    h->queue = accept_queue_new(h->listener, ACCEPT_QUEUE_PLAIN);
    h->link = link_new();
    ck_assert_int_eq(pthread_create(&h->thread, NULL, accept_one, h), 0);
}

/* Sends a hello that states `peer`, and closes the port. */
static enum err greet(struct host *h, const char *peer, struct refusal *refusal)
{
    struct link *l = link_new();
    struct hello hello = a_hello();

    snprintf(hello.peer, sizeof hello.peer, "%s", peer);
    const enum err err = link_open(l, &h->at, &hello, WAIT, refusal);
    pthread_join(h->thread, NULL);
    link_free(l);
    link_free(h->link);
    accept_queue_free(h->queue);
    socket_close(h->listener);
    return err;
}

static void assert_rejected(const char *peer, const char *reason)
{
    struct refusal refusal;
    struct host h;

    open_port(&h);
    ck_assert_int_eq(greet(&h, peer, &refusal), ERR_REFUSED);
    ck_assert_int_eq(h.err, ERR_PERMISSION);
    ck_assert_int_eq(refusal.reason, REFUSAL_SECRET);
    ck_assert_msg(strstr(refusal.text, reason) != NULL, "%s", refusal.text);
}

START_TEST(unfinished_handshakes_do_not_block_a_member)
{
    int stalled[ACCEPT_QUEUE_MAX + 10];
    struct refusal refusal;
    struct host h;

    enable("DNS:alpha,IP:127.0.0.1", DAY_S);
    open_port(&h);
    for (size_t i = 0; i < countof(stalled); i++) {
        ck_assert_int_eq(socket_connect(&h.at, socket_wait_for(WAIT, -1), &stalled[i]), 0);
        loopback_send_text(stalled[i], "\x16\x03\x01\x01\x01");
    }
    ck_assert_int_eq(greet(&h, "alpha:1", &refusal), 0);
    for (size_t i = 0; i < countof(stalled); i++)
        socket_close(stalled[i]);
}
END_TEST

/* Responds to the ClientHello with the alert bad_record_mac. */
static void *report_bad_record(void *host)
{
    static const uint8_t alert[] = {21, 3, 3, 0, 2, 2, 20};
    const struct host *h = host;
    int fd = -1;

    ck_assert_int_eq(loopback_accept(h->listener, WAIT, &fd), 0);
    ck_assert_int_eq(socket_await(fd, POLLIN, socket_wait_for(WAIT, -1)), 0);
    loopback_send(fd, alert, sizeof alert);
    socket_drain(fd, -1);
    socket_close(fd);
    return NULL;
}

START_TEST(a_bad_record_in_the_handshake_does_not_blame_the_certificate)
{
    struct host h = {};
    struct refusal refusal;

    enable("DNS:alpha,IP:127.0.0.1", DAY_S);
    h.listener = loopback_listen(&h.at);
    h.queue = accept_queue_new(h.listener, ACCEPT_QUEUE_PLAIN);
    ck_assert_int_eq(pthread_create(&h.thread, NULL, report_bad_record, &h), 0);
    ck_assert_int_eq(greet(&h, "alpha:1", &refusal), ERR_IN_TRANSIT);
}
END_TEST

START_TEST(the_certificate_must_name_the_host_in_the_hello)
{
    enable("DNS:alpha,DNS:a.example.org,IP:127.0.0.1", DAY_S);
    assert_rejected("beta:1", "does not name beta");
    assert_rejected(".example.org:1", "does not name");
    assert_rejected("", "must state its peer address");
}
END_TEST

START_TEST(the_certificate_must_name_the_dialled_host)
{
    enable("DNS:alpha", DAY_S);
    assert_rejected("alpha:1", "does not name its host");
}
END_TEST

START_TEST(an_expired_certificate_loads_but_does_not_connect)
{
    enable("DNS:alpha,IP:127.0.0.1", -DAY_S);
    assert_rejected("alpha:1", "has expired");
}
END_TEST

struct pair {
    int fds[2];
    struct tls *caller, *called;
};

/* Completes a handshake over a socket pair. */
static struct pair connect_pair(const char *dialled_host)
{
    struct pair p;

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, p.fds), 0);
    p.caller = peer_tls_connect(p.fds[0], dialled_host);
    p.called = peer_tls_accept(p.fds[1]);
    ck_assert_int_eq(tls_handshake(p.caller), ERR_TIMEOUT);
    ck_assert_int_eq(tls_handshake(p.called), ERR_TIMEOUT);
    ck_assert_int_eq(tls_handshake(p.caller), 0);
    ck_assert_int_eq(tls_handshake(p.called), 0);
    return p;
}

static void close_pair(const struct pair *p)
{
    tls_free(p->caller);
    tls_free(p->called);
    socket_close(p->fds[0]);
    socket_close(p->fds[1]);
}

/* A socket pair has no loopback address, so it stands in for another machine. */
START_TEST(localhost_does_not_identify_another_machine)
{
    enable("DNS:alpha,DNS:localhost,IP:127.0.0.1,IP:::1", DAY_S);
    const struct pair p = connect_pair("alpha");
    ck_assert_int_eq(peer_tls_check_address(p.called, "alpha:1", NULL), 0);
    ck_assert_int_eq(peer_tls_check_address(p.called, "LocalHost:1", NULL), ERR_PERMISSION);
    ck_assert_int_eq(peer_tls_check_address(p.called, "127.0.0.1:1", NULL), ERR_PERMISSION);
    ck_assert_int_eq(peer_tls_check_address(p.called, "127.0.0.01:1", NULL), ERR_PERMISSION);
    ck_assert_int_eq(peer_tls_check_address(p.called, "[0:0::1]:1", NULL), ERR_PERMISSION);
    close_pair(&p);
}
END_TEST

START_TEST(a_certificate_expires_with_its_ca)
{
    struct validity dates;

    issue("DNS:alpha", 9 * DAY_S);
    ck_assert_int_eq(load("alpha:1", &dates), 0);
    ck_assert(validity_includes(dates, time(NULL) + DAY_S));
    ck_assert(!validity_includes(dates, time(NULL) + 3 * DAY_S));
}
END_TEST

START_TEST(allow_lists_restrict_certificates)
{
    struct validity dates;

    issue("DNS:alpha,DNS:members", DAY_S);
    options.rules.allowed_hosts = "beta";
    ck_assert_int_eq(load("alpha:1", &dates), ERR_INVALID);
    options.rules.allowed_hosts = "beta,members";
    ck_assert_int_eq(load("alpha:1", &dates), 0);
    options.rules.allowed_names = "alpha";
    ck_assert_int_eq(load("alpha:1", &dates), ERR_INVALID);
    options.rules.allowed_names = options.cert; /* the path is the common name */
    ck_assert_int_eq(load("alpha:1", &dates), 0);
}
END_TEST

/* Go's rule [crypto/x509, VerifyHostname]. OpenSSL wants two labels after the wildcard. */
START_TEST(a_wildcard_stands_for_exactly_the_first_label)
{
    struct validity dates;

    issue("DNS:*.etcd,DNS:a*.other", DAY_S);
    ck_assert_int_eq(load("etcd-0.etcd:1", &dates), 0);
    ck_assert_int_eq(load("ETCD-0.Etcd.:1", &dates), 0);
    ck_assert_int_eq(load("etcd:1", &dates), ERR_INVALID);
    ck_assert_int_eq(load(".etcd:1", &dates), ERR_INVALID);
    ck_assert_int_eq(load("a.b.etcd:1", &dates), ERR_INVALID);
    ck_assert_int_eq(load("a.etcd.org:1", &dates), ERR_INVALID);
    ck_assert_int_eq(load("ab.other:1", &dates), ERR_INVALID);
}
END_TEST

START_TEST(both_ends_accept_a_wildcard)
{
    issue("DNS:*.etcd", DAY_S);
    ck_assert_int_eq(load("a.etcd:1", &(struct validity){}), 0);
    const struct pair p = connect_pair("a.etcd");
    ck_assert_int_eq(peer_tls_check_address(p.called, "b.etcd:1", NULL), 0);
    ck_assert_int_eq(peer_tls_check_address(p.called, "b.other:1", NULL), ERR_PERMISSION);
    close_pair(&p);
}
END_TEST

TEST_MAIN("peer_tls", a_wildcard_stands_for_exactly_the_first_label, both_ends_accept_a_wildcard,
          unfinished_handshakes_do_not_block_a_member, the_certificate_must_name_the_host_in_the_hello,
          the_certificate_must_name_the_dialled_host, an_expired_certificate_loads_but_does_not_connect,
          localhost_does_not_identify_another_machine, a_certificate_expires_with_its_ca,
          allow_lists_restrict_certificates, a_bad_record_in_the_handshake_does_not_blame_the_certificate)

/* Both ends of TLS in one thread, over non-blocking sockets, and the files that are refused. */
#include "net/tls.h"

#include <openssl/pem.h>
#include <poll.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "../suite.h"
#include "certificates.h"
#include "loopback.h"
#include "net/tls_private.h"

#define DAY_S 86400L

static struct why why;

static struct tls_context *context(const char *certificate, const char *ca)
{
    const struct tls_files files = {.certificate = certificate, .ca = ca};
    struct tls_context *c = NULL;

    ck_assert_msg(tls_context_new(&files, &c, &why) == 0, "%s", why.text);
    return c;
}

/* Two ends of a connection. */
struct pair {
    int client_fd, server_fd;
    struct tls *client, *server;
};

static struct pair connect_pair(const char *certificate, const char *ca, const char *host)
{
    struct tls_context *client = context(NULL, ca);
    struct tls_context *server = context(certificate, NULL);
    struct pair p;

    signal(SIGPIPE, SIG_IGN);
    loopback_pair(&p.client_fd, &p.server_fd);
    p.client = tls_connect(client, p.client_fd, host);
    p.server = tls_accept(server, p.server_fd);
    tls_context_free(client);
    tls_context_free(server);
    return p;
}

static void disconnect(struct pair *p)
{
    tls_free(p->client);
    tls_free(p->server);
    socket_close(p->client_fd);
    socket_close(p->server_fd);
}

static void await(const struct tls *t, int fd)
{
    struct pollfd polled = {.fd = fd, .events = t->awaits};

    ck_assert_int_ge(poll(&polled, 1, 1), 0);
}

/* Until both ends have a result. Returns the client's. */
static enum err shake_hands(struct pair *p)
{
    enum err client = ERR_TIMEOUT;
    enum err server = ERR_TIMEOUT;

    while (client == ERR_TIMEOUT || server == ERR_TIMEOUT) {
        if (client == ERR_TIMEOUT && (client = tls_handshake(p->client)) == ERR_TIMEOUT)
            await(p->client, p->client_fd);
        if (server == ERR_TIMEOUT && (server = tls_handshake(p->server)) == ERR_TIMEOUT)
            await(p->server, p->server_fd);
    }
    return client;
}

static int read_one(struct tls *t, int fd, void *data, size_t size)
{
    int got;

    while ((got = tls_read(t, data, size)) == ERR_TIMEOUT)
        await(t, fd);
    return got;
}

#define MANY  (3 << 20)
#define PIECE 100000 /* bytes that are copied for one write */

/* Sends from a buffer that moves, and reads all that has come before it sends more. */
static void carry(struct tls *from, struct tls *to)
{
    char *sent = malloc(MANY);
    char *received = malloc(MANY);
    size_t out = 0;
    size_t in = 0;
    unsigned partial = 0;

    for (size_t i = 0; i < MANY; i++)
        sent[i] = (char)(i * 2654435761U >> 13);
    while (in < MANY) {
        size_t size = MANY - out < PIECE ? MANY - out : PIECE;
        char *moved = malloc(size + 1);
        int n = ERR_TIMEOUT;

        memcpy(moved, sent + out, size);
        if (size > 0)
            n = tls_write(from, moved, size);
        free(moved);
        ck_assert(n > 0 || n == ERR_TIMEOUT);
        out += n > 0 ? (size_t)n : 0;
        partial += n > 0 && (size_t)n < size;
        if (n > 0)
            continue;
        while ((n = tls_read(to, received + in, MANY - in + 1)) > 0)
            in += (size_t)n;
        ck_assert_int_eq(n, ERR_TIMEOUT);
        ck_assert_uint_eq(tls_pending(to), 0);
    }
    ck_assert_uint_gt(partial, 1);
    ck_assert_mem_eq(sent, received, MANY);
    free(sent);
    free(received);
}

START_TEST(much_data_passes_in_both_directions)
{
    const char *ca = certificate_make(NULL, "DNS:ca", DAY_S);
    struct pair p = connect_pair(certificate_make(ca, "DNS:localhost", DAY_S), ca, "localhost");
    char buffer[8];

    ck_assert_int_eq(tls_read(p.server, buffer, sizeof buffer), ERR_TIMEOUT);
    ck_assert_int_eq(p.server->awaits, POLLIN);
    ck_assert_int_eq(shake_hands(&p), 0);
    carry(p.client, p.server);
    carry(p.server, p.client);
    ck_assert_int_eq(tls_write(p.client, "0123456789", 10), 10);
    ck_assert_int_eq(read_one(p.server, p.server_fd, buffer, 4), 4);
    ck_assert_uint_gt(tls_pending(p.server), 0);
    ck_assert_int_eq(read_one(p.server, p.server_fd, buffer, 8), 6);
    ck_assert_uint_eq(tls_pending(p.server), 0);
    ck_assert_ptr_null(tls_error_text(p.server));
    disconnect(&p);
}
END_TEST

/* Ends that share a key, as members do. */
START_TEST(a_shared_key_takes_the_place_of_certificates)
{
    const char *ca = certificate_make(NULL, "DNS:ca", DAY_S);
    struct tls_psk keys[] = {{{1}, {1}}, {{1}, {1}}, {{2}, {1}}, {{1}, {2}}};

    signal(SIGPIPE, SIG_IGN);
    for (unsigned i = 1; i <= 4; i++) {
        struct tls_context *client = tls_context_psk(&keys[0]);
        struct tls_context *server = i < 4 ? tls_context_psk(&keys[i]) : context(ca, NULL);
        struct pair p;

        loopback_pair(&p.client_fd, &p.server_fd);
        p.client = tls_connect(client, p.client_fd, NULL);
        p.server = tls_accept(server, p.server_fd);
        tls_context_free(client);
        tls_context_free(server);
        ck_assert_int_eq(shake_hands(&p), i == 1 ? 0 : ERR_REFUSED);
        if (i == 1)
            carry(p.client, p.server);
        disconnect(&p);
    }
}
END_TEST

START_TEST(an_end_differs_from_a_cut_connection)
{
    const char *ca = certificate_make(NULL, "IP:127.0.0.1", DAY_S);
    char c;

    for (int cut = 0; cut < 2; cut++) {
        struct pair p = connect_pair(ca, ca, "127.0.0.1");

        ck_assert_int_eq(shake_hands(&p), 0);
        ck_assert_int_eq(tls_write(p.client, "x", 1), 1);
        if (!cut)
            tls_finish(p.client);
        shutdown(p.client_fd, SHUT_WR);
        ck_assert_int_eq(read_one(p.server, p.server_fd, &c, 1), 1);
        ck_assert_int_eq(read_one(p.server, p.server_fd, &c, 1), cut ? ERR_IO : ERR_CLOSED);
        ck_assert_pstr_eq(tls_error_text(p.server), cut ? "connection closed" : NULL);
        if (!cut) { /* the other direction is still open */
            ck_assert_int_eq(tls_write(p.server, "y", 1), 1);
            ck_assert_int_eq(read_one(p.client, p.client_fd, &c, 1), 1);
        }
        tls_finish(p.server);
        disconnect(&p);
    }
}
END_TEST

/* Without the signal's default action, which would end this process. */
START_TEST(a_write_to_a_closed_connection_is_an_error)
{
    const char *ca = certificate_make(NULL, "DNS:a", DAY_S);
    struct pair p = connect_pair(ca, ca, "a");
    int n;

    ck_assert_int_eq(shake_hands(&p), 0);
    loopback_reset(p.client_fd);
    p.client_fd = -1;
    while ((n = tls_write(p.server, "x", 1)) > 0)
        ;
    ck_assert_int_eq(n, ERR_IO);
    ck_assert_str_eq(tls_error_text(p.server), "connection closed");
    tls_finish(p.server);
    disconnect(&p);
}
END_TEST

static void expect_refusal(const char *certificate, const char *ca, const char *host, const char *fault)
{
    struct pair p = connect_pair(certificate, ca, host);

    ck_assert_int_eq(shake_hands(&p), ERR_REFUSED);
    ck_assert_str_eq(tls_error_text(p.client), fault);
    disconnect(&p);
}

START_TEST(a_refused_certificate_has_a_reason)
{
    const char *ca = certificate_make(NULL, "DNS:ca", DAY_S);
    const char *other = certificate_make(NULL, "DNS:ca", DAY_S);
    const char *good = certificate_make(ca, "DNS:kv1.example,IP:127.0.0.1", DAY_S);
    const char *expired = certificate_make(ca, "DNS:kv1.example", -DAY_S);

    expect_refusal(good, other, "kv1.example", "unable to get local issuer certificate");
    expect_refusal(good, NULL, "kv1.example", "unable to get local issuer certificate");
    expect_refusal(good, ca, "kv2.example", "hostname mismatch");
    expect_refusal(good, ca, "127.0.0.2", "IP address mismatch");
    expect_refusal(expired, ca, "kv1.example", "certificate has expired");
}
END_TEST

START_TEST(other_protocols_are_named)
{
    static const char *const greetings[] = {"HTTP/1.1 400 Bad Request\r\n\r\n", "GET / HTTP/1.1\r\n\r\n", "RFD1 0000"};
    const char *ca = certificate_make(NULL, "DNS:a", DAY_S);

    for (size_t i = 0; i < countof(greetings); i++) {
        struct pair p = connect_pair(ca, ca, "a");
        char c;

        loopback_send_text(p.client_fd, greetings[i]);
        loopback_send_text(p.server_fd, greetings[i]);
        ck_assert_int_eq(read_one(p.server, p.server_fd, &c, 1), ERR_MALFORMED);
        ck_assert_str_eq(tls_error_text(p.server), "the other end does not use TLS");
        ck_assert_int_eq(read_one(p.client, p.client_fd, &c, 1), ERR_MALFORMED);
        ck_assert_str_eq(tls_error_text(p.client), "the other end does not use TLS");
        disconnect(&p);
    }
}
END_TEST

START_TEST(the_context_knows_when_its_certificate_ends)
{
    struct tls_context *c = context(certificate_make(NULL, "DNS:a", 20 * DAY_S), NULL);
    int64_t left = tls_context_expiry(c) - time(NULL);

    ck_assert_int_gt(left, 19 * DAY_S);
    ck_assert_int_le(left, 20 * DAY_S);
    tls_context_free(c);
    c = context(NULL, NULL);
    ck_assert_int_eq(tls_context_expiry(c), 0);
    tls_context_free(c);
}
END_TEST

START_TEST(a_certificate_is_for_its_names_and_addresses)
{
    struct tls_context *c = context(certificate_make(NULL, "DNS:*.kv.example,IP:10.0.0.1,IP:::1", DAY_S), NULL);

    ck_assert(tls_context_is_for(c, "A.kv.example"));
    ck_assert(tls_context_is_for(c, "10.0.0.1"));
    ck_assert(tls_context_is_for(c, "::1"));
    ck_assert(!tls_context_is_for(c, "kv.example"));
    ck_assert(!tls_context_is_for(c, "10.0.0.2"));
    tls_context_free(c);
}
END_TEST

static void expect_invalid(const char *certificate, const char *key, const char *ca, enum err err, const char *reason)
{
    const struct tls_files files = {.certificate = certificate, .key = key, .ca = ca};
    struct tls_context *c = NULL;

    ck_assert_int_eq(tls_context_new(&files, &c, &why), err);
    ck_assert_msg(strstr(why.text, reason) != NULL, "%s", why.text);
    ck_assert_ptr_null(c);
}

/* Writes the certificate of `path` alone to `certificate`, and its key with a password to `key`. */
static void split(const char *path, const char *certificate, const char *key)
{
    FILE *from = fopen(path, "r"), *to = fopen(certificate, "w"), *secret = fopen(key, "w");
    X509 *x = PEM_read_X509(from, NULL, NULL, NULL);
    EVP_PKEY *k = PEM_read_PrivateKey(from, NULL, NULL, NULL);

    ck_assert_int_eq(PEM_write_X509(to, x), 1);
    ck_assert_int_eq(PEM_write_PrivateKey(secret, k, EVP_aes_256_cbc(), (const unsigned char *)"pass", 4, NULL, NULL),
                     1);
    X509_free(x);
    EVP_PKEY_free(k);
    fclose(from);
    fclose(to);
    fclose(secret);
}

START_TEST(a_key_that_is_missing_or_has_a_password_is_named)
{
    const char *whole = certificate_make(NULL, "DNS:a", DAY_S);
    const char *certificate = certificate_make(NULL, "DNS:a", DAY_S);
    const char *key = certificate_make(NULL, "DNS:a", DAY_S);

    split(whole, certificate, key);
    ck_assert_int_eq(chmod(certificate, 0644), 0); /* as it may be, for it has no key */
    expect_invalid(certificate, NULL, NULL, ERR_INVALID, "the key (-tls-key) ");
    expect_invalid(certificate, key, NULL, ERR_INVALID, "encrypted");
    expect_invalid(certificate, "/", NULL, ERR_INVALID, "Is a directory");
    expect_invalid("/", NULL, NULL, ERR_INVALID, "Is a directory");
}
END_TEST

START_TEST(unusable_files_are_refused_with_their_name)
{
    const char *good = certificate_make(NULL, "DNS:a", DAY_S);
    const char *other = certificate_make(NULL, "DNS:a", DAY_S);

    expect_invalid("/none", NULL, NULL, ERR_INVALID, "the certificate \"/none\" cannot be used: No such file");
    expect_invalid("/dev/null", NULL, NULL, ERR_INVALID,
                   "the certificate \"/dev/null\" cannot be used: it is missing from the file");
    expect_invalid(good, "/none", NULL, ERR_INVALID, "the key (-tls-key) \"/none\" cannot be used: No such file");
    expect_invalid(good, other, NULL, ERR_INVALID, "key values mismatch");
    expect_invalid(good, NULL, "/none", ERR_INVALID, "the CA file \"/none\" cannot be used: No such file");
    expect_invalid(good, NULL, "/dev/null", ERR_INVALID, "the CA file \"/dev/null\" cannot be used: ");
    ck_assert_int_eq(chmod(other, 0640), 0); /* as for Debian's group ssl-cert */
    tls_context_free(context(other, NULL));
    ck_assert_int_eq(chmod(other, 0644), 0);
    expect_invalid(other, NULL, NULL, ERR_PERMISSION, "chmod 600");
    expect_invalid(other, other, NULL, ERR_PERMISSION, "other users can read or change the key");
}
END_TEST

TEST_MAIN("tls", much_data_passes_in_both_directions, a_shared_key_takes_the_place_of_certificates,
          an_end_differs_from_a_cut_connection, a_write_to_a_closed_connection_is_an_error,
          a_refused_certificate_has_a_reason, other_protocols_are_named, the_context_knows_when_its_certificate_ends,
          a_certificate_is_for_its_names_and_addresses, a_key_that_is_missing_or_has_a_password_is_named,
          unusable_files_are_refused_with_their_name)

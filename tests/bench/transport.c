#include "transport.h"

#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>

#include "base/check.h"

#define RECEIVE_BYTES     (256u << 10)
#define HANDSHAKE_SECONDS 120 /* etcd accepts connections long before it has loaded its keys */

static SSL_CTX *context;

[[noreturn]]
static void fail_tls(const char *what)
{
    ERR_print_errors_fp(stderr);
    errx(1, "TLS error: %s", what);
}

void transport_use_tls(const char *directory)
{
    static const uint8_t protocols[] = {2, 'h', '2'};
    char path[PATH_MAX];

    context = SSL_CTX_new(TLS_client_method());
    CHECK(context != NULL);
    snprintf(path, sizeof path, "%s/ca.crt", directory);
    if (SSL_CTX_load_verify_file(context, path) != 1)
        fail_tls(path);
    snprintf(path, sizeof path, "%s/client.crt", directory);
    if (SSL_CTX_use_certificate_chain_file(context, path) != 1)
        fail_tls(path);
    snprintf(path, sizeof path, "%s/client.key", directory);
    if (SSL_CTX_use_PrivateKey_file(context, path, SSL_FILETYPE_PEM) != 1)
        fail_tls(path);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    CHECK(SSL_CTX_set_alpn_protos(context, protocols, sizeof protocols) == 0);
    /* Go's client prefers this cipher. Offering no other makes all servers use the same one. */
    CHECK(SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") == 1);
    SSL_CTX_set_mode(context, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_default_read_buffer_len(context, RECEIVE_BYTES);
    signal(SIGPIPE, SIG_IGN);
}

static SSL *start_tls(int fd)
{
    const struct timeval timeout = {.tv_sec = HANDSHAKE_SECONDS};
    SSL *tls = SSL_new(context);

    CHECK(tls != NULL);
    CHECK(SSL_set_fd(tls, fd) == 1);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    if (SSL_connect(tls) != 1)
        fail_tls("the handshake has failed");
    SSL_set_read_ahead(tls, 1);
    return tls;
}

struct transport transport_open(unsigned port)
{
    const struct sockaddr_in server = {
        .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct transport t = {.fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};

    if (t.fd < 0 || connect(t.fd, (const struct sockaddr *)&server, sizeof server) != 0)
        err(1, "port %u", port);
    setsockopt(t.fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (context != NULL)
        t.tls = start_tls(t.fd);
    CHECK(fcntl(t.fd, F_SETFL, O_NONBLOCK) == 0);
    return t;
}

static size_t size_from_socket(ssize_t result)
{
    if (result > 0)
        return (size_t)result;
    if (result == 0 || errno != EAGAIN)
        errx(1, "the server has ended the connection");
    return 0;
}

static size_t size_from_tls(const SSL *tls, int result)
{
    const int error = SSL_get_error(tls, result);

    if (result > 0)
        return (size_t)result;
    if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE)
        fail_tls("the server has ended the connection");
    return 0;
}

size_t transport_send(const struct transport *t, struct view data)
{
    if (t->tls != NULL)
        return size_from_tls(t->tls, SSL_write(t->tls, data.data, (int)data.size));
    return size_from_socket(send(t->fd, data.data, data.size, MSG_NOSIGNAL));
}

struct view transport_receive(const struct transport *t)
{
    static uint8_t buffer[RECEIVE_BYTES];

    if (t->tls != NULL)
        return view_of(buffer, size_from_tls(t->tls, SSL_read(t->tls, buffer, sizeof buffer)));
    return view_of(buffer, size_from_socket(recv(t->fd, buffer, sizeof buffer, 0)));
}

bool transport_has_buffered(const struct transport *t)
{
    return t->tls != NULL && SSL_has_pending(t->tls) == 1;
}

/* The bytes of a client's connection, with or without TLS. No call here waits. */
#include <errno.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>

#include "base/advice.h"
#include "base/err.h"
#include "base/log_limit.h"
#include "front/client.h"
#include "net/certificate.h"
#include "net/tls.h"

#define TLS_HANDSHAKE 0x16 /* the first byte of a client's first record [RFC 8446 5.1] */

/* ---- the client's certificate ---- */

static bool has_valid_certificate(const struct client *c)
{
    return c->certificate != NULL && c->certificate->error == NULL;
}

/* Returns why reloaded files reject the certificate, or NULL. */
static const char *check_against_new_files(struct client *c)
{
    struct http *h = c->loop->http;
    const char *reason = NULL;

    if (c->tls_generation == atomic_load(&h->tls_generation))
        return NULL;
    pthread_mutex_lock(&h->tls_lock);
    if (has_valid_certificate(c) && !tls_context_trusts(h->tls, c->certificate))
        reason = advice("the CA of its certificate was removed from -tls-client-ca");
    else if (tls_context_revokes(h->tls, c->socket.tls))
        reason = "its certificate has been revoked";
    else
        c->tls_generation = atomic_load(&h->tls_generation);
    pthread_mutex_unlock(&h->tls_lock);
    return reason;
}

bool client_certificate_has_lapsed(struct client *c)
{
    const char *reason = NULL;

    if (c->socket.tls == NULL || !c->socket.has_received)
        return false;
    if (has_valid_certificate(c) && time(NULL) > c->certificate->end_s)
        reason = "its certificate or a certificate in its chain has expired";
    else
        reason = check_against_new_files(c);
    if (reason == NULL)
        return false;
    log_limited(LOG_LEVEL_INFO, "disconnected clients", "a client is disconnected: name=%s address=%s reason=\"%s\"",
                certificate_format_name(has_valid_certificate(c) ? c->certificate->name : "-").text, c->peer.address,
                reason);
    return true;
}

/* ---- input ---- */

/* A client without TLS gets a plain response that tells it to use https. */
static void detect_tls(struct client *c)
{
    struct http *h = c->loop->http;
    uint8_t first = 0;

    if (c->state != CLIENT_RECEIVING || c->arrival.awaits != ARRIVAL_NOTHING)
        return;
    if (recv(c->socket.fd, &first, 1, MSG_PEEK) != 1 || first != TLS_HANDSHAKE)
        return;
    pthread_mutex_lock(&h->tls_lock);
    c->socket.tls = tls_accept(h->tls, c->socket.fd);
    c->tls_generation = atomic_load(&h->tls_generation);
    pthread_mutex_unlock(&h->tls_lock);
}

void client_record_events(struct client *c, uint32_t events)
{
    struct client_socket *s = &c->socket;

    if (c->listener->speaks_tls && s->tls == NULL)
        detect_tls(c);
    if ((events & (EPOLLIN | EPOLLRDHUP)) != 0)
        s->may_read = true;
    if (s->tls != NULL) /* a read in the handshake may have waited for room to write */
        s->may_read = true;
    s->is_half_closed = (events & EPOLLRDHUP) != 0;
}

/* These two return the number of bytes, ERR_TIMEOUT if there are none yet, or another error. */
static int receive_plain(struct client_socket *s, void *data, size_t size)
{
    ssize_t received = recv(s->fd, data, size, 0);

    if (received > 0) {
        /* After a short read an event announces the next byte, which saves a call that finds
         * nothing. But the event for the end of the input may have come already. */
        s->may_read = (size_t)received == size || s->is_half_closed;
        return (int)received;
    }
    if (received < 0 && errno == EINTR)
        return ERR_TIMEOUT;
    s->may_read = false;
    if (received < 0 && errno == EAGAIN)
        return ERR_TIMEOUT;
    return ERR_CLOSED;
}

static int receive_tls(struct client_socket *s, void *data, size_t size)
{
    int received = tls_read(s->tls, data, size);

    s->may_read = received > 0; /* a short read is one record, and more may be there */
    return received;
}

int client_receive(struct client *c, void *data, size_t size)
{
    struct client_socket *s = &c->socket;
    int received;

    if (s->is_exhausted)
        return ERR_CLOSED;
    if (!s->may_read)
        return 0;
    received = s->tls != NULL ? receive_tls(s, data, size) : receive_plain(s, data, size);
    if (received == ERR_TIMEOUT)
        return 0;
    if (received < 0) {
        s->is_exhausted = true;
        return ERR_CLOSED;
    }
    if (s->tls != NULL && c->certificate == NULL)
        c->certificate = tls_take_certificate(s->tls);
    s->has_received = true;
    c->arrival.bytes += (uint64_t)received;
    s->progress_ms = c->loop->now_ms;
    return received;
}

/* ---- output ---- */

/* Returns 0 if the socket takes nothing. If it is dead, an event will tell. */
static size_t send_some(struct client_socket *s, const uint8_t *data, size_t size, uint64_t now_ms)
{
    ssize_t sent = s->tls != NULL ? tls_write(s->tls, data, size) : send(s->fd, data, size, MSG_NOSIGNAL);

    if (sent <= 0)
        return 0;
    s->progress_ms = now_ms;
    s->written_bytes += (uint64_t)sent;
    return (size_t)sent;
}

void client_queue(struct client *c, struct view data)
{
    bytes_append(&c->socket.output, data.data, data.size);
    c->loop->clients->buffered_bytes += data.size;
}

void client_write(struct client *c, struct view data)
{
    size_t sent = 0;

    if (c->socket.injection != NULL)
        bytes_append(&c->socket.injection->response, data.data, data.size);
    if (c->socket.fd < 0)
        return; /* the request is injected, or its client has disconnected */
    if (c->socket.output.size == 0)
        sent = send_some(&c->socket, data.data, data.size, c->loop->now_ms);
    if (sent < data.size)
        client_queue(c, view_of(data.data + sent, data.size - sent));
}

bool client_send_output(struct client *c, uint64_t now_ms)
{
    struct client_socket *s = &c->socket;

    while (s->sent < s->output.size) {
        size_t sent = send_some(s, s->output.data + s->sent, s->output.size - s->sent, now_ms);

        if (sent == 0)
            return false;
        s->sent += sent;
    }
    return true;
}

static void drop_output(struct client *c)
{
    c->loop->clients->buffered_bytes -= c->socket.output.size;
    bytes_clear(&c->socket.output);
    c->socket.sent = 0;
}

bool client_flush(struct client *c)
{
    if (!client_send_output(c, c->loop->now_ms))
        return false;
    if (c->socket.sent > 0)
        drop_output(c);
    return true;
}

void client_close_socket(struct client *c)
{
    tls_free(c->socket.tls);
    c->socket.tls = NULL;
    if (c->socket.fd >= 0)
        loop_close(c->loop, c->socket.fd);
    c->socket.fd = -1;
    drop_output(c);
}

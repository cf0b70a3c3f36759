#include "net/http_call.h"

#include <pthread.h>
#include <string.h>
#include <strings.h>

#include "net/http_answer.h"
#include "net/socket.h"

#define REDIRECTS_MAX 5
#define TARGET_MAX    1024 /* of path and query, with the terminating NUL */
/* including interim responses and chunk sizes */
#define RAW_MAX (4 * HTTP_ANSWER_HEAD_MAX + 4 * HTTP_ANSWER_BODY_MAX)

_Static_assert(HTTP_ANSWER_BODY_MAX == HTTP_CALL_BODY_MAX, "one limit");

/* The destination of a request. */
struct place {
    struct address at;
    char target[TARGET_MAX];
};

/* A request, the connection for it, and its response. */
struct call {
    const char *method;
    struct place place;
    struct view request;
    struct socket_wait wait;
    int fd;
    struct tls *tls;   /* NULL: none */
    const char *fault; /* of TLS; NULL: none */
    struct bytes raw;
    struct http_head answer; /* points into `raw` */
    struct bytes *body;
};

static bool was_visited(const struct place *visited, unsigned count, const struct place *p)
{
    for (const struct place *v = visited; v < visited + count; v++)
        if (v->at.port == p->at.port && v->at.tls == p->at.tls && strcasecmp(v->at.host, p->at.host) == 0 &&
            strcmp(v->target, p->target) == 0)
            return true;
    return false;
}

/* ---- TLS ---- */

static pthread_mutex_t trust_lock = PTHREAD_MUTEX_INITIALIZER;
static struct tls_context *trust;

void http_call_trust(struct tls_context *c)
{
    pthread_mutex_lock(&trust_lock);
    tls_context_free(trust);
    trust = c;
    pthread_mutex_unlock(&trust_lock);
}

static struct tls *start_tls(int fd, const char *host)
{
    struct tls *t;

    pthread_mutex_lock(&trust_lock);
    if (trust == NULL) /* the system's authorities */
        (void)tls_context_new(&(struct tls_files){.ca = NULL}, &trust, NULL);
    t = tls_connect(trust, fd, host);
    pthread_mutex_unlock(&trust_lock);
    return t;
}

/* ---- one request and its response ---- */

/* `mac`: "" for none. */
static int send_request(struct call *c, const char *mac)
{
    char address[ADDRESS_MAX];
    struct bytes head;
    int err;

    bytes_init(&head, 4096 + HTTP_CALL_BODY_MAX);
    bytes_printf(&head,
                 "%s %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: raftd\r\nAccept: application/json\r\nContent-Type: "
                 "application/json\r\nContent-Length: %zu\r\nConnection: close\r\n",
                 c->method, c->place.target, address_format(&c->place.at, address, sizeof address), c->request.size);
    if (*mac != '\0')
        bytes_printf(&head, "Authorization: Raftd %s\r\n", mac);
    bytes_append(&head, "\r\n", 2);
    bytes_append(&head, c->request.data, c->request.size);
    err =
        head.overflow ? ERR_TOO_LONG : tls_write_all(c->tls, c->fd, &(struct iovec){head.data, head.size}, 1, c->wait);
    bytes_clear(&head);
    return err;
}

static int read_answer(struct call *c)
{
    for (;;) {
        uint8_t chunk[4096];
        size_t got = 0;
        int err = tls_read_some(c->tls, c->fd, chunk, sizeof chunk, c->wait, &got);
        const bool ended = err == ERR_CLOSED;

        if (err != 0 && !ended)
            return err;
        bytes_append(&c->raw, chunk, got);
        err = c->raw.overflow ? ERR_MALFORMED : http_answer_parse(bytes_view(&c->raw), ended, &c->answer, c->body);
        if (err != HTTP_ANSWER_MORE)
            return err;
        if (ended)
            return ERR_CLOSED;
    }
}

static int exchange(struct call *c, const char *mac)
{
    int err = socket_connect(&c->place.at, c->wait, &c->fd);

    if (err != 0)
        return err;
    bytes_reset(&c->raw);
    c->tls = c->place.at.tls ? start_tls(c->fd, c->place.at.host) : NULL;
    err = send_request(c, mac);
    /* A server may respond and close before it has read everything: its response counts. */
    if (err == 0 || err == ERR_CLOSED)
        err = read_answer(c);
    c->fault = c->tls != NULL ? tls_fault(c->tls) : NULL;
    tls_free(c->tls);
    socket_close(c->fd);
    return err;
}

/* Sends the request, and if a MAC is demanded once more with one. */
static int exchange_authenticated(struct call *c, const struct secret *secret)
{
    const struct authenticated_request signed_part = {view_of_text(c->method), view_of_text(c->place.target),
                                                      c->request};
    char mac[REQUEST_MAC_MAX];
    int err = exchange(c, "");

    if (err != 0 || c->answer.status != 401 || secret == NULL ||
        request_mac_make(secret, c->answer.nonce, &signed_part, mac) != 0)
        return err;
    return exchange(c, mac);
}

/* ---- redirections ---- */

/* Follows a Location from *p: "http://HOST:PORT/path", with https, too, or "/path". */
static int follow(struct view location, struct place *p)
{
    const bool tls = text_skip(&location, "https://");
    struct place next = *p;

    if (tls || text_skip(&location, "http://")) {
        struct view rest = location, host = text_cut(&rest, '/');
        char authority[ADDRESS_MAX];

        if (text_copy(authority, sizeof authority, host) != 0 ||
            address_parse_typed(authority, tls ? 443 : 80, &next.at) != 0)
            return ERR_MALFORMED;
        next.at.tls = tls;
        location = rest.size == 0 ? view_of_text("/") : view_of(rest.data - 1, rest.size + 1);
    }
    if (!http_is_target(location) || text_copy(next.target, sizeof next.target, location) != 0)
        return ERR_MALFORMED;
    *p = next;
    return 0;
}

static int failed(int err, const struct call *c, const char *what, struct why *why)
{
    char address[ADDRESS_MAX];

    return why_set(why, err, "%s http%s://%s%.100s: %s%s", c->method, c->place.at.tls ? "s" : "",
                   address_format(&c->place.at, address, sizeof address), c->place.target, what,
                   err == ERR_REFUSED ? "; its certificate must be valid for this host, and trusted by -tls-ca" : "");
}

static int exchange_redirected(struct call *c, const struct secret *secret, struct why *why)
{
    struct place visited[REDIRECTS_MAX + 1] = {0};

    for (unsigned hops = 0; hops <= REDIRECTS_MAX && !was_visited(visited, hops, &c->place); hops++) {
        int err = exchange_authenticated(c, secret), status = c->answer.status;

        if (err != 0)
            return failed(err, c, c->fault != NULL ? c->fault : err_text(err), why);
        /* 400: a port that speaks TLS alone, and names its https URL */
        if ((status != 307 && status != 308 && status != 400) || c->answer.location.size == 0)
            return 0;
        visited[hops] = c->place;
        if (follow(c->answer.location, &c->place) != 0)
            return failed(ERR_MALFORMED, c, "redirected to something else than an http URL", why);
    }
    return failed(ERR_UNREACHABLE, c, "redirected in a circle, or too often", why);
}

int http_call(const struct secret *secret, const char *method, struct address *to, const char *path,
              struct view request, int timeout_ms, int *status, struct bytes *body, struct why *why)
{
    struct call c = {
        .method = method,
        .place = {.at = *to},
        .request = request,
        .wait = socket_wait_for(timeout_ms, -1),
        .body = body,
    };
    int err;

    if (!http_is_target(view_of_text(path)) || text_copy(c.place.target, TARGET_MAX, view_of_text(path)) != 0)
        return why_set(why, ERR_INVALID, "%.100s is not a valid path for a request", path);
    bytes_init(&c.raw, RAW_MAX);
    err = exchange_redirected(&c, secret, why);
    bytes_clear(&c.raw);
    if (err != 0)
        return err == ERR_REFUSED ? ERR_UNREACHABLE : err;
    *status = c.answer.status;
    *to = c.place.at;
    return 0;
}

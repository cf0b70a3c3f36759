#include "net/http_call.h"

#include <pthread.h>

#include "base/address.h"
#include "base/advice.h"
#include "base/bytes.h"
#include "base/err.h"
#include "base/text.h"
#include "net/limits.h"
#include "net/peer_tls.h"
#include "net/secret.h"
#include "net/socket.h"
#include "net/tls.h"

/* A request, the connection for it, and its response. */
struct transfer {
    struct http_call *asked;
    struct view request;
    struct socket_wait wait;
    bool uses_peer_tls;
    int fd;
    struct tls *tls;               /* NULL: none */
    const char *fault;             /* NULL: the text of the error says it all */
    struct bytes raw;              /* the request, and then the response */
    struct http_response response; /* points into `raw` */
    struct bytes *body;
};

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
    if (trust == NULL) /* the system's CAs */
        (void)tls_context_new(&(struct tls_files){}, &trust, NULL);
    t = tls_connect(trust, fd, host);
    pthread_mutex_unlock(&trust_lock);
    return t;
}

/* ---- one request and its response ---- */

/* `mac`: "" for none. */
static enum err send_request(struct transfer *c, const char *mac)
{
    char address[ADDRESS_MAX];

    bytes_reset(&c->raw);
    bytes_printf(&c->raw,
                 "%s %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: raftd\r\nAccept: application/json\r\nContent-Type: "
                 "application/json\r\nContent-Length: %zu\r\nConnection: close\r\n",
                 c->asked->method, c->asked->target, address_format(&c->asked->to, address, sizeof address),
                 c->request.size);
    if (*mac != '\0')
        bytes_printf(&c->raw, "Authorization: Raftd %s\r\n", mac);
    bytes_append(&c->raw, "\r\n", 2);
    bytes_append(&c->raw, c->request.data, c->request.size);
    if (c->raw.overflow)
        return ERR_TOO_LONG;
    return tls_write_all(c->tls, c->fd, &(struct iovec){c->raw.data, c->raw.size}, 1, c->wait);
}

static enum err read_response(struct transfer *c)
{
    int parsed = HTTP_INCOMPLETE;
    enum err err = 0;

    bytes_reset(&c->raw);
    while (err == 0 && parsed == HTTP_INCOMPLETE) {
        uint8_t chunk[4096];
        size_t got = 0;

        err = tls_read_some(c->tls, c->fd, chunk, sizeof chunk, c->wait, &got);
        bytes_append(&c->raw, chunk, got);
        if (c->raw.overflow)
            return ERR_MALFORMED;
        parsed = http_response_parse(bytes_view(&c->raw), err == ERR_CLOSED, &c->response, c->body);
    }
    return parsed == HTTP_INCOMPLETE ? err : parsed;
}

static enum err exchange(struct transfer *c, const char *mac)
{
    enum err err = socket_connect(&c->asked->to, c->wait, &c->fd);

    if (err != 0)
        return err;
    c->wait = socket_allow_for_distance(c->fd, c->wait);
    c->asked->until_ms = c->wait.until_ms;
    if (c->uses_peer_tls)
        c->tls = peer_tls_connect(c->fd, c->asked->to.host);
    else
        c->tls = c->asked->to.tls ? start_tls(c->fd, c->asked->to.host) : NULL;
    err = send_request(c, mac);
    /* A server may respond and close before it has read everything: its response counts. */
    if (err == 0 || err == ERR_CLOSED)
        err = read_response(c);
    c->fault = c->tls != NULL ? tls_error_text(c->tls) : NULL;
    if (c->uses_peer_tls && peer_tls_failure(c->tls) != NULL) {
        c->fault = peer_tls_failure(c->tls);
        err = ERR_PERMISSION;
    }
    tls_free(c->tls);
    socket_close(c->fd);
    return err;
}

/* Sends the request, and if a MAC is demanded once more with one. */
static enum err exchange_authenticated(struct transfer *c)
{
    const struct authenticated_request signed_part = {view_of_text(c->asked->method), view_of_text(c->asked->target),
                                                      c->request};
    char mac[REQUEST_MAC_MAX];
    enum err err = exchange(c, "");

    if (err != 0)
        return err;
    if (c->response.status != 401 || c->asked->secret == NULL)
        return 0;
    if (request_mac_make(c->asked->secret, c->response.nonce, &signed_part, mac) != 0)
        return 0; /* the 401 names no nonce, so it is the response */
    return exchange(c, mac);
}

/* ---- redirections ---- */

/* Follows a Location from *p: "http://HOST:PORT/path", with https, too, or "/path". */
static enum err follow(struct view location, struct http_call *p)
{
    const bool tls = text_skip(&location, "https://");
    struct http_call next = *p;

    if (tls || text_skip(&location, "http://")) {
        struct view rest = location;
        struct view host = text_cut(&rest, '/');
        char authority[ADDRESS_MAX];

        if (text_copy(authority, sizeof authority, host) != 0)
            return ERR_MALFORMED;
        if (address_parse_input(authority, tls ? HTTPS_PORT : HTTP_PORT, &next.to) != 0)
            return ERR_MALFORMED;
        next.to.tls = tls;
        /* The path includes the slash that text_cut has taken. */
        location = rest.size == 0 ? view_of_text("/") : view_of(rest.data - 1, rest.size + 1);
    }
    if (!http_is_target(location) || text_copy(next.target, sizeof next.target, location) != 0)
        return ERR_MALFORMED;
    *p = next;
    return 0;
}

static bool redirects(const struct transfer *c)
{
    if (c->response.location.size == 0)
        return false;
    /* A port that speaks TLS alone answers 400, and names its https URL. */
    return c->response.status == 307 || c->response.status == 308 || c->response.status == 400;
}

/* Returns the last status, or an error. */
static int exchange_redirected(struct transfer *c)
{
    for (unsigned hops = 0; hops <= HTTP_REDIRECTS_MAX; hops++) {
        const enum err err = exchange_authenticated(c);

        if (err != 0)
            return err;
        if (!redirects(c))
            return c->response.status;
        if (follow(c->response.location, c->asked) != 0) {
            c->fault = "redirected to something other than an http URL";
            return ERR_MALFORMED;
        }
    }
    c->fault = "redirect loop, or too many redirects";
    return ERR_UNREACHABLE;
}

static void explain(const struct transfer *c, enum err err, struct why *why)
{
    const struct http_call *asked = c->asked;
    const char *reason = c->fault != NULL ? c->fault : err_text(err);
    const char *remedy = "";
    char address[ADDRESS_MAX];

    if (err == ERR_REFUSED && !c->uses_peer_tls)
        remedy = advice("; its certificate must be valid for this host, and trusted by -tls-ca");
    why_printf(why, "%s %s://%s%.100s: %s%s", asked->method, asked->to.tls || c->uses_peer_tls ? "https" : "http",
               address_format(&asked->to, address, sizeof address), asked->target, reason, remedy);
}

static int perform(struct transfer *c, struct why *why)
{
    int status = ERR_INVALID;

    c->wait = (struct socket_wait){.until_ms = c->asked->until_ms, .wake = -1};
    c->raw.limit = HTTP_RESPONSE_RAW_MAX;
    if (http_is_target(view_of_text(c->asked->target)))
        status = exchange_redirected(c);
    bytes_clear(&c->raw);
    if (status < 0)
        explain(c, status, why);
    return status == ERR_REFUSED ? ERR_UNREACHABLE : status;
}

int http_call(struct http_call *call, struct view request, struct bytes *body, struct why *why)
{
    return perform(&(struct transfer){.asked = call, .request = request, .body = body}, why);
}

int http_call_peer(struct http_call *call, struct view request, struct bytes *body, struct why *why)
{
    return perform(&(struct transfer){.asked = call, .request = request, .body = body, .uses_peer_tls = true}, why);
}

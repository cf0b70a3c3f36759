/* link_http.c -- the small HTTP server on the port for members: one request, one response. */
#include <string.h>

#include "net/http_answer.h"
#include "net/link_private.h"

bool link_begins_like_http(const uint8_t first[4])
{
    static const char *const methods[] = {"GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "PATC"};

    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++)
        if (memcmp(first, methods[i], 4) == 0)
            return true;
    return false;
}

/* Splits a request line. The target is "/" if the line has none that is safe in a header. */
static void split_line(struct view line, struct link_request *out)
{
    out->method = memchr(line.data, ' ', line.size) != NULL ? text_cut(&line, ' ') : view_of_text("");
    out->target = text_cut(&line, ' ');
    if (line.size == 0 || !http_is_target(out->target))
        out->target = view_of_text("/");
}

static const char *reason_of(int status)
{
    return status == 200 ? "OK" : status == 307 ? "Temporary Redirect" : status < 500 ? "Refused" : "Unavailable";
}

/* Sends a response and closes the connection. */
static int answer(struct link *l, int status, const char *header, struct view body, struct socket_wait w)
{
    struct bytes out;
    int err;

    bytes_init(&out, 65536);
    bytes_printf(&out, "HTTP/1.1 %d %s\r\n", status, reason_of(status));
    if (header != NULL)
        bytes_printf(&out, "%s\r\n", header);
    bytes_printf(&out, "Content-Type: text/plain\r\nContent-Length: %zu\r\nConnection: close\r\n\r\n", body.size);
    bytes_append(&out, body.data, body.size);
    err = out.overflow ? ERR_TOO_LONG : socket_write(l->fd, &(struct iovec){out.data, out.size}, 1, w);
    bytes_clear(&out);
    if (err == 0)
        link_close_gracefully(l);
    return err;
}

/* Redirects an HTTP client, such as -join with the peer port, to the client port. The first line of
 * its request is enough for that. */
int link_redirect_http(struct link *l, const char *client_url, struct socket_wait w)
{
    static const char body[] = "raftd: this port is for members; clients are sent to the one that Location names\n";
    const uint8_t *line_end;
    size_t url_length = strlen(client_url);
    struct link_request request;
    struct bytes location;
    int err = 0;

    while ((line_end = memchr(l->data + l->begin, '\n', l->end - l->begin)) == NULL && err == 0)
        err = l->end - l->begin == BUFFER_GREETING ? ERR_MALFORMED : link_fill(l, BUFFER_GREETING, w);
    if (err != 0)
        return err;
    while (url_length > 0 && client_url[url_length - 1] == '/')
        url_length--;
    split_line(view_of(l->data + l->begin, (size_t)(line_end - l->data) - l->begin), &request);
    bytes_init(&location, 2 * BUFFER_GREETING);
    bytes_printf(&location, "Location: %.*s%.*s", (int)url_length, client_url, (int)request.target.size,
                 (const char *)request.target.data);
    bytes_append_char(&location, '\0');
    err = answer(l, 307, (const char *)location.data, view_of_text(body), w);
    bytes_clear(&location);
    return err == 0 ? ERR_REFUSED : err;
}

int link_read_request(struct link *l, int timeout_ms, struct link_request *out)
{
    struct socket_wait w = link_wait(l, timeout_ms);
    int err = 0;

    while (err == 0) {
        struct view raw = view_of(l->data + l->begin, l->end - l->begin), rest = raw;
        struct http_head h;

        err = http_head_take(&rest, &h);
        if (err < 0 || h.chunked || raw.size - rest.size + h.length > LINK_REQUEST_MAX)
            return link_close_on_error(l, ERR_MALFORMED);
        if (err == 0 && rest.size >= h.length) {
            *out = (struct link_request){.body = view_of(rest.data, h.length), .mac = h.mac};
            split_line(h.line, out);
            return 0;
        }
        err = raw.size >= LINK_REQUEST_MAX ? ERR_MALFORMED : link_fill(l, LINK_REQUEST_MAX, w);
    }
    return link_close_on_error(l, err);
}

void link_answer(struct link *l, int status, const char *header, struct view body, int timeout_ms)
{
    if (link_is_usable(l))
        (void)answer(l, status, header, body, link_wait(l, timeout_ms));
    link_close(l);
}

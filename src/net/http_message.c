#include "net/http_message.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/chunks.h"
#include "base/err.h"
#include "base/text.h"
#include "net/limits.h"

#define SWITCHING_PROTOCOLS 101

bool http_is_target(struct view v)
{
    return v.size > 0 && v.data[0] == '/' && http_target_is_safe(v);
}

/* Takes a head with its empty line from the front of *in. */
static int take_head(struct view *in, struct http_head *head)
{
    size_t searched = 0;
    size_t size = http_head_size(view_of(in->data, MIN(in->size, HTTP_HEAD_MAX_BYTES)), &searched);

    if (size == 0)
        return in->size > HTTP_HEAD_MAX_BYTES ? ERR_MALFORMED : HTTP_INCOMPLETE;
    if (http_head_parse(view_of(in->data, size), HTTP_TOLERANT, head).text != NULL)
        return ERR_MALFORMED;
    if (head->content_length > HTTP_RESPONSE_BODY_MAX)
        return ERR_MALFORMED;
    *in = view_of(in->data + size, in->size - size);
    return 0;
}

/* The part of a header's value after the scheme "Raftd"; empty for another scheme. */
static struct view credentials_in(struct view value)
{
    return text_skip(&value, "Raftd ") ? value : view_of(NULL, 0);
}

/* ---- requests ---- */

/* The line may be incomplete. */
static void take_request_line(struct view raw, struct http_peer_request *out)
{
    const struct http_request_line line = http_request_line_split(text_cut(&raw, '\n'));
    const bool target_is_whole = line.version.size > 0;

    out->method = line.method;
    out->target = target_is_whole && http_is_target(line.target) ? line.target : view_of_text("/");
}

int http_request_parse(struct view raw, struct http_peer_request *out)
{
    struct view rest = raw;
    struct http_head head;
    int err = take_head(&rest, &head);

    *out = (struct http_peer_request){.mac = {NULL, 0}};
    take_request_line(raw, out);
    if (err == HTTP_INCOMPLETE && raw.size >= HTTP_REQUEST_MAX)
        return ERR_MALFORMED;
    if (err != 0)
        return err;
    if (head.is_chunked || raw.size - rest.size + head.content_length > HTTP_REQUEST_MAX)
        return ERR_MALFORMED;
    if (rest.size < head.content_length)
        return HTTP_INCOMPLETE;
    out->mac = credentials_in(head.headers[HEADER_AUTHORIZATION]);
    out->etcd_urls = head.headers[HEADER_PEER_URLS];
    out->body = view_of(rest.data, head.content_length);
    return 0;
}

/* ---- responses ---- */

/* Checks the status line as far as it has arrived, so that another protocol is noticed at once: the
 * bytes that are missing are taken from a valid line. Returns the status, or ERR_MALFORMED. */
static int parse_status(struct view raw)
{
    char line[] = "HTTP/1.1 200 ";

    if (raw.size > 0)
        memcpy(line, raw.data, MIN(raw.size, sizeof line - 1));
    if (fnmatch("HTTP/1.[0-9] [1-5][0-9][0-9][ \r\n]", line, 0) != 0)
        return ERR_MALFORMED;
    return atoi(line + strlen("HTTP/1.1 "));
}

/* Takes heads from the front of *in, up to the first one that is not of an interim response. */
static int take_final_head(struct view *in, struct http_head *head, int *status)
{
    do {
        int err;

        *status = parse_status(*in);
        if (*status < 0 || *status == SWITCHING_PROTOCOLS) /* no other protocol was asked for */
            return ERR_MALFORMED;
        err = take_head(in, head);
        if (err != 0)
            return err;
    } while (*status < 200);
    return 0;
}

static int take_chunks(struct view in, struct bytes *body)
{
    struct chunks c = {.state = CHUNKS_SIZE};
    uint8_t piece[4096]; /* chunks_decode works in place */

    while (in.size > 0 && c.state != CHUNKS_DONE && c.state != CHUNKS_MALFORMED) {
        size_t used = 0, size = MIN(in.size, sizeof piece);

        memcpy(piece, in.data, size);
        bytes_append(body, piece, chunks_decode(&c, piece, size, &used));
        in = view_of(in.data + used, in.size - used);
    }
    if (c.state == CHUNKS_MALFORMED || body->size + c.left > HTTP_RESPONSE_BODY_MAX)
        return ERR_MALFORMED;
    return c.state == CHUNKS_DONE ? 0 : HTTP_INCOMPLETE;
}

static int take_body(struct view in, bool ended, const struct http_head *head, struct bytes *body)
{
    if (head->is_chunked)
        return take_chunks(in, body);
    if (head->headers[HEADER_CONTENT_LENGTH].data != NULL) {
        if (in.size < head->content_length)
            return HTTP_INCOMPLETE;
        bytes_append(body, in.data, head->content_length);
        return 0;
    }
    if (in.size > HTTP_RESPONSE_BODY_MAX)
        return ERR_MALFORMED;
    if (!ended) /* the body ends with the connection */
        return HTTP_INCOMPLETE;
    bytes_append(body, in.data, in.size);
    return 0;
}

int http_response_parse(struct view raw, bool ended, struct http_response *out, struct bytes *body)
{
    struct http_head head;
    int status = 0;
    int err = take_final_head(&raw, &head, &status);

    bytes_reset(body);
    if (err != 0)
        return err;
    out->status = status;
    out->location = head.headers[HEADER_LOCATION];
    out->nonce = credentials_in(head.headers[HEADER_WWW_AUTHENTICATE]);
    if (!http_status_has_body(status))
        return 0;
    err = take_body(raw, ended, &head, body);
    return body->overflow ? ERR_MALFORMED : err;
}

#include "net/http_answer.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/chunks.h"
#include "base/err.h"
#include "base/text.h"

/* Takes a line from the front of *in, without its CR LF (or LF). False: no complete line. */
static bool take_line(struct view *in, struct view *line)
{
    size_t size = in->size;

    *line = text_cut(in, '\n');
    if (line->size == size)
        return false;
    if (line->size > 0 && line->data[line->size - 1] == '\r')
        line->size--;
    return true;
}

static bool equals_ignoring_case(struct view v, const char *text)
{
    return text_skip(&v, text) && v.size == 0;
}

static int parse_length(struct view value, struct http_head *h)
{
    uint64_t before = h->length;
    char digits[24];

    if (text_copy(digits, sizeof digits, value) != 0 || text_u64(digits, HTTP_ANSWER_BODY_MAX, &h->length) != 0)
        return ERR_MALFORMED;
    if (h->has_length && h->length != before)
        return ERR_MALFORMED; /* two different lengths: an attempt at response splitting */
    h->has_length = true;
    return 0;
}

static int parse_field(struct view line, struct http_head *h)
{
    struct view value = line, name = text_cut(&value, ':');

    if (name.size == line.size || name.size == 0 || name.data[0] == ' ' || name.data[0] == '\t')
        return ERR_MALFORMED;
    value = text_trim(value, " \t");
    if (equals_ignoring_case(name, "content-length"))
        return parse_length(value, h);
    if (equals_ignoring_case(name, "transfer-encoding")) {
        h->chunked = equals_ignoring_case(value, "chunked");
        return h->chunked ? 0 : ERR_MALFORMED;
    }
    if (equals_ignoring_case(name, "location") && h->location.size == 0)
        h->location = value;
    if (equals_ignoring_case(name, "www-authenticate") && text_skip(&value, "Raftd "))
        h->nonce = value;
    if (equals_ignoring_case(name, "authorization") && text_skip(&value, "Raftd "))
        h->mac = value;
    return 0;
}

/* Takes a head with its empty line from the front of *in, and skips its first line. */
static int take_head(struct view *in, struct http_head *h)
{
    struct view rest = view_of(in->data, in->size < HTTP_ANSWER_HEAD_MAX ? in->size : HTTP_ANSWER_HEAD_MAX), line;

    *h = (struct http_head){.status = 0};
    (void)take_line(&rest, &line);
    while (take_line(&rest, &line)) {
        if (line.size == 0) {
            *in = view_of(rest.data, in->size - (size_t)(rest.data - in->data));
            return 0;
        }
        if (parse_field(line, h) != 0)
            return ERR_MALFORMED;
    }
    return in->size > HTTP_ANSWER_HEAD_MAX ? ERR_MALFORMED : HTTP_ANSWER_MORE;
}

/* Checks the status line as far as it has arrived, so that another protocol is noticed at once.
 * Returns the status, if that is complete, or ERR_MALFORMED. */
static int parse_status(struct view raw)
{
    char line[] = "HTTP/1.1 200 ";

    if (raw.size > 0)
        memcpy(line, raw.data, raw.size < sizeof line - 1 ? raw.size : sizeof line - 1);
    return fnmatch("HTTP/1.[0-9] [1-5][0-9][0-9][ \r\n]", line, 0) == 0 ? atoi(strchr(line, ' ')) : ERR_MALFORMED;
}

static int take_chunks(struct view in, struct bytes *body)
{
    struct chunks c = {.state = CHUNKS_SIZE};
    uint8_t piece[4096];

    while (in.size > 0 && c.state != CHUNKS_DONE && c.state != CHUNKS_MALFORMED) {
        size_t used = 0, size = in.size < sizeof piece ? in.size : sizeof piece;

        memcpy(piece, in.data, size);
        bytes_append(body, piece, chunks_decode(&c, piece, size, &used));
        in = view_of(in.data + used, in.size - used);
    }
    if (c.state == CHUNKS_MALFORMED || body->size + c.left > HTTP_ANSWER_BODY_MAX)
        return ERR_MALFORMED;
    return c.state == CHUNKS_DONE ? 0 : HTTP_ANSWER_MORE;
}

static int take_body(struct view in, bool ended, const struct http_head *h, struct bytes *body)
{
    if (h->status == 204 || h->status == 304)
        return 0;
    if (h->chunked)
        return take_chunks(in, body);
    if (!h->has_length && in.size > HTTP_ANSWER_BODY_MAX)
        return ERR_MALFORMED;
    if (h->has_length ? in.size < h->length : !ended)
        return HTTP_ANSWER_MORE;
    bytes_append(body, in.data, h->has_length ? h->length : in.size);
    return 0;
}

int http_answer_parse(struct view raw, bool ended, struct http_head *out, struct bytes *body)
{
    int status, err;

    bytes_reset(body);
    do {
        status = parse_status(raw);
        /* 101: no other protocol was asked for */
        err = status < 0 || status == 101 ? ERR_MALFORMED : take_head(&raw, out);
    } while (err == 0 && status < 200);
    if (err != 0)
        return err;
    out->status = status;
    err = take_body(raw, ended, out, body);
    return body->overflow ? ERR_MALFORMED : err;
}

int http_request_parse(struct view raw, struct http_head *out, struct view *body)
{
    struct view rest = raw, lines = raw, line = text_cut(&lines, '\n');
    int err = take_head(&rest, out);

    out->method = text_cut(&line, ' ');
    out->target = text_cut(&line, ' ');
    if (line.size == 0 || !http_is_target(out->target))
        out->target = view_of_text("/");
    if (err < 0 || out->chunked || raw.size - rest.size + out->length > HTTP_REQUEST_MAX)
        return ERR_MALFORMED;
    if (err != 0 || rest.size < out->length)
        return raw.size < HTTP_REQUEST_MAX ? HTTP_ANSWER_MORE : ERR_MALFORMED;
    *body = view_of(rest.data, out->length);
    return 0;
}

bool http_is_target(struct view v)
{
    for (size_t i = 0; i < v.size; i++)
        if (v.data[i] <= ' ' || v.data[i] > '~')
            return false;
    return v.size > 0 && v.data[0] == '/';
}

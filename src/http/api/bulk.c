/* POST /db/ with Content-Type: application/x-ndjson: writes many keys, given as lines like those of
 * a listing (pairs.h).
 *
 * - The lines are written in order and in batches. Each batch is atomic, the request is not. Every
 *   answer but a redirection has Raftd-Written: the number of lines, from the first, that are
 *   written. An error names the next line, from which the client can continue.
 * - "etag" and unknown fields are ignored. If a key is repeated, its last value counts. Empty lines
 *   count as lines.
 * - 413 refers to a single value. The body may have any length: it is not kept.
 * - Content-Type is required: a body without it was probably meant for a key that is missing in the
 *   path. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "http/front/http_parse.h"
#include "http/front/routes.h"
#include "wire/pairs.h"

#define LINE_REST 4096 /* bytes of a line without its value */
#define COMMAND   "curl -L -H 'Content-Type: application/x-ndjson' --data-binary @FILE .../db/"

struct bulk {
    struct exchange *x;
    struct service_bulk *to; /* NULL: closed, and worker->result has the outcome */
    struct pairs_reader *lines;
    uint64_t line; /* number of the last line read */
    uint64_t keys; /* passed to the service */
    bool too_large;
    int err; /* the error that ended the body */
};

static bool take_lines(struct bulk *b)
{
    struct pairs_item item;
    enum pairs_step step;

    for (;;) {
        b->err = pairs_reader_next(b->lines, &step, &item);
        b->line = item.line;
        if (b->err != 0 || step == PAIRS_WANTS_MORE)
            return b->err == 0;
        b->too_large = item.pair.value.size > b->x->http->max_value_size;
        if (b->too_large || !service_bulk_set(b->to, &item.pair, item.line))
            return false;
        b->keys++;
    }
}

/* The lines before an invalid one are written nevertheless. */
static void finish(struct bulk *b)
{
    service_bulk_close(b->to, &b->x->written, b->x->worker->result);
    b->to = NULL;
}

static bool take_piece(void *context, struct view piece)
{
    struct bulk *b = context;
    bool good = true;

    if (piece.size > 0) {
        pairs_reader_feed(b->lines, piece);
        return take_lines(b);
    }
    pairs_reader_end(b->lines);
    good = take_lines(b);
    finish(b);
    return good;
}

static void answer(struct bulk *b)
{
    struct exchange *x = b->x;
    const struct service_result *result = x->worker->result;

    if (result->code != SERVICE_OK) {
        exchange_refuse(x, REQUEST_WRITE);
    } else if (b->too_large || b->err == ERR_TOO_LONG) {
        exchange_error(x, 413, "too_large",
                       "line %" PRIu64 ": the value is longer than %" PRIu64
                       " bytes, the limit set by -max-value-size; the lines before it were written",
                       b->line, x->http->max_value_size);
    } else if (b->err != 0) {
        exchange_error(x, 400, "bad_request", "bad request: %s%s", pairs_reader_fault(b->lines),
                       x->written > 0 ? "; the lines before it were written" : "");
    } else {
        exchange_send_json(
            x, 200, json_pack("{s:I, s:I}", "written", (json_int_t)b->keys, "index", (json_int_t)result->stamp.index),
            &result->stamp);
    }
}

static bool is_type(const char *content_type)
{
    static const char *const types[] = {"application/x-ndjson", "application/ndjson", "application/jsonl",
                                        "application/x-jsonlines", "application/jsonlines"};
    bool is = false;

    for (size_t i = 0; i < sizeof types / sizeof types[0] && content_type != NULL; i++)
        is = is || parse_has_token(content_type, types[i]);
    return is;
}

static bool ends_with(struct view name, const char *ending)
{
    size_t size = strlen(ending);

    return name.size > size && memcmp(name.data + name.size - size, ending, size) == 0;
}

const char *bulk_hint(struct view path)
{
    if (!ends_with(path, ".jsonl") && !ends_with(path, ".ndjson"))
        return "";
    return ". curl -T FILE .../db/ writes a file as one key, with its name. This writes a key for each line: " COMMAND;
}

void bulk_handle(struct exchange *x)
{
    struct bulk b = {.x = x};

    if (x->method != METHOD_POST || !is_type(x->headers[HEADER_CONTENT_TYPE])) {
        exchange_error(
            x, 400, "bad_request",
            "bad request: there is no key after /db/. Lines of JSON with a key each are written by " COMMAND);
        return;
    }
    service_bulk_open(x->http->node, SERVICE_DEADLINE_MS, &b.to, x->worker->result);
    if (!exchange_succeeded(x, REQUEST_WRITE))
        return;
    x->bulk = true;
    b.lines = pairs_reader_new_bulk(PAIRS_ESCAPED * (size_t)x->http->max_value_size + LINE_REST);
    (void)exchange_body_pieces(x, UINT64_MAX, NULL, take_piece, &b);
    if (b.to != NULL)
        finish(&b);
    if (x->status == 0)
        answer(&b);
    pairs_reader_free(b.lines);
}

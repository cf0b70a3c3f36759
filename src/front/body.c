/* The body of a request, for handlers.
 *
 * "100 Continue" is sent only when a handler reads the body. So a client does not send a body that
 * is refused for its length or path. After an answer without the whole body the connection is
 * closed, as the rest may still come. */
#include <string.h>

#include "front/loop.h"
#include "front/routes.h"
#include "wire/reader.h"

#define PIECE 65536 /* bytes read at a time, of a chunked body */

static bool refuse_length(struct exchange *x, uint64_t limit, const char *option)
{
    return exchange_error(x, 413, "too_large", "the body is longer than %llu bytes%s%s%s", (unsigned long long)limit,
                          option != NULL ? ", the limit set by " : "", option != NULL ? option : "",
                          bulk_hint(x->path));
}

/* Whether the end of the body was its end. The body of a client that has gone is cut anywhere,
 * although the event loop may have received all of it. */
static bool take_end(struct exchange *x)
{
    x->body_taken = atomic_load(&x->ended) == BODY_COMPLETE && !atomic_load(&x->abandoned);
    return x->body_taken;
}

bool exchange_refuse_body(struct exchange *x)
{
    if (x->status != 0)
        return false;
    x->close = true;
    if (atomic_load(&x->ended) == BODY_TIMEOUT)
        return exchange_error(x, 408, "timeout", "timed out waiting for the rest of the body");
    return exchange_invalid(x, "the body is malformed or incomplete");
}

/* Whether there may be a body to receive. False, and answered, or left to a worker, if not. */
static bool begin_body(struct exchange *x, uint64_t limit, const char *option)
{
    if (x->content_length > limit || x->body.size > limit)
        return refuse_length(x, limit, option);
    if (x->body_taken)
        return true;
    if (x->connection == NULL && atomic_load(&x->ended) != BODY_MORE)
        return take_end(x) || exchange_refuse_body(x);
    x->to_worker = x->connection == NULL;
    if (x->expects && !x->to_worker)
        (void)worker_write(x, HTTP_CONTINUE, strlen(HTTP_CONTINUE));
    return !x->to_worker;
}

bool exchange_body(struct exchange *x, uint64_t limit, const char *option)
{
    struct bytes *body = &x->worker->body;
    size_t n = 1;

    if (!begin_body(x, limit, option))
        return false;
    if (x->body_taken)
        return true;
    bytes_reset(body);
    bytes_append(body, x->body.data, x->body.size);
    while (n > 0) {
        size_t size = x->chunked ? PIECE : (size_t)(x->content_length - body->size) + 1;

        n = worker_read(x, bytes_reserve(body, size), size);
        body->size += n;
        if (body->size > limit)
            return refuse_length(x, limit, option);
    }
    x->body = bytes_view(body);
    return take_end(x) || exchange_refuse_body(x);
}

static size_t read_piece(struct reader *r, void *out, size_t size)
{
    const struct body_stream *b = r->context;
    struct exchange *x = b->x;
    bool good = r->received > 0 || begin_body(x, b->limit, b->option);
    size_t n = 0;

    if (good && r->received < x->body.size) {
        n = x->body.size - r->received < size ? (size_t)(x->body.size - r->received) : size;
        memcpy(out, x->body.data + r->received, n);
    } else if (good && !x->body_taken) {
        n = worker_read(x, out, size);
        good = n == 0 ? take_end(x) : r->received + n <= b->limit || refuse_length(x, b->limit, b->option);
    }
    r->err = good ? 0 : ERR_CLOSED;
    return n;
}

struct reader *exchange_body_reader(struct body_stream *b)
{
    return reader_new(read_piece, b, b->x->chunked ? 0 : b->x->content_length);
}

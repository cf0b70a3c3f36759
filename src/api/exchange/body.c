#include "api/exchange/body.h"

#include <inttypes.h>

#include "api/kv/bulk.h"
#include "base/advice.h"
#include "base/err.h"
#include "front/body.h"

static void refuse_length(struct http_request *request, struct body_limit limit)
{
    const char *hint = limit.hint != NULL ? limit.hint : "";

    if (limit.option != NULL)
        response_send_error(request, 413, "too_large",
                            "the body is longer than %" PRIu64 " bytes, the limit set by %s%s", limit.bytes,
                            advice(limit.option), hint);
    else
        response_send_error(request, 413, "too_large", "the body is longer than %" PRIu64 " bytes%s", limit.bytes,
                            hint);
}

void body_refuse_incomplete(struct http_request *request)
{
    if (atomic_load(&request->shared.body_end) == BODY_TIMED_OUT)
        response_send_error(request, 408, "timeout", "timed out waiting for the rest of the body");
    else
        response_send_invalid(request, "the body is malformed or incomplete");
}

static void refuse(struct http_request *request, struct body_limit limit, enum err err)
{
    if (err == ERR_TOO_LONG)
        refuse_length(request, limit);
    else
        body_refuse_incomplete(request);
}

bool body_is_announced(const struct exchange *x)
{
    return x->head->fields.content_length > 0 || x->head->fields.is_chunked;
}

bool body_receive(struct exchange *x, struct body_limit limit)
{
    enum err err = http_body_receive(x->request, limit.bytes);

    if (err != 0)
        refuse(x->request, limit, err);
    return err == 0;
}

bool body_receive_value(struct exchange *x)
{
    const struct body_limit limit = {
        .bytes = x->api->options.max_value_size,
        .option = "-max-value-size",
        .hint = bulk_hint(x->head->path),
    };

    return body_receive(x, limit);
}

/* ---- in pieces ---- */

static enum err read_within_limit(const struct body_stream *stream, uint64_t offset, void *out, size_t size,
                                  size_t *got)
{
    enum err err;

    if (http_body_exceeds(stream->x->request, stream->limit.bytes))
        return ERR_TOO_LONG;
    err = http_body_read(stream->x->request, offset, out, size, got);
    if (err != 0)
        return err;
    if (stream->claim != NULL && !stream->claim(stream->x, offset + *got)) {
        *got = 0;
        return ERR_NO_RESOURCES;
    }
    return offset + *got > stream->limit.bytes ? ERR_TOO_LONG : 0;
}

static size_t read_piece(struct reader *reader, void *out, size_t size)
{
    struct body_stream *stream = reader->context;
    size_t got = 0;

    stream->err = read_within_limit(stream, reader->received, out, size, &got);
    reader->err = stream->err != 0 ? ERR_CLOSED : 0;
    return got;
}

struct reader *body_stream_reader(struct body_stream *stream)
{
    return reader_new(read_piece, stream, stream->x->head->fields.content_length);
}

void body_stream_refuse(const struct body_stream *stream)
{
    if (stream->err == ERR_NO_RESOURCES)
        exchange_refuse_for_memory(stream->x);
    else
        refuse(stream->x->request, stream->limit, stream->err);
}

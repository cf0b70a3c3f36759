#include "front/body.h"

#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "front/http1.h"
#include "front/limits.h"
#include "front/workers.h"

bool http_body_is_pending(const struct http_request *r)
{
    return !r->body.is_whole && atomic_load(&r->shared.body_end) == BODY_NOT_ENDED;
}

bool http_body_exceeds(const struct http_request *r, uint64_t limit)
{
    return r->head.fields.content_length > limit || r->body.received.size > limit;
}

static void ask_for_body(struct http_request *r)
{
    if (r->head.expects_continue && !r->body.is_whole)
        (void)worker_write(r, view_of_text(HTTP_CONTINUE));
    r->head.expects_continue = false;
}

/* Reads what the event loop relays. */
static enum err read_relayed(struct http_request *r, void *out, size_t size, size_t *got)
{
    *got = worker_read(r, out, size);
    if (*got > 0)
        return 0;
    /* The body of a client that has gone is cut anywhere, although the event loop may have received
     * all of it. */
    if (atomic_load(&r->shared.body_end) != BODY_COMPLETE || atomic_load(&r->shared.is_abandoned))
        return ERR_CLOSED;
    r->body.is_whole = true;
    return 0;
}

static enum err receive_rest(struct http_request *r, uint64_t limit)
{
    struct bytes *body = &r->thread->body;

    ask_for_body(r);
    bytes_reset(body);
    bytes_append(body, r->body.received.data, r->body.received.size);
    while (!r->body.is_whole) {
        /* One byte more than is missing, since a read of none could not find the end. */
        size_t size = r->head.fields.is_chunked ? BODY_PIECE_BYTES : r->head.fields.content_length - body->size + 1;
        size_t got = 0;
        enum err err = read_relayed(r, bytes_reserve(body, size), size, &got);

        if (err != 0)
            return err;
        body->size += got;
        if (body->size > limit)
            return ERR_TOO_LONG;
    }
    r->body.received = bytes_view(body);
    return 0;
}

enum err http_body_receive(struct http_request *r, uint64_t limit)
{
    if (http_body_exceeds(r, limit))
        return ERR_TOO_LONG;
    if (r->body.is_whole)
        return 0;
    if (http_request_is_in_worker(r))
        return receive_rest(r, limit);
    CHECK(!http_body_is_pending(r));
    return ERR_CLOSED;
}

enum err http_body_read(struct http_request *r, uint64_t offset, void *out, size_t size, size_t *got)
{
    const struct view gathered = r->body.received;

    CHECK(http_request_is_in_worker(r));
    ask_for_body(r);
    *got = 0;
    if (offset < gathered.size) {
        *got = MIN(gathered.size - offset, size);
        memcpy(out, gathered.data + offset, *got);
        return 0;
    }
    if (r->body.is_whole)
        return 0;
    return read_relayed(r, out, size, got);
}

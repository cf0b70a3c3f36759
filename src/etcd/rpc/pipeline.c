#include "etcd/rpc/pipeline.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/transport.h"

struct child {
    struct pipeline *pipeline;
    struct rpc *rpc;
    size_t bytes; /* its share of pipeline.bytes and of etcd.pipelined_bytes */
    STAILQ_ENTRY(child) link;
};

struct pipeline {
    struct rpc *stream;
    STAILQ_HEAD(child_list, child) children; /* in the order of their requests */
    size_t bytes;
    bool is_adding; /* so the stream is within rpc_advance, and goes on by itself */
};

static void drop_first(struct pipeline *p)
{
    struct child *first = STAILQ_FIRST(&p->children);

    STAILQ_REMOVE_HEAD(&p->children, link);
    p->bytes -= first->bytes;
    p->stream->etcd->pipelined_bytes -= first->bytes;
    rpc_close(first->rpc);
    free(first);
}

/* ---- the hooks of the stream ---- */

static bool has_children(const struct rpc *stream)
{
    const struct pipeline *p = stream->kept;

    return !STAILQ_EMPTY(&p->children);
}

/* A stream without children always gets one. So each makes progress, and a full one has a child
 * whose end lets it go on. */
static bool is_full(const struct rpc *stream)
{
    const struct pipeline *p = stream->kept;

    if (!has_children(stream))
        return false;
    return p->bytes >= PIPELINE_STREAM_MAX_BYTES || stream->etcd->pipelined_bytes >= PIPELINE_MEMBER_MAX_BYTES;
}

static void free_pipeline(struct rpc *stream)
{
    struct pipeline *p = stream->kept;

    while (has_children(stream))
        drop_first(p);
    free(p);
}

/* ---- responses ---- */

/* The error of a child ends the stream, after the responses to the requests before it. */
static void pass_on(struct rpc *stream, struct rpc *ended)
{
    CHECK(stream->status == GRPC_OK);
    ended->stats.is_response_sent = true;
    ended->stats.bytes_out = ended->response.size;
    stream->status = ended->status;
    memcpy(stream->error, ended->error, sizeof stream->error);
    bytes_append(&stream->response, ended->response.data, ended->response.size);
    rpc_send(stream);
}

static bool has_response(const struct pipeline *p)
{
    const struct child *first = STAILQ_FIRST(&p->children);

    return first != NULL && rpc_has_ended(first->rpc);
}

/* An rpc without a client wakes its transport when it has ended, and keeps its response. */
static void on_child_ended(struct rpc *r)
{
    const struct child *ended = r->caller.connection;
    struct pipeline *p = ended->pipeline;

    if (!has_response(p))
        return;
    while (has_response(p) && p->stream->status == GRPC_OK) {
        pass_on(p->stream, STAILQ_FIRST(&p->children)->rpc);
        drop_first(p);
    }
    if (!p->is_adding)
        rpc_advance(p->stream);
}

/* ---- requests ---- */

static struct pipeline *pipeline_of(struct rpc *stream)
{
    static const struct rpc_hooks hooks = {.goes_on = has_children, .is_full = is_full, .end = free_pipeline};
    struct pipeline *p = stream->kept;

    if (p != NULL)
        return p;
    p = xcalloc(1, sizeof *p);
    p->stream = stream;
    STAILQ_INIT(&p->children);
    rpc_keep(stream, &hooks, p);
    return p;
}

void pipeline_add(struct rpc *stream)
{
    static const struct rpc_transport transport = {.wake = on_child_ended};
    struct pipeline *p = pipeline_of(stream);
    struct child *child = xcalloc(1, sizeof *child);
    struct rpc *r = rpc_new(stream->etcd, &transport, child);

    CHECK(stream->execution.state == RPC_IDLE);
    r->method = stream->method;
    r->stats.is_pipelined = true;
    rpc_set_client(r, stream->caller.address, stream->caller.ip);

    *child = (struct child){.pipeline = p, .rpc = r, .bytes = sizeof *r + stream->request_bytes.size};
    STAILQ_INSERT_TAIL(&p->children, child, link);
    p->bytes += child->bytes;
    stream->etcd->pipelined_bytes += child->bytes;

    p->is_adding = true;
    rpc_submit(r, &stream->caller.user, bytes_view(&stream->request_bytes));
    p->is_adding = false;
}

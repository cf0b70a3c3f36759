/* etcd's JSON gateway on HTTP/1.1: POST /v3/SERVICE/METHOD, and /version and /health. */
#include <string.h>
#include <sys/param.h>

#include "etcd/message_json.h"
#include "etcd/rpc.h"

void gateway_version(struct exchange *x)
{
    exchange_send_json(x, 200, json_pack("{s:s, s:s}", "etcdserver", ETCD_VERSION, "etcdcluster", "3.5.0"), NULL);
}

void gateway_health(struct exchange *x)
{
    char why[300] = "";
    bool ready = service_ready(x->http->node, why, sizeof why);

    exchange_send_json(x, ready ? 200 : 503,
                       json_pack("{s:s, s:o*}", "health", ready ? "true" : "false", "reason", json_string(why)), NULL);
}

bool gateway_has(const struct exchange *x)
{
    return x->listener->routes == &raftd_routes && view_starts_with(x->path, view_of_text("/v3"));
}

void gateway_handle(struct exchange *x)
{
    struct rpc *r = rpc_new(x->http->loop, x->client);
    struct bytes message = {.limit = SIZE_MAX / 2};
    struct why why;

    r->json = true;
    rpc_route(r, x->rest);
    if (x->headers[HEADER_AUTHORIZATION] != NULL)
        rpc_authorise(r, view_of_text(x->headers[HEADER_AUTHORIZATION]));
    if (!x->body_taken && x->ended == BODY_MORE && MAX(x->content_length, x->body.size) <= 2 * rpc_request_max(x->http))
        rpc_fail(r, GRPC_EXHAUSTED, "too many requests");
    else if (!x->body_taken)
        rpc_fail(r, GRPC_INVALID, x->ended == BODY_MORE ? "request is too large" : "the request is incomplete");
    else if (rpc_admit(r) && message_from_json(r->method->request, x->body, &message, &why) != 0)
        rpc_fail(r, GRPC_INVALID, why.text);
    x->waits = r->method != NULL && r->method->is_watch;
    if (x->waits && x->client->half_closed)
        rpc_fail(r, GRPC_INVALID, "a watch needs a connection that is open both ways");
    rpc_submit(r, bytes_view(&message));
    bytes_clear(&message);
}

/* Clients look for different fields: those of etcd 3.4 and 3.5, or in a stream those of both
 * codes. */
static void append_error(const struct rpc *r, struct bytes *out)
{
    if (r->responding) {
        bytes_printf(out, "{\"error\":{\"grpc_code\":%d,\"http_code\":%d,\"http_status\":\"%s", r->status,
                     rpc_http_status(r), reply_status_line(rpc_http_status(r)) + strlen("200 "));
    } else {
        bytes_append_text(out, "{\"error\":\"");
        text_json_escape(out, view_of_text(r->error));
    }
    bytes_printf(out, "\",\"code\":%d,\"message\":\"", r->status);
    text_json_escape(out, view_of_text(r->error));
    bytes_append_text(out, r->responding ? "\"}}\n" : "\"}\n");
}

void gateway_advance(struct loop *l, struct client *c)
{
    struct rpc *r = LIST_FIRST(&c->rpcs);
    struct bytes *text = &l->self->text;
    struct view out = {NULL, 0};

    bytes_reset(text);
    /* Each line of a stream is one chunk: some clients parse chunk by chunk. */
    while (client_flush(l, c) && (out = rpc_output(r)).size > 0) {
        bool streams = r->method->shape >= RPC_SERVER_STREAM;
        const struct stream head = {.type = "application/json",
                                    .has_length = !streams,
                                    .size = out.size,
                                    .extra = view_of_text("X-Accel-Buffering: no\r\n")};

        if (!streams && out.size <= SMALL_MAX && !r->responding)
            break;
        if (!r->responding)
            exchange_stream_begin(c->x, &head, &l->self->result->stamp);
        r->responding = true;
        bytes_append(text, out.data,
                     streams ? text_cut(&(struct view){out.data, out.size}, '\n').size + 1
                             : MIN(out.size, GATHERED_MAX));
        r->sent += text->size;
        exchange_stream_write(c->x, text);
    }
    if (r->state != RPC_ENDED || c->output.size > 0 || r->framed.size > 0)
        return;
    if (r->status != GRPC_OK)
        append_error(r, text);
    if (r->responding)
        exchange_stream_end(c->x, exchange_stream_write(c->x, text));
    else
        exchange_send(c->x,
                      &(struct reply){.status = rpc_http_status(r),
                                      .type = "application/json",
                                      .body = out.size > 0 ? out : bytes_view(text)},
                      NULL);
    rpc_close(r);
    client_handled(l, c);
}

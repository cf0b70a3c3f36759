/* Clients of etcd follow no redirections, so a member that does not lead hands a request to the
 * leader as it came, and passes the answer on. A write is sent again only if the member that was
 * asked has answered that it does not lead. */
#include <string.h>

#include "etcd/rpc.h"

#define DEADLINE_MS (SERVICE_DEADLINE_MS + 2000) /* so that the leader's own timeout arrives */
#define REPEAT_MS   500
#define DEPOSED_MS  1000 /* for the answer of a member that has lost the lead */

static bool post(struct rpc *r, uint64_t to, const struct etcd_forwarded *m)
{
    struct bytes encoded = {.limit = SIZE_MAX / 2};
    bool sent = false;

    pb_nest(&encoded, etcd_forwards, m);
    sent = service_send(r->loop->http->node, to, &encoded);
    bytes_clear(&encoded);
    return sent;
}

/* ---- at the leader ---- */

static void serve(struct loop *l, const struct etcd_forwarded *m)
{
    struct rpc *r = rpc_new(l, NULL);

    r->stream = m->id;
    r->from = m->from;
    r->has_token = m->user.size >= sizeof r->user.token && m->user.size < sizeof r->user;
    if (r->has_token)
        memcpy(&r->user, m->user.data, m->user.size);
    rpc_route(r, m->method);
    if (r->method != NULL && r->method->is_local)
        rpc_fail(r, GRPC_UNIMPLEMENTED, "each member answers this itself");
    rpc_submit(r, m->message);
}

void forward_answer(struct rpc *r)
{
    (void)post(
        r, (uint64_t)r->from,
        &(struct etcd_forwarded){
            .id = r->stream, .message = bytes_view(&r->answer), .status = r->status, .error = view_of_text(r->error)});
    rpc_close(r);
}

/* ---- at the member that was asked ---- */

void forward_request(struct rpc *r)
{
    struct etcd_forwarded m = {.method = view_of_text(r->method->grpc_path), .message = bytes_view(&r->request)};

    r->leader = r->result->stamp.leader_id;
    r->led_ms = r->loop->now;
    r->id = ++r->loop->rpcs->last_id;
    m.id = (int64_t)r->id;
    m.from = r->header.member_id;
    m.user = view_of(&r->user, r->has_token ? sizeof r->user.token + strlen(r->user.name) : 0);
    r->state = post(r, r->leader, &m) ? RPC_FORWARDED : RPC_PAUSED;
    if (r->state == RPC_FORWARDED)
        LIST_INSERT_HEAD(&r->loop->rpcs->forwarded[r->id % RPC_BUCKETS], r, same_id);
}

/* The write has been applied, whether the read behind it has succeeded or not. */
static void pass_on(struct rpc *r)
{
    if (r->answer.size > GATHERED_MAX)
        rpc_offload(r, rpc_send);
}

static void take_answer(struct rpc *r, const struct etcd_forwarded *m)
{
    LIST_REMOVE(r, same_id);
    r->state = m->status == GRPC_RETRY ? RPC_PAUSED : RPC_IDLE;
    if (r->state == RPC_IDLE) {
        r->status = (enum grpc_status)m->status;
        if (m->error.size > 0)
            (void)text_copy(r->error, sizeof r->error, m->error);
        bytes_append(&r->answer, m->message.data, m->message.size);
        if (r->writes && r->status == GRPC_OK) /* then even a stale read here sees the write */
            rpc_barrier(r, SERVICE_LINEARIZABLE, pass_on);
    } else if (r->tries++ == 0) { /* after a hand-over the next leader is mostly known at once */
        forward_tick(r);
    }
    rpc_advance(r);
}

void forward_tick(struct rpc *r)
{
    bool late = r->loop->now >= r->began_us / 1000 + DEADLINE_MS;

    if (r->state == RPC_FORWARDED) {
        service_stamp(r->loop->http->node, &r->result->stamp);
        /* A request that writes nothing is repeated, as it may have been lost with a link. */
        r->led_ms = r->writes && r->result->stamp.leader_id == r->leader ? r->loop->now : r->led_ms;
        if (!late && r->loop->now < r->led_ms + (r->writes ? DEPOSED_MS : REPEAT_MS))
            return;
        LIST_REMOVE(r, same_id);
        r->state = RPC_PAUSED;
        if (r->writes)
            rpc_fail(r, GRPC_UNAVAILABLE,
                     late ? "request timed out" : "request timed out, possibly due to previous leader failure");
    }
    if (r->state == RPC_PAUSED && r->status == GRPC_OK && (!late || rpc_fail(r, GRPC_UNAVAILABLE, "no leader"))) {
        r->state = RPC_IDLE;
        bytes_reset(&r->steps);
        r->method->handle(r);
    }
}

void forward_receive(struct loop *l)
{
    struct bytes all = service_receive(l->http->node);
    struct etcd_forwarded m;

    for (struct view list = bytes_view(&all), one; pb_take(&list, &one) && pb_decode(etcd_forwarded, one, &m);) {
        struct rpc *r = LIST_FIRST(&l->rpcs->forwarded[(uint64_t)m.id % RPC_BUCKETS]);

        while (r != NULL && r->id != (uint64_t)m.id)
            r = LIST_NEXT(r, same_id);
        if (m.from != 0)
            serve(l, &m);
        else if (r != NULL)
            take_answer(r, &m);
    }
    bytes_clear(&all);
}

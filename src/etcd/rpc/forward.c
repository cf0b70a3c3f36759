/* Clients of etcd follow no redirections. So a member that does not lead, called the follower here,
 * sends such a request to the leader as it came, and passes the leader's response on:
 *
 *     client          follower                                  leader
 *       | request --->  handler: the service says "not leader"
 *       |               forward_request ---- message ---------> serve_request: a new rpc, whose
 *       |                                                       handler does the work
 *       | <-- response  take_response <------ message ---------- send_response
 *
 * Both messages are a struct etcd_envelope, and have the same id. Only a request names its sender,
 * which tells the two apart. A message arrives once or not at all.
 *
 * A write must not be applied twice. So it is sent again only if it cannot have been applied: it
 * was never sent, or the member that got it has answered that it does not lead. If no response
 * comes, the client is told that the outcome is unknown. Other requests are simply sent again. */
#include "etcd/rpc/forward.h"

#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/text.h"
#include "etcd/limits.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/method_table.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_memory.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_private.h"
#include "etcd/rpc/rpc_stats.h"
#include "etcd/rpc/rpc_waits.h"
#include "etcd/rpc/transport.h"
#include "wire/protobuf.h"

/* ---- messages ---- */

/* False: the message was not sent, as there is no link to that member or its queue is full. */
static bool send_message(struct rpc *r, uint64_t member, const struct etcd_envelope *message)
{
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};
    struct etcd_envelope head = *message;
    const bool is_response = message->from == 0;
    bool is_sent;

    /* As an item of the one field of etcd_envelopes, which is a list. So the receiver can split
     * messages that arrive together. */
    pb_put_length(&encoded, etcd_envelopes, pb_size(etcd_envelope, message));
    if (is_response) /* it may be long, and is sent only once */
        head.message.size = 0;
    pb_encode(&encoded, etcd_envelope, &head);
    if (head.message.size < message->message.size) {
        pb_put_length(&encoded, pb_field(etcd_envelope, "message"), message->message.size);
        bytes_append_and_discard(&encoded, message->message);
    }
    is_sent = service_send(r->api->node, member, &encoded);
    r->etcd->needs_flush = true;
    return is_sent;
}

/* A user travels as the hash of its token, followed by its name. The leader looks the permissions
 * up in its own table of users. One that is known by its certificate has zeros for the hash, unless
 * it has sent a token that does not count at the follower. A client with neither has no bytes
 * here. */
static void encode_user(struct users *users, const struct user *user, struct bytes *out)
{
    if (!user->has_token && !user->is_certified)
        return;
    users_append_token_hash(users, user, out);
    bytes_append_text(out, user->name);
}

/* The user is unauthenticated unless the bytes have the size of one. */
static struct user decode_user(const struct etcd_envelope *request)
{
    static const uint8_t no_token[USERS_HASH_SIZE];
    const struct view in = request->user;
    struct user user = {};

    if (in.size < sizeof user.token || in.size - sizeof user.token >= sizeof user.name)
        return user;
    user.has_token = !request->is_certified || memcmp(in.data, no_token, sizeof no_token) != 0;
    user.is_certified = request->is_certified;
    user.login_id = (uint64_t)request->login_id;
    memcpy(user.token, in.data, sizeof user.token);
    memcpy(user.name, in.data + sizeof user.token, in.size - sizeof user.token); /* zeroes follow */
    return user;
}

/* ---- at the leader ---- */

/* A response that is not sent is lost, like one on a link that breaks. The follower's ticks deal
 * with both. False: it is not sent. */
static bool send_outcome(struct rpc *r)
{
    const struct time_spent *spent = &r->stats.stopwatch.spent;
    const struct etcd_envelope response = {
        .id = r->caller.message_id,
        .message = bytes_view(&r->response),
        .status = r->status,
        .error = view_of_text(r->error),
        .queue_us = (int64_t)spent->us[TIME_QUEUE],
        .disk_us = (int64_t)spent->us[TIME_DISK],
        .majority_us = (int64_t)spent->us[TIME_MAJORITY],
        .store_us = (int64_t)spent->us[TIME_STORE],
    };

    return send_message(r, r->caller.member, &response);
}

/* If the link's queue has no room for the response to a write, the client at least learns that the
 * write was applied. */
static void send_response(struct rpc *r)
{
    CHECK(rpc_has_ended(r));
    if (!send_outcome(r) && r->execution.writes && r->status == GRPC_OK) {
        bytes_clear(&r->response);
        rpc_fail(r, GRPC_INTERNAL, RPC_RESPONSE_DROPPED);
        (void)send_outcome(r);
    }
    rpc_close(r);
}

static void serve_request(struct etcd *e, const struct etcd_envelope *request)
{
    /* An rpc without a client keeps its response, and wakes its transport when it has ended. */
    static const struct rpc_transport transport = {.wake = send_response};
    const struct user user = decode_user(request);
    struct rpc *r = rpc_new(e, &transport, NULL);

    r->caller.member = (uint64_t)request->from;
    r->caller.message_id = request->id;
    (void)text_copy(r->caller.ip, sizeof r->caller.ip, request->client); /* else it stays empty */
    if (view_equal(request->method, view_of_text(e->http_method->grpc_path)))
        rpc_set_method(r, e->http_method, request->method);
    else
        rpc_set_method(r, method_of_grpc_path(e->methods, request->method), request->method);
    /* Its many responses would not fit in one forwarded message. */
    if (r->method != NULL && r->method->is_local)
        rpc_fail(r, GRPC_UNIMPLEMENTED, "this request cannot be forwarded to another member");
    rpc_submit(r, &user, request->message); /* for an rpc that has failed, this sends the error */
}

/* ---- at the follower: sending ---- */

static struct rpc_list *bucket_of(struct etcd *e, uint64_t id)
{
    return &e->awaiting_response[id % FORWARD_BUCKETS];
}

static void leave_bucket(struct rpc *r)
{
    LIST_REMOVE(r, forwarding.same_bucket);
}

static rpc_callback check_on_leader, end_wait_for_leader;
static const struct rpc_wait for_response = {.tick = check_on_leader, .cancel = leave_bucket};
static const struct rpc_wait for_leader = {.tick = end_wait_for_leader}; /* none has taken it */

/* A response that still comes is dropped. */
static void end_wait_for_response(struct rpc *r)
{
    rpc_end_wait(r, &for_response);
    leave_bucket(r);
}

/* Sends the present request with the id and to the leader of this try. False as of send_message. */
static bool send_request(struct rpc *r)
{
    struct rpc_forwarding *f = &r->forwarding;
    bytes_auto_t user = {.limit = BYTES_NO_LIMIT};
    struct etcd_envelope request;

    encode_user(r->api->users, &r->caller.user, &user);
    request = (struct etcd_envelope){
        .id = (int64_t)f->id,
        .from = r->header.member_id, /* this member's id, from the wait that has led here */
        .method = view_of_text(r->method->grpc_path),
        .user = bytes_view(&user),
        .is_certified = r->caller.user.is_certified,
        .login_id = (int64_t)r->caller.user.login_id,
        .client = view_of_text(r->caller.ip),
        .message = bytes_view(&r->request_bytes),
    };
    return send_message(r, f->leader, &request);
}

/* The count grows whenever a message to or from that member may have been lost with its link. */
static uint64_t count_link_changes(const struct rpc *r, uint64_t member)
{
    struct service_peer peers[RAFT_MEMBERS_MAX];
    const unsigned count = service_peers(r->api->node, peers);

    for (unsigned i = 0; i < count; i++)
        if (peers[i].id == member)
            return peers[i].counters.sends_failed + peers[i].counters.links_opened + peers[i].counters.links_accepted;
    return 0;
}

void forward_request(struct rpc *r, uint64_t leader)
{
    struct rpc_forwarding *f = &r->forwarding;

    CHECK(r->execution.state == RPC_IDLE);
    CHECK(r->caller.member == 0);
    /* Each try has a new id, so a late response of an earlier leader is dropped. */
    f->id = rpc_unique_number(r);
    /* It grows as the leader's deadline does. */
    f->allowed_ms = FORWARD_DEADLINE_MS + MAX(r->txn_steps.size, r->request_bytes.size) / SERVICE_TXN_BYTES_A_MS;
    f->leader = leader;
    f->leader_seen_ms = r->api->loop->now_ms;
    f->sent_ms = r->api->loop->now_ms;
    f->repeat_ms = FORWARD_FIRST_REPEAT_MS;
    if (f->is_large_change)
        f->link_changes = count_link_changes(r, leader);
    if (send_request(r)) {
        f->is_unanswered = true;
        rpc_begin_wait(r, &for_response);
        stopwatch_switch_from_last(&r->stats.stopwatch, TIME_FORWARDING);
        LIST_INSERT_HEAD(bucket_of(r->etcd, f->id), r, forwarding.same_bucket);
    } else {
        rpc_begin_wait(r, &for_leader);
        stopwatch_switch_from_last(&r->stats.stopwatch, TIME_MAJORITY);
    }
}

void forward_consult_leader(struct rpc *r, rpc_callback *next)
{
    struct service_stamp present;

    bytes_reset(&r->fetched);
    service_stamp(r->api->node, &present);
    if (r->caller.member != 0 || present.leader_id == 0 || present.leader_id == present.id) {
        next(r);
        return;
    }
    r->forwarding.after_consulting = next;
    forward_request(r, present.leader_id);
}

/* ---- at the follower: no response, or not from a leader ---- */

static bool is_past_deadline(const struct rpc *r)
{
    return rpc_forwarded_time_left(r) == 0;
}

/* The request begins again with its handler, since this member may have become the leader. If it
 * has not, the handler's wait finds out who leads, and the request is forwarded there. */
static void try_again(struct rpc *r)
{
    CHECK(rpc_is_idle(r));
    if (is_past_deadline(r)) {
        rpc_fail(r, GRPC_UNAVAILABLE, "no leader");
        return;
    }
    rpc_switch_time(r, TIME_STORE);
    rpc_handle_again(r); /* its user may have been removed meanwhile */
}

static void end_wait_for_leader(struct rpc *r)
{
    rpc_end_wait(r, &for_leader);
    if (r->forwarding.after_consulting != NULL)
        r->forwarding.after_consulting(r);
    else
        try_again(r);
}

/* The request or its response may have been lost with a link, but the leader may also be slow or
 * far away. So the copy has the same id, and the first response counts. The pauses double, so that
 * copies do not add much to the work of a leader that is slow already. */
static void repeat_if_overdue(struct rpc *r)
{
    struct rpc_forwarding *f = &r->forwarding;
    const uint64_t now_ms = r->api->loop->now_ms;

    CHECK(!r->execution.writes);
    if (now_ms < f->sent_ms + f->repeat_ms)
        return;
    if (!send_request(r)) /* the next tick may find a link */
        return;
    f->sent_ms = now_ms;
    f->repeat_ms *= 2;
}

/* For a read or a renewal. */
static void check_on_repeatable(struct rpc *r)
{
    struct service_stamp present;

    service_stamp(r->api->node, &present);
    if (present.leader_id != r->forwarding.leader) {
        end_wait_for_response(r);
        try_again(r);
    } else if (is_past_deadline(r)) {
        rpc_fail(r, GRPC_UNAVAILABLE, "request timed out");
    } else {
        repeat_if_overdue(r);
    }
}

static bool has_write_timed_out(const struct rpc *r)
{
    const struct rpc_forwarding *f = &r->forwarding;

    if (!is_past_deadline(r))
        return false;
    if (!f->is_large_change)
        return true;
    if (count_link_changes(r, f->leader) != f->link_changes)
        return true;
    return r->api->loop->now_ms >= f->sent_ms + FORWARD_LARGE_CHANGE_MS;
}

/* A write waits while its leader still leads, and a moment longer, in which a leader that has
 * handed over can still answer. Both errors mean that the write may have been applied. */
static void check_on_write(struct rpc *r)
{
    struct rpc_forwarding *f = &r->forwarding;
    const uint64_t now_ms = r->api->loop->now_ms;
    struct service_stamp present;

    service_stamp(r->api->node, &present);
    if (present.leader_id == f->leader)
        f->leader_seen_ms = now_ms;
    if (has_write_timed_out(r))
        rpc_fail(r, GRPC_UNAVAILABLE, "request timed out");
    else if (now_ms >= f->leader_seen_ms + FORWARD_DEPOSED_MS)
        rpc_fail(r, GRPC_UNAVAILABLE, "request timed out, possibly due to previous leader failure");
}

static void check_on_consultation(struct rpc *r)
{
    if (r->api->loop->now_ms < r->forwarding.sent_ms + FORWARD_CONSULT_MS)
        return;
    end_wait_for_response(r);
    r->forwarding.after_consulting(r);
}

static void check_on_leader(struct rpc *r)
{
    if (r->forwarding.after_consulting != NULL)
        check_on_consultation(r);
    else if (r->execution.writes)
        check_on_write(r);
    else
        check_on_repeatable(r);
}

/* After a hand-over this member mostly knows the next leader already, so the first new try is made
 * at once. Further ones wait for a tick, or they would spin until an election has ended. */
static void take_not_leader(struct rpc *r)
{
    const bool is_first = !r->forwarding.has_met_non_leader;

    r->forwarding.has_met_non_leader = true;
    stopwatch_switch_from_last(&r->stats.stopwatch, TIME_MAJORITY);
    if (is_first)
        try_again(r);
    else
        rpc_begin_wait(r, &for_leader);
}

/* ---- at the follower: the leader's response ---- */

/* Of the store after the write, from the header of the leader's response; 0: that has none. */
static uint64_t revision_of_response(const struct rpc *r)
{
    struct etcd_empty response;
    struct etcd_header header;

    if (!pb_decode(etcd_empty, bytes_view(&r->response), &response))
        return 0;
    if (!pb_decode(etcd_header, response.header, &header))
        return 0;
    return (uint64_t)header.revision;
}

/* The write has been applied, so its response goes to the client even if the barrier has failed.
 * Then serializable reads have to wait for the write. rpc_advance sends r->response when this
 * callback returns; a large one is encoded in the pool. */
static void after_barrier(struct rpc *r)
{
    if (r->result->code != SERVICE_OK)
        service_record_response(r->api->node, revision_of_response(r));
    if (r->response.size > RPC_LOOP_RESPONSE_MAX_BYTES)
        rpc_offload(r, rpc_send);
}

/* The error is complete with its prefix, so it is copied and not made by rpc_fail. */
static void take_outcome(struct rpc *r, const struct etcd_envelope *response)
{
    if (r->execution.writes && response->status == GRPC_OK && !rpc_may_keep_write_response(r, response->message.size))
        return;
    r->status = (enum grpc_status)response->status;
    if (response->error.size > 0)
        (void)text_copy(r->error, sizeof r->error, response->error);
    rpc_stats_record_forwarded(r, response->message);
    bytes_append_and_discard(&r->response, response->message);
    /* The response to a write waits until this member has applied it, too, so that even a stale
     * read here shows the client its own write. */
    if (r->execution.writes && r->status == GRPC_OK && !r->forwarding.skips_barrier)
        rpc_barrier(r, SERVICE_CAUGHT_UP, after_barrier);
}

static void take_consultation(struct rpc *r, const struct etcd_envelope *response)
{
    if (response->status == GRPC_OK)
        bytes_append(&r->fetched, response->message.data, response->message.size);
    r->forwarding.after_consulting(r);
}

/* NULL: its client has gone, or it has given up on this try. */
static struct rpc *find_awaiting_response(struct etcd *e, uint64_t id)
{
    struct rpc *r = LIST_FIRST(bucket_of(e, id));

    while (r != NULL && r->forwarding.id != id)
        r = LIST_NEXT(r, forwarding.same_bucket);
    return r;
}

static void take_times(struct rpc *r, const struct etcd_envelope *response)
{
    const struct time_spent at_leader = {.us = {[TIME_QUEUE] = (uint64_t)response->queue_us,
                                                [TIME_DISK] = (uint64_t)response->disk_us,
                                                [TIME_MAJORITY] = (uint64_t)response->majority_us,
                                                [TIME_STORE] = (uint64_t)response->store_us}};

    rpc_switch_time(r, TIME_STORE);
    stopwatch_split(&r->stats.stopwatch, TIME_FORWARDING, &at_leader);
}

static void take_response(struct etcd *e, const struct etcd_envelope *response)
{
    struct rpc *r = find_awaiting_response(e, (uint64_t)response->id);

    if (r == NULL)
        return;
    end_wait_for_response(r);
    r->forwarding.is_unanswered = false;
    take_times(r, response);
    if (r->forwarding.after_consulting != NULL)
        take_consultation(r, response);
    else if (response->status == GRPC_NOT_LEADER)
        take_not_leader(r);
    else
        take_outcome(r, response);
    rpc_advance(r);
}

/* ---- at both ---- */

void forward_receive(struct etcd *e)
{
    bytes_auto_t received = service_receive(e->api->node);
    struct view list = bytes_view(&received);
    struct view encoded;
    struct etcd_envelope message;

    /* After a message that does not decode, the rest is dropped as if it had been lost. */
    while (pb_take(&list, &encoded) && pb_decode(etcd_envelope, encoded, &message)) {
        const bool is_request = message.from != 0;

        if (is_request)
            serve_request(e, &message);
        else
            take_response(e, &message);
    }
}

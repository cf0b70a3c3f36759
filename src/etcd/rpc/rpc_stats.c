#include "etcd/rpc/rpc_stats.h"

#include "api_common/audit_requests.h"
#include "api_common/counts.h"
#include "api_common/request_end.h"
#include "base/clock.h"
#include "etcd/message/kv_op.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/transport.h"
#include "wire/protobuf.h"

static const struct request_type *type_of(const struct rpc *r)
{
    return r->method != NULL ? r->etcd->request_types[r->method - r->etcd->methods->rows] : r->etcd->other_request_type;
}

/* ---- while it runs ---- */

void rpc_stats_record_start(const struct rpc *r)
{
    counts_add_start(r->api->counts, type_of(r));
}

void rpc_stats_record_request(const struct rpc *r)
{
    r->api->counts->message_bytes_in += r->request_bytes.size;
}

void rpc_stats_record_response(const struct rpc *r, uint64_t size)
{
    atomic_fetch_add_explicit(&r->api->counts->message_bytes_out, size, memory_order_relaxed);
}

/* ---- the key or the lease that a request is about ---- */

static void note_range(struct ended_request *ended, struct view key, struct view range_end)
{
    ended->key = key;
    ended->range_end = range_end;
}

static void note_first_operation(struct ended_request *ended, struct view operations)
{
    struct view first;
    struct kv_op op;

    if (!pb_take(&operations, &first) || kv_op_decode(first, &op) != 0)
        return;
    switch (op.kind) {
    case KV_OP_RANGE:
        note_range(ended, op.request.range.key, op.request.range.range_end);
        break;
    case KV_OP_PUT:
        ended->key = op.request.put.key;
        break;
    case KV_OP_DELETE:
        note_range(ended, op.request.erase.key, op.request.erase.range_end);
        break;
    case KV_OP_TXN:
        break;
    }
}

static void note_txn(struct ended_request *ended, const struct etcd_txn_request *txn)
{
    struct view comparisons = txn->compare, first;
    struct etcd_compare compare;

    if (pb_take(&comparisons, &first) && pb_decode(etcd_compare, first, &compare))
        note_range(ended, compare.key, compare.range_end);
    else
        note_first_operation(ended, txn->success);
}

static void note_leader_key(struct ended_request *ended, struct view encoded)
{
    struct etcd_leader_key leader;

    if (pb_decode(etcd_leader_key, encoded, &leader))
        ended->key = leader.key;
}

/* A stream of watches has many keys, and so none here. */
static void note_subject(struct ended_request *ended, const struct pb_field *message, const union rpc_request *q)
{
    if (message == etcd_put_request)
        ended->key = q->put.key;
    else if (message == etcd_range_request)
        note_range(ended, q->range.key, q->range.range_end);
    else if (message == etcd_txn_request)
        note_txn(ended, &q->txn);
    else if (message == etcd_delete_request)
        note_range(ended, q->erase.key, q->erase.range_end);
    else if (message == etcd_lease_request)
        ended->lease = (uint64_t)q->lease.ID;
    else if (message == etcd_lock_request)
        ended->key = q->lock.name;
    else if (message == etcd_unlock_request)
        ended->key = q->unlock.key;
    else if (message == etcd_campaign_request)
        ended->key = q->campaign.name;
    else if (message == etcd_leader_request)
        ended->key = q->leader.name;
    else if (message == etcd_proclaim_request)
        note_leader_key(ended, q->proclaim.leader);
}

/* ---- the member, user or role that an administrative request is about ---- */

static uint64_t member_of(const struct pb_field *message, const union rpc_request *q)
{
    if (message == etcd_member_request)
        return (uint64_t)q->member.ID;
    if (message == etcd_member_update_request)
        return (uint64_t)q->member_update.ID;
    if (message == etcd_move_leader_request)
        return (uint64_t)q->move.targetID;
    return 0;
}

/* A URL with "@" is not valid, and may contain a password. */
static struct view first_url_of(struct view list)
{
    struct view url;

    if (!pb_take(&list, &url) || url.size == 0 || memchr(url.data, '@', url.size) != NULL)
        return NO_KEY;
    return url;
}

/* A new member or a new address is named by its URL. */
static struct view name_of(const struct pb_field *message, const union rpc_request *q)
{
    if (message == etcd_member_add_request)
        return first_url_of(q->member_add.peerURLs);
    if (message == etcd_member_update_request)
        return first_url_of(q->member_update.peerURLs);
    if (message == etcd_name_request)
        return q->named.name;
    if (message == etcd_user_add_request)
        return q->user_add.name;
    if (message == etcd_password_request)
        return q->password.name;
    if (message == etcd_grant_role_request)
        return q->grant_role.user;
    if (message == etcd_revoke_role_request)
        return q->revoke_role.name;
    if (message == etcd_role_request)
        return q->role.role;
    if (message == etcd_grant_permission_request)
        return q->grant_permission.name;
    if (message == etcd_revoke_permission_request)
        return q->revoke_permission.role;
    return NO_KEY;
}

/* ---- the end ---- */

/* A denial has no reason yet if the leader or an internal request has made it. A stream of requests
 * only repeats the status of its last request. */
static void complete_notes(struct rpc *r, struct ended_request *ended)
{
    struct request_notes *notes = &r->stats.notes;
    const bool is_denied = r->status == GRPC_DENIED || r->status == GRPC_UNAUTHENTICATED;

    if (is_denied && notes->denial.size == 0 && ended->unit != ENDED_STREAM_OF_REQUESTS)
        request_notes_deny(notes, view_of_text(r->error));
    if (!r->stats.is_decoded || (notes->privilege == PRIVILEGE_NONE && notes->denial.size == 0))
        return;
    notes->is_backup = r->method->response == etcd_snapshot_response;
    ended->member = member_of(r->method->request, &r->request);
    if (notes->name.size == 0)
        request_notes_name(notes, name_of(r->method->request, &r->request));
}

/* For all other methods, the permission checks of this member have noted the reads. */
void rpc_stats_record_forwarded(struct rpc *r, struct view response)
{
    const char *audited = r->api->options.audit_reads;
    struct etcd_lease_response lease;

    if (audited == NULL || r->method->response != etcd_lease_response ||
        !pb_decode(etcd_lease_response, response, &lease))
        return;
    for (struct view key; pb_take(&lease.keys, &key);)
        request_notes_read(&r->stats.notes, audited, (struct key_span){.key = key});
}

/* A client that goes away is no failure of the server, whatever status that gives a callback which
 * is cut short. Every watch ends in this way. */
void rpc_stats_record_status(struct rpc *r)
{
    if (atomic_load(&r->execution.is_closed))
        r->stats.status = rpc_is_overdue(r) ? GRPC_DEADLINE : GRPC_CANCELLED;
    else if (r->status < GRPC_OK || r->status >= GRPC_CODES) /* another member has sent it */
        r->stats.status = GRPC_UNKNOWN;
    else
        r->stats.status = r->status;
}

static enum outcome outcome_of(const struct rpc *r)
{
    if (r->stats.exceeded_limit.kind != LIMIT_NONE)
        return OUTCOME_LIMITED;
    if (r->stats.is_reset)
        return OUTCOME_REFUSED;
    if (!r->stats.is_response_sent || r->status == GRPC_DEADLINE)
        return OUTCOME_ABANDONED;
    return outcome_of_status(rpc_http_status(r));
}

static enum ended_unit unit_of(const struct rpc *r)
{
    if (r->stats.is_pipelined)
        return ENDED_REQUEST_IN_STREAM;
    if (r->execution.has_request && r->method->pipeline != NULL)
        return ENDED_STREAM_OF_REQUESTS;
    return ENDED_REQUEST;
}

void rpc_stats_record_end(struct rpc *r)
{
    struct stopwatch *stopwatch = &r->stats.stopwatch;
    struct ended_request ended;

    if (!rpc_has_client(r) && !r->stats.is_pipelined)
        return;
    stopwatch_switch(stopwatch, stopwatch->use, clock_now_us());
    ended = (struct ended_request){
        .type = type_of(r),
        .unit = unit_of(r),
        .method = METHOD_POST,
        .address = r->caller.address,
        .ip = r->caller.ip,
        .user = &r->caller.user,
        .path = bytes_view(&r->stats.unknown_path),
        .notes = &r->stats.notes,
        .bytes_in = r->stats.bytes_in,
        .bytes_out = r->stats.bytes_out,
        .outcome = outcome_of(r),
        .http_status = r->stats.is_response_sent ? rpc_http_status(r) : 0,
        .grpc_code = r->stats.status,
        .ended_us = stopwatch->since_us,
        .duration_us = time_spent_total_us(&stopwatch->spent),
        .spent = &stopwatch->spent,
    };
    if (r->stats.is_decoded)
        note_subject(&ended, r->method->request, &r->request);
    complete_notes(r, &ended);
    request_ended(r->api, &ended);
}

/* ---- the watches of a stream ---- */

static struct ended_request describe_watch(const struct rpc *r, struct view key, enum outcome outcome)
{
    static const struct time_spent no_time;

    return (struct ended_request){.type = type_of(r),
                                  .unit = ENDED_REQUEST_IN_STREAM,
                                  .method = METHOD_POST,
                                  .address = r->caller.address,
                                  .ip = r->caller.ip,
                                  .user = &r->caller.user,
                                  .key = key,
                                  .notes = &r->stats.notes,
                                  .outcome = outcome,
                                  .grpc_code = NO_GRPC_CODE,
                                  .ended_us = clock_now_us(),
                                  .spent = &no_time};
}

void rpc_stats_record_refused_watch(struct rpc *r, struct view key, enum outcome outcome)
{
    const struct ended_request refused = describe_watch(r, key, outcome);

    request_ended(r->api, &refused);
    request_notes_clear(&r->stats.notes);
}

void rpc_stats_record_watch(struct rpc *r, struct key_span range)
{
    const struct ended_request created = describe_watch(r, range.key, OUTCOME_OK);

    request_notes_read(&r->stats.notes, r->api->options.audit_reads, range);
    audit_request(r->api, &created);
    request_notes_clear(&r->stats.notes);
}

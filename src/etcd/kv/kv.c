/* The steps of a request run in one of two places. If they write, they go through the log, and the
 * applier runs them. If they only read, they run in a thread of the pool, after a barrier. The two
 * most frequent requests take the shorter way of the HTTP API: a Put without options is a set, and
 * the Range of one key is a get. A Range of many keys in their order is left to kv_list.c. */
#include "etcd/kv/kv.h"

#include "auth/users.h"
#include "base/check.h"
#include "etcd/kv/kv_check.h"
#include "etcd/kv/kv_list.h"
#include "etcd/kv/kv_plan.h"
#include "etcd/kv/kv_response.h"
#include "etcd/lease/lease_permissions.h"
#include "etcd/limits.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_memory.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_reads.h"
#include "etcd/rpc/rpc_waits.h"
#include "etcd/rpc/rpc_writes.h"
#include "wire/command.h"
#include "wire/record.h"
#include "wire/txn.h"
#include "wire/txn_output.h"

/* ---- all writes ---- */

static bool write_is_applied(struct rpc *r)
{
    if (!rpc_check_result(r))
        return false;
    return kv_response_check_absent(r);
}

/* For a write whose steps always have an output. If there is none, it was too long. */
static void respond_to_write(struct rpc *r, rpc_callback *respond)
{
    if (r->fetched.size == 0)
        rpc_fail(r, GRPC_INTERNAL, RPC_RESPONSE_DROPPED);
    else if (!rpc_may_keep_write_response(r, r->fetched.size))
        bytes_clear(&r->fetched);
    else if (r->fetched.size > RPC_LOOP_RESPONSE_MAX_BYTES)
        rpc_offload(r, respond);
    else
        respond(r);
}

/* ---- Range ---- */

static void read_range(struct rpc *r)
{
    CHECK(rpc_is_offloaded(r));
    if (!rpc_read_txn(r))
        return;
    if (!kv_response_check_absent(r))
        return;
    kv_response_to_range(r);
}

static void after_range_barrier(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    if (kv_list_serves(r))
        kv_list_begin(r);
    else
        rpc_offload(r, read_range);
}

/* Whether the result of rpc_get is enough to answer, without a walk through the history. */
static bool key_matches_request(const struct rpc *r, const struct etcd_range_request *q)
{
    const struct service_result *read = r->result;
    const uint64_t revision = (uint64_t)q->revision;

    if (q->revision <= 0 || revision == read->store_revision)
        return true;
    if (revision > read->store_revision)
        return false;
    /* This is more than a matter of the right error: a restore brings records with revisions at
     * which the store did not have them, and the compact revision then moves to it. */
    if (revision < read->compact_revision)
        return false;
    /* Only the history knows whether a key that is absent was there then. */
    return record_exists(&read->found) && read->found.revision <= revision;
}

/* Replaces the value in r->fetched by the output that the READ of this key would have made, so that
 * one function makes the response to every Range. */
static void make_output_of_key(struct rpc *r)
{
    const struct record *record = &r->result->found;
    const struct txn_item end = {.kind = TXN_ITEM_RANGE_END,
                                 .count = record_exists(record) ? 1 : 0,
                                 .store_revision = r->result->store_revision};
    bytes_auto_t value = bytes_move(&r->fetched); /* record->value is a view of it */

    if (record_exists(record) && !r->request.range.count_only)
        txn_output_add_record(&r->fetched, record);
    txn_output_add(&r->fetched, &end);
}

static void after_key_read(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    if (!key_matches_request(r, &r->request.range) || !rpc_claim_response(r, r->fetched.size)) {
        /* The read of the key has served as the barrier. */
        bytes_clear(&r->fetched);
        rpc_offload(r, read_range);
        return;
    }
    make_output_of_key(r);
    kv_response_to_range(r);
}

void kv_handle_range(struct rpc *r)
{
    const struct etcd_range_request *q = &r->request.range;
    const enum service_consistency consistency = q->serializable ? SERVICE_SERIALIZABLE : SERVICE_LINEARIZABLE;
    const bool is_single_key = q->range_end.size == 0;

    if (!kv_plan_range(r, q))
        return;
    /* The event loop reads a single key itself, unless such reads have had to wait for the disk. */
    if (is_single_key && !rpc_reads_are_cold(r))
        rpc_get(r, q->key, consistency, after_key_read);
    else
        rpc_barrier(r, consistency, after_range_barrier);
}

/* ---- RangeStream ---- */

static void after_stream_barrier(struct rpc *r)
{
    if (rpc_check_result(r))
        kv_list_begin(r);
}

void kv_handle_range_stream(struct rpc *r)
{
    const struct etcd_range_request *q = &r->request.range;

    if (!kv_plan_range(r, q))
        return;
    if (kv_response_sorts(q))
        rpc_fail_without_prefix(r, GRPC_UNIMPLEMENTED, "RangeStream does not support custom sort orders");
    else if (kv_response_filters(q))
        rpc_fail_without_prefix(r, GRPC_UNIMPLEMENTED, "RangeStream does not support revision filters");
    else
        rpc_barrier(r, q->serializable ? SERVICE_SERIALIZABLE : SERVICE_LINEARIZABLE, after_stream_barrier);
}

/* ---- Put ---- */

static void after_put(struct rpc *r)
{
    if (!write_is_applied(r))
        return;
    if (r->request.put.prev_kv)
        respond_to_write(r, kv_response_to_put);
    else
        rpc_respond(r, NULL);
}

static void write_put(struct rpc *r)
{
    rpc_write_with_output(r, after_put);
}

static bool has_options(const struct etcd_put_request *q)
{
    return q->lease != 0 || q->prev_kv || q->ignore_value || q->ignore_lease;
}

static void put_as_set(struct rpc *r, const struct etcd_put_request *q)
{
    const struct txn_step as_step = {.kind = TXN_PUT, .key = q->key, .value = q->value};
    const struct service_write set = {.op = SERVICE_SET, .key = q->key, .value = q->value};

    if (!kv_check_sizes(r, &as_step))
        return;
    if (!kv_check_permission(r, &as_step))
        return;
    rpc_write(r, &set, after_put);
}

void kv_handle_put(struct rpc *r)
{
    const struct etcd_put_request *q = &r->request.put;

    if (!has_options(q)) {
        put_as_set(r, q);
        return;
    }
    if (!kv_plan_put(r, q))
        return;
    lease_permissions_require_for_txn(r, write_put);
}

/* ---- DeleteRange ---- */

static void after_delete(struct rpc *r)
{
    if (!write_is_applied(r))
        return;
    respond_to_write(r, kv_response_to_delete);
}

void kv_handle_delete_range(struct rpc *r)
{
    if (!kv_plan_delete(r, &r->request.erase))
        return;
    rpc_write_with_output(r, after_delete);
}

/* ---- Txn ---- */

static void after_txn_write(struct rpc *r)
{
    if (!write_is_applied(r))
        return;
    respond_to_write(r, kv_response_to_writing_txn);
}

static void write_txn(struct rpc *r)
{
    rpc_write_with_output(r, after_txn_write);
}

static void read_txn_steps(struct rpc *r)
{
    CHECK(rpc_is_offloaded(r));
    if (!rpc_read_txn(r))
        return;
    if (!kv_response_check_absent(r))
        return;
    kv_response_to_reading_txn(r);
}

static void after_txn_barrier(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    rpc_offload(r, read_txn_steps);
}

void kv_handle_txn(struct rpc *r)
{
    struct kv_needs needs;

    if (!kv_plan_txn(r, &r->request.txn, &needs))
        return;
    if (needs.writes)
        lease_permissions_require_for_txn(r, write_txn);
    else
        rpc_barrier(r, needs.linearizable ? SERVICE_LINEARIZABLE : SERVICE_SERIALIZABLE, after_txn_barrier);
}

/* ---- Compact ---- */

static void after_compact(struct rpc *r)
{
    if (!write_is_applied(r))
        return;
    rpc_respond(r, NULL);
}

/* Kubernetes and others compact as a matter of routine, and release 0.2.0 has answered every user.
 * So a request that may have no effect is not refused. */
static bool compact_takes_effect(const struct rpc *r)
{
    if (r->request.at.revision <= 0)
        return false;
    return users_may(r->api->users, &r->caller.user, PERMISSION_WRITE, ALL_KEYS);
}

static void after_compact_barrier(struct rpc *r)
{
    const int64_t revision = r->request.at.revision;

    if (!rpc_check_result(r))
        return;
    if (revision > r->header.revision)
        rpc_fail(r, GRPC_OUT_OF_RANGE, ETCD_FUTURE);
    else if (!compact_takes_effect(r))
        rpc_respond(r, NULL);
    else
        rpc_write(r, &(struct service_write){.op = SERVICE_COMPACT, .compact_revision = (uint64_t)revision},
                  after_compact);
}

void kv_handle_compact(struct rpc *r)
{
    if (rpc_may_maintain(r))
        rpc_barrier(r, SERVICE_CAUGHT_UP, after_compact_barrier);
}

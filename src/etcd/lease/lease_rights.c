/* The check of one lease takes up to three reads, of which the owner needs only the first:
 *
 *     1. its record, stale           asks no other member, so a renewal still takes one round
 *     2. its record, linearizable    this member may not have had the grant before
 *     3. its keys, offloaded         there may be any number of them
 *
 * A renewal tries the keys that are published between the first two.
 *
 * Read the functions from the end upwards. */
#include "etcd/lease/lease_rights.h"

#include <stdlib.h>

#include "auth/users.h"
#include "base/check.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_reads.h"
#include "etcd/rpc/rpc_rights.h"
#include "etcd/rpc/rpc_waits.h"
#include "server/service/service_auth.h"
#include "wire/txn.h"
#include "wire/txn_output.h"

#define NO_LEASE 0

/* Unless clients are checked, each has this right. */
static bool may_use_any_lease(const struct rpc *r)
{
    return users_may(r->api->users, &r->caller.user, RIGHT_WRITE, ALL_KEYS);
}

/* The value of a lease's record is the name of its owner. */
static bool owns(const struct rpc *r, const struct record *lease)
{
    return record_exists(lease) && view_equal(lease->value, view_of_text(r->caller.user.name));
}

bool lease_rights_is_ownerless(const struct rpc *r, const struct record *lease)
{
    return record_exists(lease) && lease->value.size == 0 && service_auth_status(r->api->node).is_on;
}

/* ---- by the keys of the lease ---- */

/* Sets *may_write to whether the user may write each key. A lease with an owner must have one. */
static bool read_keys(struct rpc *r, uint64_t id, bool is_ownerless, bool *may_write)
{
    struct txn_item item;
    struct view output;

    if (!rpc_read_leased(r, id))
        return false;
    output = bytes_view(&r->fetched);
    *may_write = is_ownerless;
    while (txn_output_take(&output, &item) && item.kind == TXN_ITEM_RECORD) {
        *may_write = users_may_key(r->api->users, &r->caller.user, RIGHT_WRITE, item.record.key);
        if (!*may_write)
            break;
    }
    return true;
}

bool lease_rights_read(struct rpc *r, const struct record *lease, bool *may_use)
{
    CHECK(rpc_is_offloaded(r));
    if (may_use_any_lease(r) || owns(r, lease)) {
        *may_use = true;
        return true;
    }
    return read_keys(r, record_lease_id(lease->key), lease_rights_is_ownerless(r, lease), may_use);
}

/* ---- the leases of a request, one after the other ---- */

static int compare_descending(const void *first, const void *second)
{
    const uint64_t a = *(const uint64_t *)first, b = *(const uint64_t *)second;

    return (a < b) - (a > b);
}

static void collect_leases(struct view steps, struct bytes *ids)
{
    struct txn_step step;

    while (txn_take(&steps, &step))
        if (step.kind == TXN_PUT && step.lease != NO_LEASE)
            bytes_append(ids, &step.lease, sizeof step.lease);
    if (ids->size > 0)
        qsort(ids->data, ids->size / sizeof step.lease, sizeof step.lease, compare_descending);
}

/* Takes the least id, however often it comes, so that each lease is checked once. */
static uint64_t take_lease(struct bytes *others)
{
    const uint64_t *ids = (const void *)others->data;
    size_t count = others->size / sizeof *ids;
    const uint64_t least = count > 0 ? ids[count - 1] : NO_LEASE;

    while (count > 0 && ids[count - 1] == least)
        count--;
    others->size = count * sizeof *ids;
    return least;
}

static void require(struct rpc *r, uint64_t id, rpc_step *after_read, rpc_step *next);
static rpc_step after_stale_read;

static void allow(struct rpc *r)
{
    bytes_reset(&r->fetched);
    require(r, take_lease(&r->lease_check.others), after_stale_read, r->lease_check.next);
}

static void check_keys(struct rpc *r)
{
    bool may_write = false;

    if (!read_keys(r, r->lease_check.id, r->lease_check.is_ownerless, &may_write))
        return;
    rpc_continue_in_loop(r, may_write ? allow : rpc_deny);
}

static void after_linearizable_read(struct rpc *r)
{
    const struct record *lease = &r->result->found;

    if (!rpc_check_result(r))
        return;
    r->lease_check.is_ownerless = lease_rights_is_ownerless(r, lease);
    /* The request itself finds that a lease is missing, and answers as etcd does. */
    if (!record_exists(lease) || owns(r, lease))
        allow(r);
    else
        rpc_offload(r, check_keys); /* the read has served as the barrier */
}

static void read_linearizably(struct rpc *r)
{
    rpc_get_lease(r, r->lease_check.id, SERVICE_LINEARIZABLE, after_linearizable_read);
}

/* It can only allow: a refusal needs the present. */
static void check_published_keys(struct rpc *r)
{
    bool may_write = false;

    if (!read_keys(r, r->lease_check.id, r->lease_check.is_ownerless, &may_write))
        return;
    rpc_continue_in_loop(r, may_write ? allow : read_linearizably);
}

static void after_stale_read_for_renewal(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    if (owns(r, &r->result->found)) {
        allow(r);
        return;
    }
    r->lease_check.is_ownerless = lease_rights_is_ownerless(r, &r->result->found);
    r->read_index = 0; /* no entry has to be published first */
    rpc_offload(r, check_published_keys);
}

static void after_stale_read(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    if (owns(r, &r->result->found))
        allow(r);
    else
        read_linearizably(r);
}

static void require(struct rpc *r, uint64_t id, rpc_step *after_read, rpc_step *next)
{
    CHECK(!rpc_is_offloaded(r));
    if (id == NO_LEASE || may_use_any_lease(r)) {
        next(r);
        return;
    }
    r->lease_check.id = id;
    r->lease_check.next = next;
    rpc_get_lease(r, r->lease_check.id, SERVICE_STALE, after_read);
}

void lease_rights_require_for_renewal(struct rpc *r, uint64_t id, rpc_step *next)
{
    require(r, id, after_stale_read_for_renewal, next);
}

void lease_rights_require_for_revocation(struct rpc *r, uint64_t id, rpc_step *next)
{
    require(r, id, after_stale_read, next);
}

void lease_rights_require_for_steps(struct rpc *r, rpc_step *next)
{
    bytes_reset(&r->lease_check.others);
    if (!may_use_any_lease(r))
        collect_leases(bytes_view(&r->txn_steps), &r->lease_check.others);
    require(r, take_lease(&r->lease_check.others), after_stale_read, next);
}

/* The check of one lease takes up to four reads. The first two can only allow:
 *
 *     1. its record, stale           enough for an owner who attaches a key
 *     2. its published keys          for a renewal, or the owner's revocation; waits for nothing
 *     3. its record, linearizable    this member may not have had the grant before
 *     4. its current keys            offloaded, since the store may have to commit first
 *
 * Read the functions from the end upwards. */
#include "etcd/lease/lease_permissions.h"

#include <stdlib.h>

#include "auth/users.h"
#include "base/check.h"
#include "base/text.h"
#include "etcd/limits.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_reads.h"
#include "etcd/rpc/rpc_waits.h"
#include "server/service/service_auth.h"
#include "wire/auth/auth.h"
#include "wire/txn.h"

#define NO_LEASE 0

/* If authentication is disabled, every client has this permission. */
static bool may_use_any_lease(const struct rpc *r)
{
    return users_may(r->api->users, &r->caller.user, PERMISSION_WRITE, ALL_KEYS);
}

/* The value of a lease's record is the name of its owner. */
static bool owns(const struct rpc *r, const struct record *lease)
{
    return record_exists(lease) && view_equal(lease->value, view_of_text(r->caller.user.name));
}

bool lease_permissions_is_ownerless(const struct rpc *r, const struct record *lease)
{
    return record_exists(lease) && lease->value.size == 0 && service_auth_status(r->api->node).is_on;
}

static bool is_of_file(const struct rpc *r, const char *name)
{
    return users_source_of(r->api->users, view_of_text(name)) == USER_OF_FILE;
}

/* Only its keys can give a user access to the lease of another. */
static void note_ownership(struct rpc *r, const struct record *lease)
{
    r->lease_check.is_own = owns(r, lease);
    r->lease_check.needs_key = !r->lease_check.is_own && !lease_permissions_is_ownerless(r, lease);
}

/* ---- by the keys of the lease ---- */

struct key_check {
    struct users *users;
    const struct user *user;
    size_t visited;
    bool is_denied;
    struct bytes ranges; /* after LEASE_SINGLE_KEYS_MAX keys: those that the user may write */
    struct view rest;    /* of `ranges`, which ascend as the keys do */
};

static bool ends_after(const struct auth_permission *range, struct view key)
{
    if (range->end.size == 0)
        return view_compare(range->key, key) >= 0;
    return view_equal(range->end, TXN_END_OF_KEYS) || view_compare(range->end, key) > 0;
}

/* Drops the ranges that end before the key. False: no range has it. */
static bool find_range(struct view *ranges, struct view key, struct auth_permission *range)
{
    for (struct view rest = *ranges; auth_permissions_take(&rest, range); *ranges = rest)
        if (ends_after(range, key))
            return view_compare(range->key, key) <= 0;
    return false;
}

static bool visit_key(void *context, struct view key, struct view *skip_to)
{
    struct key_check *c = context;
    struct auth_permission range;

    if (++c->visited <= LEASE_SINGLE_KEYS_MAX) {
        c->is_denied = !users_may_key(c->users, c->user, PERMISSION_WRITE, key);
        return !c->is_denied;
    }
    if (c->ranges.size == 0) {
        users_list_ranges(c->users, c->user, PERMISSION_WRITE, &c->ranges);
        c->rest = bytes_view(&c->ranges);
    }
    c->is_denied = !find_range(&c->rest, key, &range);
    if (c->is_denied)
        return false;
    *skip_to = range.end;
    return !view_equal(range.end, TXN_END_OF_KEYS);
}

enum lease_keys { KEYS_NONE, KEYS_WRITABLE, KEYS_DENIED };

/* As of r->read_index or later. Valid only if r->result is OK afterwards. */
static enum lease_keys read_keys(struct rpc *r, uint64_t id, const struct user *user, struct budget *budget)
{
    struct key_check c = {.users = r->api->users, .user = user, .ranges.limit = BYTES_NO_LIMIT};
    const struct service_lease_walk walk = {.lease = id, .visit = visit_key, .context = &c};

    service_walk_leased(r->api->node, r->read_index, &walk, budget, r->result);
    bytes_clear(&c.ranges);
    if (c.is_denied)
        return KEYS_DENIED;
    return c.visited > 0 ? KEYS_WRITABLE : KEYS_NONE;
}

/* Since 0.2.0 an owner from the users file keeps its lease, whichever keys an administrator
 * attaches to it. So it loses the lease only together with its last write permission. */
static bool is_writing_owner_of_file(const struct rpc *r)
{
    bytes_auto_t ranges = {.limit = BYTES_NO_LIMIT};

    if (!r->lease_check.is_own || !is_of_file(r, r->caller.user.name))
        return false;
    users_list_ranges(r->api->users, &r->caller.user, PERMISSION_WRITE, &ranges);
    return ranges.size > 0;
}

/* For the lease of r->lease_check; valid as the result of read_keys is. */
static bool keys_allow(struct rpc *r, struct budget *budget)
{
    const enum lease_keys keys = read_keys(r, r->lease_check.id, &r->caller.user, budget);

    if (keys == KEYS_DENIED)
        return is_writing_owner_of_file(r);
    return keys == KEYS_WRITABLE || !r->lease_check.needs_key;
}

/* A store from before the last change of users may lack a key whose permission that has revoked. */
static bool published_keys_allow(struct rpc *r, struct budget *budget)
{
    const struct auth_metadata *auth = &r->result->metadata.auth;

    r->read_index = 0; /* no entry has to be published first */
    if (!keys_allow(r, budget) || r->result->code != SERVICE_OK)
        return false;
    return auth_version(auth->revision, auth->is_on) >= r->execution.users_version;
}

bool lease_permissions_read(struct rpc *r, const struct record *lease, bool *may_use)
{
    CHECK(rpc_is_offloaded(r));
    if (may_use_any_lease(r) || owns(r, lease)) {
        *may_use = true;
        return true;
    }
    r->lease_check.id = record_lease_id(lease->key);
    note_ownership(r, lease);
    *may_use = keys_allow(r, rpc_budget(r));
    return rpc_check_read(r);
}

static bool may_write_new_keys(const struct rpc *r, const struct user *user)
{
    struct view steps = bytes_view(&r->txn_steps);
    struct txn_step step;

    while (txn_take(&steps, &step)) {
        const bool attaches = step.kind == TXN_PUT && step.lease == r->lease_check.id;

        if (attaches && !users_may_key(r->api->users, user, PERMISSION_WRITE, step.key))
            return false;
    }
    return true;
}

/* Whether the owner can renew its lease now, but could not after r->txn_steps. Valid as the result
 * of read_keys is. */
static bool locks_owner_out(struct rpc *r)
{
    const struct view name = bytes_view(&r->lease_check.owner);
    struct user owner = {.is_certified = true}; /* so that it is looked up by name */

    if (name.size == 0 || text_copy(owner.name, sizeof owner.name, name) != 0)
        return false;
    if (is_of_file(r, owner.name) || may_write_new_keys(r, &owner))
        return false;
    return read_keys(r, r->lease_check.id, &owner, rpc_budget(r)) != KEYS_DENIED;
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
    const uint64_t min = count > 0 ? ids[count - 1] : NO_LEASE;

    while (count > 0 && ids[count - 1] == min)
        count--;
    others->size = count * sizeof *ids;
    return min;
}

static void require(struct rpc *r, uint64_t id, rpc_callback *after_read, rpc_callback *next);
static rpc_callback after_stale_read;

static void allow(struct rpc *r)
{
    bytes_reset(&r->fetched);
    require(r, take_lease(&r->lease_check.others), after_stale_read, r->lease_check.next);
}

static void check_keys(struct rpc *r)
{
    bool is_allowed = keys_allow(r, rpc_budget(r));

    if (is_allowed && r->result->code == SERVICE_OK)
        is_allowed = !locks_owner_out(r);
    if (rpc_check_read(r))
        rpc_continue_in_loop(r, is_allowed ? allow : rpc_refuse_lease);
}

static void after_linearizable_read(struct rpc *r)
{
    const struct record *lease = &r->result->found;
    const bool attaches = r->txn_steps.size > 0;

    if (!rpc_check_result(r))
        return;
    /* The request itself finds that a lease is missing, and answers as etcd does. */
    if (!record_exists(lease) || (attaches && owns(r, lease))) {
        allow(r);
        return;
    }
    note_ownership(r, lease);
    bytes_reset(&r->lease_check.owner);
    bytes_append(&r->lease_check.owner, lease->value.data, lease->value.size);
    rpc_offload(r, check_keys); /* the read has served as the barrier */
}

static void read_linearizably(struct rpc *r)
{
    rpc_get_lease(r, r->lease_check.id, SERVICE_CAUGHT_UP, after_linearizable_read);
}

static void check_published_keys_in_pool(struct rpc *r)
{
    const bool is_allowed = published_keys_allow(r, rpc_budget(r));

    if (rpc_check_read(r))
        rpc_continue_in_loop(r, is_allowed ? allow : read_linearizably);
}

static void check_published_keys(struct rpc *r)
{
    struct budget budget = budget_unlimited();

    budget.work_max = LEASE_LOOP_WORK_MAX;
    note_ownership(r, &r->result->found);
    if (published_keys_allow(r, &budget))
        allow(r);
    else if (budget_is_exceeded(&budget))
        rpc_offload(r, check_published_keys_in_pool);
    else
        read_linearizably(r);
}

static void after_stale_read_for_renewal(struct rpc *r)
{
    if (rpc_check_result(r))
        check_published_keys(r);
}

static void after_stale_read_for_revocation(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    if (owns(r, &r->result->found))
        check_published_keys(r);
    else
        read_linearizably(r);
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

static void require(struct rpc *r, uint64_t id, rpc_callback *after_read, rpc_callback *next)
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

void lease_permissions_require_for_renewal(struct rpc *r, uint64_t id, rpc_callback *next)
{
    require(r, id, after_stale_read_for_renewal, next);
}

void lease_permissions_require_for_revocation(struct rpc *r, uint64_t id, rpc_callback *next)
{
    require(r, id, after_stale_read_for_revocation, next);
}

void lease_permissions_require_for_txn(struct rpc *r, rpc_callback *next)
{
    bytes_reset(&r->lease_check.others);
    if (!may_use_any_lease(r))
        collect_leases(bytes_view(&r->txn_steps), &r->lease_check.others);
    require(r, take_lease(&r->lease_check.others), after_stale_read, next);
}

/* A lease is a record in the store, apart from the keys of clients (wire/record.h).
 * The record has a time to live, so the leader keeps a countdown for it as for any such key. Its
 * value is the name of the user who asked for the lease.
 *
 * The functions of a method stand together; read them from the handler upwards. A handler does not
 * block: it begins a wait, and names the function after_... that the event loop calls when the wait
 * is over (rpc.h). If only the leader can go on, rpc_check_result forwards the request there, and
 * the leader's handler answers it.
 *
 * The functions build_..._txn encode a transaction of the store (wire/txn.h) into r->txn_steps. */
#include "etcd/lease/lease.h"

#include <sys/param.h>

#include "auth/users.h"
#include "base/check.h"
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
#include "wire/entry.h"
#include "wire/record.h"
#include "wire/txn.h"
#include "wire/txn_output.h"

#define MS_PER_S 1000

#define NO_ID           0    /* no lease has it; in a grant it asks the member to choose an id */
#define TTL_OF_NO_LEASE (-1) /* the response of LeaseTimeToLive if the lease does not exist */

/* The full time to live of the lease that the last wait has read or renewed. 0: there is no such
 * lease. */
static int64_t granted_ttl_s(const struct rpc *r)
{
    if (r->result->code != SERVICE_OK)
        return 0;
    return (int64_t)r->result->found.ttl_ms / MS_PER_S;
}

/* ---- LeaseGrant ---- */

static void after_grant(struct rpc *r)
{
    const struct etcd_grant_request *granted = &r->request.grant;

    if (!rpc_check_result(r))
        return;
    if (r->result->code == SERVICE_CONDITION_FAILED) {
        rpc_fail(r, GRPC_PRECONDITION, "lease already exists");
        return;
    }
    rpc_respond(r, &(struct etcd_lease_response){.ID = granted->ID, .TTL = granted->TTL});
}

/* A key that got its time to live from the HTTP API shows its revision as its lease. Revisions are
 * less than ENTRY_POSITION_LIMIT, 2^62, so the id is chosen from the 2^62 numbers above them. These
 * are all positive as an int64_t, as clients expect. */
static int64_t choose_id(struct rpc *r)
{
    return (int64_t)(ENTRY_POSITION_LIMIT + rpc_unique_number(r) % ENTRY_POSITION_LIMIT);
}

/* The transaction: if the lease has no record, then put one. An absent key has the revision 0. */
static void build_grant_txn(struct rpc *r, const struct etcd_grant_request *q)
{
    uint8_t key_buffer[RECORD_LEASE_KEY_SIZE];
    const struct view key = record_lease_key((uint64_t)q->ID, key_buffer);
    const struct txn_step if_absent = {.kind = TXN_COMPARE,
                                       .key = key,
                                       .is_lease = true,
                                       .target = TXN_REVISION,
                                       .relation = TXN_EQUAL,
                                       .operand = 0,
                                       .skip = TXN_SKIP_REST};
    const struct txn_step put = {.kind = TXN_PUT,
                                 .key = key,
                                 .is_lease = true,
                                 .value = view_of_text(r->caller.user.name),
                                 .ttl_ms = (uint64_t)q->TTL * MS_PER_S};

    CHECK(q->ID != NO_ID);
    CHECK(q->TTL >= LEASE_TTL_MIN_S);
    CHECK(q->TTL <= LEASE_TTL_MAX_S);
    txn_append(&r->txn_steps, &if_absent);
    txn_append(&r->txn_steps, &put);
}

void lease_handle_grant(struct rpc *r)
{
    struct etcd_grant_request *q = &r->request.grant;

    if (q->TTL > LEASE_TTL_MAX_S) {
        rpc_fail(r, GRPC_OUT_OF_RANGE, "too large lease TTL");
        return;
    }
    /* The decoded request takes what the member chooses, so that after_grant finds it there. A
     * request that is forwarded goes as it came, and the leader chooses again. */
    q->TTL = MAX(q->TTL, LEASE_TTL_MIN_S);
    if (q->ID == NO_ID)
        q->ID = choose_id(r);
    build_grant_txn(r, q);
    rpc_write_txn(r, after_grant);
}

/* ---- LeaseRevoke ---- */

/* The comparisons of its transaction, in their order. */
enum { COMPARISON_EXISTS, COMPARISON_IS_OWNER };

static void after_revoke(struct rpc *r)
{
    const struct command_failures *failed = &r->result->applied.failed;

    if (!rpc_check_result(r))
        return;
    if (command_failures_has(failed, COMPARISON_EXISTS)) {
        rpc_fail(r, GRPC_NOT_FOUND, LEASE_NOT_FOUND);
        return;
    }
    if (command_failures_has(failed, COMPARISON_IS_OWNER)) {
        rpc_refuse_lease(r);
        return;
    }
    rpc_respond(r, NULL);
}

/* A revocation deletes keys, so only a user who may write all keys may revoke the lease of another.
 * If authentication is disabled, every client has this permission. */
static bool may_revoke_any_lease(const struct rpc *r)
{
    return users_may(r->api->users, &r->caller.user, PERMISSION_WRITE, ALL_KEYS);
}

/* The transaction: if the lease has a record, and if that names this owner, then delete it. The
 * store deletes the keys of a lease together with its record. */
static void build_revoke_txn(struct rpc *r, uint64_t id, const char *owner)
{
    uint8_t key_buffer[RECORD_LEASE_KEY_SIZE];
    const struct view key = record_lease_key(id, key_buffer);
    const struct txn_step if_exists = {.kind = TXN_COMPARE,
                                       .key = key,
                                       .is_lease = true,
                                       .target = TXN_REVISION,
                                       .relation = TXN_GREATER,
                                       .operand = 0,
                                       .skip = TXN_SKIP_REST};
    const struct txn_step if_owner = {.kind = TXN_COMPARE,
                                      .key = key,
                                      .is_lease = true,
                                      .target = TXN_VALUE,
                                      .relation = TXN_EQUAL,
                                      .value = view_of_text(owner),
                                      .skip = TXN_SKIP_REST};
    const struct txn_step erase = {.kind = TXN_DELETE, .key = key, .is_lease = true};

    CHECK(id != NO_ID);
    txn_append(&r->txn_steps, &if_exists);
    if (!may_revoke_any_lease(r))
        txn_append(&r->txn_steps, &if_owner);
    txn_append(&r->txn_steps, &erase);
}

static void revoke_lease_of(struct rpc *r, const char *owner)
{
    build_revoke_txn(r, (uint64_t)r->request.lease.ID, owner);
    rpc_write_txn(r, after_revoke);
}

static void revoke_ownerless(struct rpc *r)
{
    revoke_lease_of(r, "");
}

static void revoke_own(struct rpc *r)
{
    revoke_lease_of(r, r->caller.user.name);
}

static void after_owner_read(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    if (lease_permissions_is_ownerless(r, &r->result->found))
        lease_permissions_require_for_revocation(r, (uint64_t)r->request.lease.ID, revoke_ownerless);
    else
        lease_permissions_require_for_revocation(r, (uint64_t)r->request.lease.ID, revoke_own);
}

void lease_handle_revoke(struct rpc *r)
{
    const uint64_t id = (uint64_t)r->request.lease.ID;

    /* No lease has this id, and the store refuses its key in a step for one key. */
    if (id == NO_ID) {
        rpc_fail(r, GRPC_NOT_FOUND, LEASE_NOT_FOUND);
        return;
    }
    /* A stale read will do: a member that has applied the authentication setting has the grants
     * before it. */
    if (may_revoke_any_lease(r))
        revoke_own(r);
    else
        rpc_get_lease(r, id, SERVICE_STALE, after_owner_read);
}

/* ---- LeaseKeepAlive ---- */

/* A lease that does not exist is no error, because that would end the stream, on which the client
 * may renew other leases, too. Its response has the time to live 0. */
static void after_renewal(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    rpc_respond(r, &(struct etcd_lease_response){.ID = r->request.lease.ID, .TTL = granted_ttl_s(r)});
}

/* A renewal starts the leader's countdown again. It needs the leader as a write does, but only
 * that of a long time adds an entry to the log (server/state/countdowns.h). */
static void renew(struct rpc *r)
{
    uint8_t key_buffer[RECORD_LEASE_KEY_SIZE];
    const struct view key = record_lease_key((uint64_t)r->request.lease.ID, key_buffer);
    const struct service_write renewal = {.op = SERVICE_RENEW, .key = key, .is_lease = true};

    rpc_write(r, &renewal, after_renewal);
}

void lease_handle_keep_alive(struct rpc *r)
{
    lease_permissions_require_for_renewal(r, (uint64_t)r->request.lease.ID, renew);
}

/* ---- LeaseTimeToLive ---- */

/* Adds the keys of the lease to the response that after_lease_read has begun. A refusal discards
 * that response, so a user who may not read one of the keys learns none of them. */
static void append_leased_keys(struct rpc *r)
{
    struct txn_item item;
    struct view output;

    CHECK(rpc_is_offloaded(r));
    if (!rpc_read_leased(r, (uint64_t)r->request.lease.ID) || !rpc_claim_response(r, r->fetched.size))
        return;
    output = bytes_view(&r->fetched);
    while (txn_output_take(&output, &item) && item.kind == TXN_ITEM_RECORD) {
        if (!users_may_key(r->api->users, &r->caller.user, PERMISSION_READ, item.record.key)) {
            bytes_clear(&r->response);
            rpc_continue_in_loop(r, rpc_refuse_lease);
            return;
        }
        request_notes_read(&r->stats.notes, r->api->options.audit_reads, (struct key_span){.key = item.record.key});
        /* In protobuf, a list grows by one item each time that its field is encoded. */
        pb_encode(&r->response, etcd_lease_response, &(struct etcd_lease_response){.keys = item.record.key});
    }
}

static void after_lease_read(struct rpc *r)
{
    const struct etcd_lease_request *q = &r->request.lease;
    const int64_t granted_s = granted_ttl_s(r);
    uint64_t left_ms = 0;

    if (!rpc_check_result(r))
        return;
    if (granted_s == 0) {
        rpc_respond(r, &(struct etcd_lease_response){.ID = q->ID, .TTL = TTL_OF_NO_LEASE});
        return;
    }

    /* Only the leader has the countdown. Another member gets SERVICE_NOT_LEADER here, and
     * rpc_check_result, which looks at r->result->code, then forwards the request. */
    r->result->code = service_time_left(r->api->node, &r->result->found, &left_ms);
    if (!rpc_check_result(r))
        return;
    rpc_respond(
        r, &(struct etcd_lease_response){.ID = q->ID, .TTL = (int64_t)left_ms / MS_PER_S, .grantedTTL = granted_s});

    /* A lease may have any number of keys, so the event loop does not read them itself. The
     * response leaves when append_leased_keys has returned. */
    if (q->keys)
        rpc_offload(r, append_leased_keys);
}

void lease_handle_time_to_live(struct rpc *r)
{
    rpc_get_lease(r, (uint64_t)r->request.lease.ID, SERVICE_WITH_RENEWALS, after_lease_read);
}

/* ---- LeaseLeases ---- */

/* The key of NO_ID sorts before those of all leases. */
static void build_list_txn(struct rpc *r)
{
    uint8_t key_buffer[RECORD_LEASE_KEY_SIZE];
    const struct txn_step read = {.kind = TXN_READ,
                                  .key = record_lease_key(NO_ID, key_buffer),
                                  .is_lease = true,
                                  .end = TXN_END_OF_KEYS,
                                  .limit = TXN_NO_LIMIT,
                                  .with_values = true};

    txn_append(&r->txn_steps, &read);
}

/* Appends those of the records that the user may use. False: as for lease_permissions_read. */
static bool append_leases(struct rpc *r, struct view records)
{
    const struct pb_field *leases = pb_field(etcd_leases_response, "leases");
    struct txn_item item;

    while (txn_output_take(&records, &item) && item.kind == TXN_ITEM_RECORD) {
        const uint64_t id = record_lease_id(item.record.key);
        const struct etcd_lease_request listed = {.ID = (int64_t)id};
        bool may_use = false;

        if (!lease_permissions_read(r, &item.record, &may_use))
            return false;
        if (may_use)
            pb_nest(&r->response, leases, &listed);
    }
    return true;
}

static void list_leases(struct rpc *r)
{
    CHECK(rpc_is_offloaded(r));
    if (!rpc_read_txn(r))
        return;
    if (append_leases(r, bytes_view(&r->fetched)))
        rpc_respond(r, NULL); /* adds the header */
    else
        bytes_clear(&r->response);
}

/* After the barrier this member's store has every lease that was granted before the request came.
 * There may be many, so the event loop does not read them itself. */
static void after_list_barrier(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    build_list_txn(r);
    rpc_offload(r, list_leases);
}

void lease_handle_leases(struct rpc *r)
{
    rpc_barrier(r, SERVICE_LINEARIZABLE, after_list_barrier);
}

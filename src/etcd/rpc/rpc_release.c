#include "etcd/rpc/rpc_release.h"

#include <string.h>
#include <sys/param.h>

#include "auth/throttle.h"
#include "base/check.h"
#include "etcd/message/kv_op.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_private.h"
#include "etcd/rpc/rpc_rate_limits.h"
#include "etcd/rpc/rpc_waits.h"
#include "server/service/service_auth.h"
#include "wire/protobuf.h"
#include "wire/record.h"

/* ---- requests that may be releases ---- */

struct release {
    uint64_t lease; /* to revoke; 0: it deletes `key` */
    struct view key;
    struct etcd_compare condition; /* on `key`; its own key is empty if there is no condition */
};

static bool parse_delete(const struct etcd_delete_request *q, struct release *out)
{
    out->key = q->key;
    return q->range_end.size == 0;
}

/* Patroni and Go's concurrency package send: if the key is still mine, delete it. */
static bool parse_txn(struct etcd_txn_request q, struct release *out)
{
    struct etcd_compare *condition = &out->condition;
    struct view item;
    struct kv_op op;

    if (!pb_take(&q.success, &item) || kv_op_decode(item, &op) != 0)
        return false;
    if (op.kind != KV_OP_DELETE || !parse_delete(&op.request.erase, out))
        return false;
    if (pb_take(&q.success, &item) || pb_take(&q.failure, &item))
        return false;
    if (!pb_take(&q.compare, &item))
        return true;
    if (!pb_decode(etcd_compare, item, condition) || pb_take(&q.compare, &item))
        return false;
    return condition->result == ETCD_EQUAL && view_equal(condition->key, out->key) && condition->range_end.size == 0;
}

static bool parse_resign(const struct etcd_proclaim_request *q, struct release *out)
{
    struct etcd_leader_key leader;

    if (!pb_decode(etcd_leader_key, q->leader, &leader))
        return false;
    out->key = leader.key;
    out->condition =
        (struct etcd_compare){.key = leader.key, .target = ETCD_TARGET_CREATE, .create_revision = leader.rev};
    return true;
}

static bool decodes_as(const struct rpc *r, const char *gateway_path, union rpc_request *out)
{
    if (strcmp(r->method->gateway_path, gateway_path) != 0)
        return false;
    return pb_decode(r->method->request, bytes_view(&r->request_bytes), out);
}

static bool parse_release(const struct rpc *r, struct release *out)
{
    union rpc_request q;

    *out = (struct release){};
    if (decodes_as(r, "kv/deleterange", &q))
        return parse_delete(&q.erase, out);
    if (decodes_as(r, "kv/txn", &q))
        return parse_txn(q.txn, out);
    if (decodes_as(r, "election/resign", &q))
        return parse_resign(&q.proclaim, out);
    if (decodes_as(r, "lock/unlock", &q)) {
        out->key = q.unlock.key;
        return true;
    }
    if (decodes_as(r, "lease/revoke", &q)) {
        out->lease = (uint64_t)q.lease.ID;
        return true;
    }
    return false;
}

/* Without the permission checks, the kind of refusal would reveal something about the key. */
static bool may_be_release(const struct rpc *r)
{
    struct release release;

    if (!parse_release(r, &release))
        return false;
    if (release.lease != 0)
        return true;
    if (release.key.size == 0 || release.key.size > COMMAND_KEY_MAX)
        return false;
    if (release.condition.key.size > 0 && !users_may_key(r->api->users, &r->caller.user, PERMISSION_READ, release.key))
        return false;
    return users_may_key(r->api->users, &r->caller.user, PERMISSION_WRITE, release.key);
}

/* ---- whether they will release something ---- */

static bool comparison_holds(const struct etcd_compare *q, const struct record *key)
{
    if (q->key.size == 0)
        return true;
    switch (q->target) {
    case ETCD_TARGET_VERSION:
        return (uint64_t)q->version == MAX(key->version, 1);
    case ETCD_TARGET_CREATE:
        return (uint64_t)q->create_revision == (key->created != 0 ? key->created : key->revision);
    case ETCD_TARGET_MOD:
        return (uint64_t)q->mod_revision == key->revision;
    case ETCD_TARGET_VALUE:
        return view_equal(q->value, key->value);
    case ETCD_TARGET_LEASE:
        return key->lease != 0 && (uint64_t)q->lease == key->lease;
    default:
        return false;
    }
}

/* The value of a lease is its owner's name. The handler checks an ownerless lease by its keys. */
static bool may_revoke(const struct rpc *r, const struct record *lease)
{
    if (view_equal(lease->value, view_of_text(r->caller.user.name)))
        return true;
    if (lease->value.size == 0 && service_auth_status(r->api->node).is_on)
        return true;
    return users_may(r->api->users, &r->caller.user, PERMISSION_WRITE, ALL_KEYS);
}

static bool is_release(const struct rpc *r, const struct release *release, const struct record *found)
{
    if (!record_exists(found))
        return false;
    if (release->lease != 0)
        return may_revoke(r, found);
    return record_expires(found) && comparison_holds(&release->condition, found);
}

static bool take_release(struct rpc *r, const struct record *found)
{
    struct release release;

    CHECK(parse_release(r, &release));
    if (!is_release(r, &release, found))
        return false;
    const struct throttled_release counted = {release.key, release.lease != 0 ? release.lease : found->revision,
                                              r->request_bytes.size};
    return throttle_take_release(r->api->throttle, throttled_user_of(r->api->users, &r->caller.user), counted,
                                 r->api->loop->now_ms);
}

/* A flood of limited requests must hold no memory while it waits. */
static void refuse(struct rpc *r)
{
    r->stats.is_decoded = false;
    bytes_clear(&r->request_bytes);
    bytes_clear(&r->fetched);
    rpc_switch_time(r, TIME_QUEUE);
    rpc_begin_wait(r, &rpc_rate_limits_wait);
}

static void admit_if_release(struct rpc *r)
{
    const bool has_read = r->result->code == SERVICE_OK || r->result->code == SERVICE_NOT_FOUND;

    if (has_read && !take_release(r, &r->result->found)) {
        refuse(r);
        return;
    }
    r->stats.exceeded_limit.kind = LIMIT_NONE;
    if (rpc_check_result(r))
        rpc_handle_again(r);
}

/* The read is linearizable, because a follower may not have applied the lock yet. */
void rpc_release_admit(struct rpc *r)
{
    struct release release;

    if (!may_be_release(r)) {
        refuse(r);
        return;
    }
    CHECK(parse_release(r, &release));
    if (release.lease != 0)
        rpc_get_lease(r, release.lease, SERVICE_CAUGHT_UP, admit_if_release);
    else
        rpc_get(r, release.key, SERVICE_CAUGHT_UP, admit_if_release);
}

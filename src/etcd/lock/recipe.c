#include "etcd/lock/recipe.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "etcd/kv/kv_check.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_waits.h"
#include "wire/protobuf.h"
#include "wire/txn.h"

/* ---- keys ---- */

bool recipe_may(struct rpc *r, const struct recipe_keys *keys, enum permission_type permission)
{
    const struct view prefix = bytes_view(&keys->prefix), end = bytes_view(&keys->end);

    return rpc_may(r, PERMISSION_READ, prefix, end) &&
           (permission == PERMISSION_READ || rpc_may(r, permission, prefix, end));
}

bool recipe_keys_init(struct recipe_keys *out, struct rpc *r, struct view name, enum permission_type permission)
{
    struct txn_step as_key = {.kind = TXN_READ};

    *out = (struct recipe_keys){.prefix.limit = BYTES_NO_LIMIT, .end.limit = BYTES_NO_LIMIT};
    bytes_append(&out->prefix, name.data, name.size);
    bytes_append_char(&out->prefix, '/');
    bytes_append(&out->end, name.data, name.size);
    bytes_append_char(&out->end, '/' + 1);
    as_key.key = bytes_view(&out->prefix);
    if (kv_check_sizes(r, &as_key) && recipe_may(r, out, permission))
        return true;
    recipe_keys_clear(out);
    return false;
}

void recipe_keys_clear(struct recipe_keys *keys)
{
    bytes_clear(&keys->prefix);
    bytes_clear(&keys->end);
}

/* ---- messages ---- */

void recipe_encode_first_request(struct bytes *request, const struct recipe_keys *keys)
{
    const struct etcd_range_request first = {.key = bytes_view(&keys->prefix),
                                             .range_end = bytes_view(&keys->end),
                                             .sort_target = ETCD_BY_CREATE,
                                             .sort_order = ETCD_SORT_ASCEND,
                                             .limit = 1};

    pb_encode(request, etcd_range_request, &first);
}

struct view recipe_first_of(struct view range_response)
{
    struct etcd_range_response range;
    struct view first;

    CHECK(pb_decode(etcd_range_response, range_response, &range)); /* this member has made it */
    if (!pb_take(&range.kvs, &first))
        return view_of_text("");
    return first;
}

void recipe_if(struct bytes *txn, const struct etcd_compare *condition)
{
    pb_nest(txn, pb_field(etcd_txn_request, "compare"), condition);
}

void recipe_then(struct bytes *txn, const char *op, const void *request)
{
    const size_t opened = pb_open(txn, pb_field(etcd_txn_request, "success"));

    pb_nest(txn, pb_field(etcd_request_op, op), request);
    pb_close(txn, opened);
}

/* ---- outcomes ---- */

/* etcd passes every error of its inner requests on with the status 2. raftd keeps the statuses on
 * which clients try again or log in, and that of a missing permission. */
static enum grpc_status status_for_client(const struct internal_request_outcome *inner)
{
    if (strcmp(inner->error, "etcdserver: " ETCD_NO_TOKEN) == 0)
        return inner->status;
    if (inner->status == GRPC_INVALID || inner->status == GRPC_NOT_FOUND)
        return GRPC_UNKNOWN;
    return inner->status;
}

bool recipe_check_outcome(struct rpc *r, const struct internal_request_outcome *outcome)
{
    if (outcome->status != GRPC_OK) {
        rpc_fail_without_prefix(r, status_for_client(outcome), outcome->error);
        return false;
    }
    r->header = outcome->header;
    return true;
}

/* ---- a method that is a single internal request ---- */

struct relay {
    struct rpc *rpc;
    struct internal_request internal_request;
    recipe_respond *respond;
};

static void free_relay(struct rpc *r)
{
    struct relay *relay = r->kept;

    internal_request_clear(&relay->internal_request);
    stopwatch_split(&r->stats.stopwatch, TIME_QUEUE, &relay->internal_request.spent);
    free(relay);
}

static void after_relayed(void *owner, const struct internal_request_outcome *outcome)
{
    struct relay *relay = owner;

    if (recipe_check_outcome(relay->rpc, outcome))
        relay->respond(relay->rpc, outcome->response);
    rpc_resume(relay->rpc);
}

void recipe_relay(struct rpc *r, const char *grpc_path, struct bytes *request, recipe_respond *respond)
{
    static const struct rpc_hooks hooks = {.end = free_relay};
    struct relay *relay = xmalloc(sizeof *relay);

    relay->rpc = r;
    relay->respond = respond;
    internal_request_init(&relay->internal_request, r, relay);
    relay->internal_request.request = bytes_move(request);
    internal_request_begin(&relay->internal_request, grpc_path, after_relayed);
    r->execution.writes = true; /* only the internal request can say that nothing was applied */
    rpc_keep(r, &hooks, relay);
    rpc_suspend(r);
}

void recipe_respond_with_header(struct rpc *r, struct view)
{
    rpc_respond(r, NULL);
}

/*     grant ---> put the key ---> look ---> it is the first: answer
 *   (lease 0)                     ^  |
 *                                 |  v
 *                   watch its own key, and the one that was created just before it
 *
 * The watches only say when to look again, so each verdict is from one linearizable read. A key
 * that goes wakes one waiter, however many there are.
 *
 * If the rpc ends without a response, the candidate outlives it to withdraw its key. By then its
 * client may have asked again with the same lease, at any member, and may hold the lock by that
 * very key. So each call puts the key even if it exists, which keeps its create_revision, and
 * withdraws it only if its mod_revision is still that of this put.
 *
 * Read the functions from the end upwards. */
#include "etcd/lock/candidate.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/lock/key_watch.h"
#include "etcd/lock/recipe.h"
#include "etcd/rpc/internal_request.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_waits.h"
#include "front/http.h"
#include "wire/protobuf.h"

struct candidate {
    struct rpc *rpc; /* NULL: it has ended, and with it the views of `asked` */
    struct candidacy asked;
    struct recipe_keys keys;
    struct bytes key;
    int64_t created;      /* the create_revision of the key, as last seen */
    int64_t put_revision; /* of this call's put */
    bool is_putting;
    /* This call has made the key, or has seen it wait. Else it may be that of a lock which the
     * client holds already. */
    bool must_withdraw;
    bool keeps_place; /* its rpc has ended only because this member stops */
    struct internal_request internal_request;
    struct key_watch own, ahead;
};

/* ---- the end ---- */

static void free_candidate(struct candidate *c)
{
    internal_request_clear(&c->internal_request);
    recipe_keys_clear(&c->keys);
    bytes_clear(&c->key);
    free(c);
}

/* If it has failed, the key goes with its lease. */
static void after_withdrawal(void *candidate, const struct internal_request_outcome *)
{
    free_candidate(candidate);
}

static void leave(struct candidate *c)
{
    const struct view key = bytes_view(&c->key);

    CHECK(c->rpc == NULL);
    if (!c->must_withdraw || c->keeps_place) {
        free_candidate(c);
        return;
    }
    internal_request_clear(&c->internal_request);
    recipe_if(&c->internal_request.request,
              &(struct etcd_compare){.key = key, .target = ETCD_TARGET_MOD, .mod_revision = c->put_revision});
    recipe_then(&c->internal_request.request, "request_delete_range", &(struct etcd_delete_request){.key = key});
    internal_request_begin(&c->internal_request, PATH_OF_TXN, after_withdrawal);
    c->internal_request.until_ms += LOCK_WITHDRAWAL_RETRY_LIMIT_MS - INTERNAL_REQUEST_RETRY_LIMIT_MS;
}

static void on_rpc_ended(struct rpc *r)
{
    struct candidate *c = r->kept;

    c->rpc = NULL;
    /* A member that stops takes no more writes. The key waits for the client's next call. */
    c->keeps_place = r->status == GRPC_UNAVAILABLE && atomic_load(&r->api->http->stage) != HTTP_SERVING;
    key_watch_close(&c->own);
    key_watch_close(&c->ahead);
    if (c->is_putting)
        c->internal_request.until_ms = 0; /* after_put leaves, once it knows of the key */
    else
        leave(c);
}

/* ---- looking ---- */

/* Takes the next response of the Txn, and its first key. False: it has none. */
static bool take_key(struct view *responses, struct etcd_key_value *out)
{
    struct etcd_response_op op;
    struct view item, first;

    /* This member has made these messages. */
    CHECK(pb_take(responses, &item));
    CHECK(pb_decode(etcd_response_op, item, &op));
    first = recipe_first_of(op.response_range);
    CHECK(pb_decode(etcd_key_value, first, out));
    return first.size > 0;
}

static void win(struct candidate *c)
{
    const struct etcd_leader_key won = {
        .name = c->asked.name, .key = bytes_view(&c->key), .rev = c->created, .lease = c->asked.lease};

    c->must_withdraw = false;
    c->asked.respond(c->rpc, &won);
    rpc_resume(c->rpc);
}

static void lose_key(struct candidate *c)
{
    c->must_withdraw = false;
    rpc_fail_without_prefix(c->rpc, GRPC_UNKNOWN, c->asked.error_without_key);
    rpc_resume(c->rpc);
}

static void look(struct candidate *c);

static void after_check(void *candidate, const struct internal_request_outcome *outcome)
{
    struct candidate *c = candidate;
    struct etcd_txn_response txn;
    struct etcd_key_value own, ahead;

    if (!recipe_check_outcome(c->rpc, outcome)) {
        rpc_resume(c->rpc);
        return;
    }
    CHECK(pb_decode(etcd_txn_response, outcome->response, &txn));
    if (!take_key(&txn.responses, &own)) {
        lose_key(c);
    } else if (own.create_revision != c->created) { /* by a restore, or by another call */
        c->created = own.create_revision;
        look(c);
    } else if (!take_key(&txn.responses, &ahead)) {
        win(c);
    } else {
        c->must_withdraw = true;
        key_watch_open(&c->own, own.key, NO_KEY, outcome->index);
        key_watch_open(&c->ahead, ahead.key, NO_KEY, outcome->index);
    }
}

static void look(struct candidate *c)
{
    const struct etcd_range_request own = {.key = bytes_view(&c->key), .keys_only = true};
    /* No change has the revision 1, so the bound is never 0, which would mean none. */
    const struct etcd_range_request ahead = {.key = bytes_view(&c->keys.prefix),
                                             .range_end = bytes_view(&c->keys.end),
                                             .max_create_revision = c->created - 1,
                                             .sort_target = ETCD_BY_CREATE,
                                             .sort_order = ETCD_SORT_DESCEND,
                                             .limit = 1,
                                             .keys_only = true};

    recipe_then(&c->internal_request.request, "request_range", &own);
    recipe_then(&c->internal_request.request, "request_range", &ahead);
    internal_request_begin(&c->internal_request, PATH_OF_TXN, after_check);
}

static void on_watch_due(struct key_watch *w)
{
    struct candidate *c = w->owner;
    struct record set;
    const enum key_watch_result news = key_watch_next(w, &set);

    if (news == KEY_WATCH_NONE || news == KEY_WATCH_SET)
        return;
    key_watch_close(&c->own);
    key_watch_close(&c->ahead);
    look(c);
}

/* ---- the key ---- */

/* The response is the leader's. If it does not decode, the look finds the create_revision. */
static void note_put(struct candidate *c, const struct internal_request_outcome *outcome)
{
    struct etcd_put_response put;

    c->put_revision = outcome->header.revision;
    c->created = c->put_revision;
    if (pb_decode(etcd_put_response, outcome->response, &put) && put.prev_kv.data == NULL)
        c->must_withdraw = true;
}

static void after_put(void *candidate, const struct internal_request_outcome *outcome)
{
    struct candidate *c = candidate;

    c->is_putting = false;
    if (outcome->status == GRPC_OK)
        note_put(c, outcome);
    if (c->rpc == NULL)
        leave(c);
    else if (recipe_check_outcome(c->rpc, outcome))
        look(c);
    else
        rpc_resume(c->rpc);
}

static void put_key(struct candidate *c)
{
    const int64_t lease = c->asked.lease;
    struct etcd_put_request put = {.value = c->asked.value, .lease = lease, .prev_kv = true};

    bytes_append(&c->key, c->keys.prefix.data, c->keys.prefix.size);
    if (lease < 0) /* as Go prints it */
        bytes_printf(&c->key, "-%" PRIx64, -(uint64_t)lease);
    else
        bytes_printf(&c->key, "%" PRIx64, (uint64_t)lease);
    put.key = bytes_view(&c->key);
    pb_encode(&c->internal_request.request, etcd_put_request, &put);
    c->is_putting = true;
    internal_request_begin(&c->internal_request, PATH_OF_PUT, after_put);
}

/* ---- the beginning ---- */

static void after_grant(void *candidate, const struct internal_request_outcome *outcome)
{
    struct candidate *c = candidate;
    struct etcd_lease_response granted;

    if (!recipe_check_outcome(c->rpc, outcome) ||
        !rpc_decode(c->rpc, etcd_lease_response, outcome->response, &granted)) {
        rpc_resume(c->rpc);
        return;
    }
    c->asked.lease = granted.ID;
    put_key(c);
}

static void grant_lease(struct candidate *c)
{
    pb_encode(&c->internal_request.request, etcd_grant_request, &(struct etcd_grant_request){.TTL = LOCK_OWN_LEASE_S});
    internal_request_begin(&c->internal_request, PATH_OF_GRANT, after_grant);
}

/* The permission can be taken away at any time. */
static void check_permission(struct rpc *r)
{
    const struct candidate *c = r->kept;

    (void)recipe_may(r, &c->keys, PERMISSION_WRITE);
}

void candidate_begin(struct rpc *r, const struct candidacy *asked)
{
    static const struct rpc_hooks hooks = {.tick = check_permission, .end = on_rpc_ended};
    struct recipe_keys keys;
    struct candidate *c = NULL;

    if (!recipe_keys_init(&keys, r, asked->name, PERMISSION_WRITE))
        return;
    c = xmalloc(sizeof *c);
    *c = (struct candidate){.rpc = r, .asked = *asked, .keys = keys, .key.limit = BYTES_NO_LIMIT};
    c->own = (struct key_watch){.watches = &r->api->watches, .on_due = on_watch_due, .owner = c};
    c->ahead = c->own;
    internal_request_init(&c->internal_request, r, c);
    rpc_keep(r, &hooks, c);
    rpc_suspend(r);
    if (asked->lease == 0)
        grant_lease(c);
    else
        put_key(c);
}

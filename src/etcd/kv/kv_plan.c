#include "etcd/kv/kv_plan.h"

#include <stdint.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "etcd/kv/kv_check.h"
#include "etcd/kv/kv_duplicates.h"
#include "etcd/kv/kv_response.h"
#include "etcd/limits.h"
#include "etcd/message/key_range.h"
#include "etcd/message/kv_op.h"
#include "etcd/rpc/rpc_fail.h"
#include "wire/command.h"
#include "wire/txn.h"

#define TOO_MANY "too many operations in txn request"

/* The steps are collected before they are encoded, because a skip gets its length only when the
 * steps that it leaves out are known. */
struct plan {
    struct rpc *rpc;
    struct bytes steps; /* an array of struct planned_txn_step */
    unsigned count;
    unsigned depth;  /* the Txns around the one that is being planned */
    unsigned costly; /* steps, see ETCD_TXN_COSTLY_MAX */
    struct kv_needs needs;
};

/* ---- the list of steps ---- */

static unsigned most_steps(const struct rpc *r)
{
    return MAX(ETCD_TXN_STEPS_MIN, ETCD_TXN_STEPS_AN_ITEM * r->api->options.max_txn_ops);
}

static struct plan plan_begin(struct rpc *r)
{
    return (struct plan){.rpc = r, .steps.limit = most_steps(r) * sizeof(struct planned_txn_step)};
}

/* Valid until the next step is added. */
static struct planned_txn_step *step_at(const struct plan *p, unsigned position)
{
    struct planned_txn_step *steps = (void *)p->steps.data;

    CHECK(position < p->count);
    return &steps[position];
}

static bool encode_steps(const struct plan *p)
{
    struct rpc *r = p->rpc;

    for (unsigned i = 0; i < p->count; i++)
        txn_append(&r->txn_steps, &step_at(p, i)->step);
    if (r->txn_steps.size > COMMAND_PART_MAX) {
        rpc_fail(r, GRPC_INVALID, KV_TOO_LARGE);
        return false;
    }
    return true;
}

/* Hands the steps to the rpc unless that has failed, and frees the plan. */
static bool plan_end(struct plan *p, bool is_complete)
{
    bool is_encoded = false;

    if (is_complete)
        is_encoded = encode_steps(p);
    bytes_clear(&p->steps);
    return is_encoded;
}

static bool is_write(const struct txn_step *step)
{
    return step->kind == TXN_PUT || step->kind == TXN_DELETE;
}

static bool append_step(struct plan *p, const struct txn_step *step)
{
    const struct planned_txn_step planned = {.step = *step};

    if (p->count == most_steps(p->rpc)) {
        rpc_fail(p->rpc, GRPC_INVALID, TOO_MANY);
        return false;
    }
    bytes_append(&p->steps, &planned, sizeof planned);
    CHECK(!p->steps.overflow);
    p->count++;
    if (is_write(step))
        p->needs.writes = true;
    return true;
}

static bool add_keyed_step(struct plan *p, const struct txn_step *step)
{
    if (!kv_check_sizes(p->rpc, step))
        return false;
    if (!append_step(p, step))
        return false;
    return kv_check_permission(p->rpc, step);
}

/* ---- Range, Put and DeleteRange ---- */

/* The store reads in the order of the keys and knows no filters. It can stop at the client's limit
 * only if the response takes the records as they come. */
static uint64_t records_to_read(const struct etcd_range_request *q)
{
    if (q->count_only)
        return 0;
    if (q->limit <= 0 || kv_response_filters(q) || kv_response_sorts(q))
        return TXN_NO_LIMIT;
    /* One record beyond the limit shows the response that there are more. */
    return MIN((uint64_t)q->limit + 1, TXN_NO_LIMIT);
}

static bool plan_range(struct plan *p, const struct etcd_range_request *q)
{
    struct txn_step read = key_range_step(TXN_READ, q->key, q->range_end);

    if (!kv_check_range(p->rpc, q))
        return false;
    read.limit = records_to_read(q);
    read.with_values = !q->keys_only || q->sort_target == ETCD_BY_VALUE;
    read.store_revision = (uint64_t)MAX(q->revision, 0); /* less than 0 is the present, too */
    if (!q->serializable)
        p->needs.linearizable = true;
    if (!key_range_is_single(&read) || read.store_revision != 0)
        p->costly++;
    return add_keyed_step(p, &read);
}

/* A write has no output, so a READ before it counts its keys, and takes up to `limit` of their
 * records as they were. As in etcd, the count alone needs no permission to read. */
static bool plan_read_before(struct plan *p, const struct txn_step *write, uint64_t limit)
{
    struct txn_step read = key_range_step(TXN_READ, write->key, write->end);

    read.limit = limit;
    read.with_values = true;
    if (limit == 0)
        return kv_check_sizes(p->rpc, &read) && append_step(p, &read);
    return add_keyed_step(p, &read);
}

static bool plan_put(struct plan *p, const struct etcd_put_request *q)
{
    const struct txn_step put = {.kind = TXN_PUT,
                                 .key = q->key,
                                 .value = q->value,
                                 .lease = (uint64_t)q->lease,
                                 .keeps_value = q->ignore_value,
                                 .keeps_lease = q->ignore_lease};

    if (!kv_check_put(p->rpc, q))
        return false;
    if (q->prev_kv && !plan_read_before(p, &put, TXN_NO_LIMIT))
        return false;
    if (put.keeps_value)
        p->costly++;
    return add_keyed_step(p, &put);
}

/* The response counts the deleted keys even if it does not return them. */
static bool plan_delete(struct plan *p, const struct etcd_delete_request *q)
{
    const struct txn_step erase = key_range_step(TXN_DELETE, q->key, q->range_end);

    if (!plan_read_before(p, &erase, q->prev_kv ? TXN_NO_LIMIT : 0))
        return false;
    return add_keyed_step(p, &erase);
}

/* ---- Txn ---- */

static struct txn_step compare_step(const struct etcd_compare *q)
{
    static const enum txn_relation relations[] = {[ETCD_EQUAL] = TXN_EQUAL,
                                                  [ETCD_GREATER] = TXN_GREATER,
                                                  [ETCD_LESS] = TXN_LESS,
                                                  [ETCD_NOT_EQUAL] = TXN_NOT_EQUAL};
    struct txn_step step = key_range_step(TXN_COMPARE, q->key, q->range_end);

    step.relation = (uint8_t)relations[q->result];
    step.value = q->value;
    switch ((enum etcd_compare_target)q->target) {
    case ETCD_TARGET_VERSION:
        step.target = TXN_VERSION;
        step.operand = (uint64_t)q->version;
        break;
    case ETCD_TARGET_CREATE:
        step.target = TXN_CREATED;
        step.operand = (uint64_t)q->create_revision;
        break;
    case ETCD_TARGET_MOD:
        step.target = TXN_REVISION;
        step.operand = (uint64_t)q->mod_revision;
        break;
    case ETCD_TARGET_VALUE:
        step.target = TXN_VALUE;
        break;
    case ETCD_TARGET_LEASE:
        step.target = TXN_LEASE;
        step.operand = (uint64_t)q->lease;
        break;
    }
    return step;
}

static bool plan_compares(struct plan *p, struct view list)
{
    struct view item;

    while (pb_take(&list, &item)) {
        struct etcd_compare compare;
        struct txn_step step;

        if (!rpc_decode(p->rpc, etcd_compare, item, &compare))
            return false;
        if (!kv_check_compare(p->rpc, &compare))
            return false;
        step = compare_step(&compare);
        if (!key_range_is_single(&step))
            p->costly++;
        if (!add_keyed_step(p, &step))
            return false;
    }
    return true;
}

static bool plan_txn(struct plan *p, const struct etcd_txn_request *q, unsigned items_max);

static bool plan_op(struct plan *p, struct view message, unsigned items_max)
{
    struct kv_op op;
    const enum err err = kv_op_decode(message, &op);

    if (err == ERR_NOT_FOUND) {
        rpc_fail(p->rpc, GRPC_INVALID, "key not found"); /* etcd's text for an empty operation */
        return false;
    }
    if (err != 0) {
        rpc_fail(p->rpc, GRPC_INTERNAL, "the request is not valid protobuf");
        return false;
    }
    switch (op.kind) {
    case KV_OP_RANGE:
        return plan_range(p, &op.request.range);
    case KV_OP_PUT:
        return plan_put(p, &op.request.put);
    case KV_OP_DELETE:
        return plan_delete(p, &op.request.erase);
    case KV_OP_TXN:
        break;
    }
    /* etcd runs a Txn with a nested one as a write, so clients may count on a present result. */
    p->needs.linearizable = true;
    p->depth++;
    const bool is_planned = plan_txn(p, &op.request.txn, items_max);
    p->depth--;
    return is_planned;
}

static bool plan_branch(struct plan *p, enum kv_branch branch, struct view list, unsigned items_max)
{
    struct view item;

    if (!append_step(p, &(struct txn_step){.kind = TXN_SKIP, .skip = 0, .branch = branch}))
        return false;
    while (pb_take(&list, &item))
        if (!plan_op(p, item, items_max))
            return false;
    return true;
}

/* Lets the step at `from` go on with that at `to`. */
static void set_skip(struct plan *p, unsigned from, unsigned to)
{
    CHECK(from < to);
    step_at(p, from)->step.skip = to - from - 1;
}

/* Stops counting beyond the limit, for a request may have a very long list. */
static unsigned count_items(struct view list, unsigned max)
{
    unsigned count = 0;
    struct view item;

    while (count <= max && pb_take(&list, &item))
        count++;
    return count;
}

static unsigned count_longest_list(const struct etcd_txn_request *q, unsigned max)
{
    const unsigned compares = count_items(q->compare, max);
    const unsigned successes = count_items(q->success, max);
    const unsigned failures = count_items(q->failure, max);

    return MAX(compares, MAX(successes, failures));
}

/* kv_plan.h shows the order of the steps. */
static bool plan_txn(struct plan *p, const struct etcd_txn_request *q, unsigned items_max)
{
    const unsigned longest = count_longest_list(q, items_max);
    const unsigned compares_at = p->count;
    unsigned success_at = 0;
    unsigned failure_at = 0;

    if (longest > items_max || p->depth > ETCD_TXN_DEPTH_MAX) {
        rpc_fail(p->rpc, GRPC_INVALID, TOO_MANY);
        return false;
    }
    if (!plan_compares(p, q->compare))
        return false;

    success_at = p->count;
    if (!plan_branch(p, KV_BRANCH_SUCCESS, q->success, items_max - longest))
        return false;
    if (!append_step(p, &(struct txn_step){.kind = TXN_SKIP}))
        return false;

    failure_at = p->count;
    if (!plan_branch(p, KV_BRANCH_FAILURE, q->failure, items_max - longest))
        return false;

    step_at(p, success_at)->failure_begin = failure_at;
    step_at(p, success_at)->failure_end = p->count;
    for (unsigned compare = compares_at; compare < success_at; compare++)
        set_skip(p, compare, failure_at);
    set_skip(p, failure_at - 1, p->count);
    return true;
}

static bool check_no_duplicates(const struct plan *p)
{
    if (!kv_duplicates_exist(step_at(p, 0), p->count))
        return true;
    rpc_fail(p->rpc, GRPC_INVALID, "duplicate key given in txn request");
    return false;
}

static int compare_keys(const void *a, const void *b)
{
    return view_compare(*(const struct view *)a, *(const struct view *)b);
}

/* The steps that are not counted as costly yet, but check the whole value of their key. */
static bool looks_at_one_key(const struct txn_step *step)
{
    return (step->kind == TXN_COMPARE || step->kind == TXN_READ) && key_range_is_single(step) &&
           step->store_revision == 0;
}

/* Those beyond ETCD_TXN_FREE_READS for each key. */
static unsigned count_repeated_looks(const struct plan *p)
{
    struct view *keys = xcalloc(p->count, sizeof *keys);
    unsigned count = 0, repeated = 0;

    for (unsigned i = 0; i < p->count; i++)
        if (looks_at_one_key(&step_at(p, i)->step))
            keys[count++] = step_at(p, i)->step.key;
    qsort(keys, count, sizeof *keys, compare_keys);
    for (unsigned i = ETCD_TXN_FREE_READS; i < count; i++)
        if (view_equal(keys[i], keys[i - ETCD_TXN_FREE_READS]))
            repeated++;
    free(keys);
    return repeated;
}

/* A Txn that only reads has a deadline, and holds nobody up. An entry is applied to its end. */
static bool check_cost(const struct plan *p)
{
    if (!p->needs.writes || p->count <= ETCD_TXN_COSTLY_MAX)
        return true;
    if (p->costly + count_repeated_looks(p) <= ETCD_TXN_COSTLY_MAX)
        return true;
    rpc_fail(p->rpc, GRPC_INVALID, TOO_MANY);
    return false;
}

/* ---- whole requests ---- */

bool kv_plan_range(struct rpc *r, const struct etcd_range_request *q)
{
    struct plan p = plan_begin(r);
    const bool is_complete = plan_range(&p, q);

    return plan_end(&p, is_complete);
}

bool kv_plan_put(struct rpc *r, const struct etcd_put_request *q)
{
    struct plan p = plan_begin(r);
    const bool is_complete = plan_put(&p, q);

    return plan_end(&p, is_complete);
}

bool kv_plan_delete(struct rpc *r, const struct etcd_delete_request *q)
{
    struct plan p = plan_begin(r);
    const bool is_complete = plan_delete(&p, q);

    return plan_end(&p, is_complete);
}

bool kv_plan_txn(struct rpc *r, const struct etcd_txn_request *q, struct kv_needs *needs)
{
    struct plan p = plan_begin(r);
    const bool is_complete = plan_txn(&p, q, r->api->options.max_txn_ops) && check_cost(&p) && check_no_duplicates(&p);

    /* Only a Range can allow a stale read, and a Txn without operations has none. */
    if (q->success.size == 0 && q->failure.size == 0)
        p.needs.linearizable = true;
    *needs = p.needs;
    return plan_end(&p, is_complete);
}

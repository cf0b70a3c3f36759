/* The service KV. Each request becomes the steps of one transaction (wire/txn.h); the response is
 * made by walking the request again, beside that transaction's report. */
#include <stdlib.h>
#include <sys/param.h>

#include "etcd/rpc.h"
#include "wire/txn_output.h"

#define OPS_MAX   128  /* of each list of a Txn, shared with those nested in it */
#define STEPS_MAX 2048 /* of all together; each write is compared with each other */

enum op { OP_RANGE, OP_PUT, OP_DELETE, OP_TXN }; /* the rows of etcd_request_op */
enum { SORT_DESCEND = 2 };
enum { BY_KEY, BY_VERSION, BY_CREATE, BY_MOD, BY_VALUE };
enum { BRANCH_SUCCESS = 1, BRANCH_FAILURE };

/* No key is longer than the limit, so one more byte of a bound orders it among all keys. */
struct txn_step range_step(enum txn_kind kind, struct view key, struct view range_end)
{
    key.size = MIN(key.size, SERVICE_KEY_MAX + 1);
    range_end.size = MIN(range_end.size, SERVICE_KEY_MAX + 1);
    return (struct txn_step){.kind = (uint8_t)kind, .key = key, .end = range_end};
}

bool range_has(const struct txn_step *range, struct view key)
{
    return range->end.size == 0 ? view_equal(key, range->key)
                                : view_compare(key, range->key) >= 0 && txn_range_has(range, key);
}

/* Takes the request out of a RequestOp. False: it has none. */
static bool open_op(struct view *message, enum op *op)
{
    struct view requests[OP_TXN + 1];
    bool valid = pb_decode(etcd_request_op, *message, requests);

    for (*op = OP_RANGE; *op < OP_TXN && requests[*op].data == NULL;)
        ++*op;
    *message = requests[*op];
    return valid && message->data != NULL;
}

static enum op op_of(const struct rpc *r)
{
    enum op op = OP_RANGE;

    while (etcd_request_op[op].fields != r->method->request)
        op++;
    return op;
}

/* ---- from the request to steps ---- */

struct plan {
    struct rpc *rpc;
    struct bytes memory;
    struct planned {
        struct txn_step step;
        int hidden; /* in a branch that excludes the one that is being planned */
    } * steps;
    unsigned count;
    bool writes, linearizable;
};

static bool collide(const struct txn_step *put, const struct txn_step *other)
{
    return put->kind == TXN_PUT && (other->kind == TXN_PUT || other->kind == TXN_DELETE) && range_has(other, put->key);
}

static bool add(struct plan *p, struct txn_step step)
{
    bool writes = step.kind == TXN_PUT || step.kind == TXN_DELETE;

    if (step.kind != TXN_SKIP && step.key.size == 0)
        return rpc_fail(p->rpc, GRPC_INVALID, "key is not provided");
    if (step.end.size == 0 && step.key.size > SERVICE_KEY_MAX)
        return rpc_fail(p->rpc, GRPC_INVALID, "raftd takes keys of at most 480 bytes");
    if (step.value.size > p->rpc->loop->http->max_value_size)
        return rpc_fail(p->rpc, GRPC_INVALID, "request is too large");
    if (p->count == STEPS_MAX)
        return rpc_fail(p->rpc, GRPC_INVALID, "too many operations in txn request");
    for (unsigned i = 0; writes && i < p->count; i++)
        if (p->steps[i].hidden == 0 && (collide(&step, &p->steps[i].step) || collide(&p->steps[i].step, &step)))
            return rpc_fail(p->rpc, GRPC_INVALID, "duplicate key given in txn request");
    bytes_append(&p->memory, &(struct planned){.step = step}, sizeof *p->steps);
    p->steps = (void *)p->memory.data;
    p->count++;
    p->writes = p->writes || writes;
    return step.kind == TXN_SKIP || rpc_may(p->rpc, writes ? RIGHT_WRITE : RIGHT_READ, step.key, step.end);
}

/* A read before it reports how many keys it changes and, if they are wanted, their records. */
static bool add_write(struct plan *p, struct txn_step write, int64_t prev_kv)
{
    struct txn_step read = range_step(TXN_READ, write.key, write.end);

    read.with_values = true;
    read.limit = prev_kv != 0 ? TXN_NO_LIMIT : 0;
    return ((write.kind == TXN_PUT && prev_kv == 0) || add(p, read)) && add(p, write);
}

static bool is_sorted(const struct etcd_range_request *q)
{
    return q->sort_target != BY_KEY || q->sort_order == SORT_DESCEND;
}

static bool plan_range(struct plan *p, const struct etcd_range_request *q)
{
    bool filters = (q->min_mod_revision | q->max_mod_revision | q->min_create_revision | q->max_create_revision) != 0;
    struct txn_step step = range_step(TXN_READ, q->key, q->range_end);

    if ((uint64_t)q->sort_order > SORT_DESCEND || (uint64_t)q->sort_target > BY_VALUE)
        return rpc_fail(p->rpc, GRPC_INVALID, "invalid sort option");
    if (!q->count_only) /* one beyond the limit shows that there are more */
        step.limit =
            q->limit <= 0 || filters || is_sorted(q) ? TXN_NO_LIMIT : MIN((uint64_t)q->limit + 1, TXN_NO_LIMIT);
    step.with_values = !q->keys_only || q->sort_target == BY_VALUE;
    /* alone: holds_at. */
    step.store_revision = p->count > 0 && q->revision > 0 ? (uint64_t)q->revision : 0;
    p->linearizable = p->linearizable || !q->serializable;
    return add(p, step);
}

static bool plan_put(struct plan *p, const struct etcd_put_request *q)
{
    struct txn_step step = {.kind = TXN_PUT, .key = q->key, .value = q->value, .lease = (uint64_t)q->lease};

    step.keeps_value = q->ignore_value;
    step.keeps_lease = q->ignore_lease;
    if (q->ignore_value && q->value.size > 0)
        return rpc_fail(p->rpc, GRPC_INVALID, "value is provided");
    if (q->ignore_lease && q->lease != 0)
        return rpc_fail(p->rpc, GRPC_INVALID, "lease is provided");
    return add_write(p, step, q->prev_kv);
}

static bool plan_compare(struct plan *p, const struct etcd_compare *q)
{
    static const uint8_t targets[] = {TXN_VERSION, TXN_CREATED, TXN_REVISION, TXN_VALUE, TXN_LEASE};
    const int64_t numbers[] = {q->version, q->create_revision, q->mod_revision, 0, q->lease};
    struct txn_step step = range_step(TXN_COMPARE, q->key, q->range_end);

    if ((uint64_t)q->target >= sizeof targets || (uint64_t)q->result > TXN_NOT_EQUAL)
        return rpc_fail(p->rpc, GRPC_INVALID, "unknown target or result of a comparison");
    step.target = targets[q->target];
    step.relation = (uint8_t)q->result;
    step.operand = (uint64_t)numbers[q->target];
    step.value = q->value;
    return add(p, step);
}

static bool plan_op(struct plan *p, enum op op, struct view message, int most);

static bool plan_branch(struct plan *p, unsigned branch, struct view list, int most)
{
    bool ok = add(p, (struct txn_step){.kind = TXN_SKIP, .branch = branch});
    enum op op;

    for (struct view one; ok && pb_take(&list, &one);)
        ok = open_op(&one, &op) ? plan_op(p, op, one, most) : rpc_fail(p->rpc, GRPC_INVALID, "key not found");
    return ok;
}

static int count_items(struct view list)
{
    int count = 0;

    for (struct view one; count <= OPS_MAX && pb_take(&list, &one);)
        count++;
    return count;
}

/* The comparisons, which skip to the failure; the success; a skip over the failure; the failure. */
static bool plan_txn(struct plan *p, struct etcd_txn_request *q, int most)
{
    int compares = count_items(q->compare), successes = count_items(q->success), failures = count_items(q->failure);
    unsigned first = p->count, failure = 0;
    struct etcd_compare compare;
    bool ok = true;

    most -= MAX(compares, MAX(successes, failures));
    if (most < 0)
        return rpc_fail(p->rpc, GRPC_INVALID, "too many operations in txn request");
    for (struct view one; ok && pb_take(&q->compare, &one);)
        ok = rpc_decode(p->rpc, etcd_compare, one, &compare) && plan_compare(p, &compare);
    if (!ok || !plan_branch(p, BRANCH_SUCCESS, q->success, most) || !add(p, (struct txn_step){.kind = TXN_SKIP}))
        return false;
    failure = p->count;
    for (unsigned i = first; i < failure; i++)
        p->steps[i].hidden++;
    ok = plan_branch(p, BRANCH_FAILURE, q->failure, most);
    for (unsigned i = first; i < failure; i++)
        p->steps[i].hidden--;
    for (unsigned i = first; compares-- > 0; i++)
        p->steps[i].step.skip = (uint16_t)(failure - 1 - i);
    p->steps[failure - 1].step.skip = (uint16_t)(p->count - failure);
    p->linearizable = p->linearizable || first > 0 || successes + failures == 0;
    return ok;
}

static bool plan_op(struct plan *p, enum op op, struct view message, int most)
{
    union rpc_request q;

    if (!rpc_decode(p->rpc, etcd_request_op[op].fields, message, &q))
        return false;
    if (op == OP_DELETE)
        return add_write(p, range_step(TXN_DELETE, q.erase.key, q.erase.range_end), q.erase.prev_kv);
    return op == OP_RANGE ? plan_range(p, &q.range) : op == OP_PUT ? plan_put(p, &q.put) : plan_txn(p, &q.txn, most);
}

/* ---- from the report to the response ---- */

/* A key's own time to live shows as a lease whose id is the key's revision. */
void key_value_nest(struct bytes *out, const struct pb_field *field, const struct record *record)
{
    const struct etcd_key_value kv = {
        record->key,   (int64_t)record->created,           (int64_t)record->revision, (int64_t)record->version,
        record->value, (int64_t)record_shown_lease(record)};

    pb_nest(out, field, &kv);
}

static int compare_records(const void *first, const void *second, void *request)
{
    const struct etcd_range_request *q = request;
    const struct record *a = first, *b = second;
    const uint64_t of_a[] = {0, a->version, a->created, a->revision, 0},
                   of_b[] = {0, b->version, b->created, b->revision, 0};
    int order = (of_a[q->sort_target] > of_b[q->sort_target]) - (of_a[q->sort_target] < of_b[q->sort_target]);

    order = q->sort_target == BY_VALUE ? view_compare(a->value, b->value) : order;
    order = order != 0 ? order : view_compare(a->key, b->key);
    return q->sort_order == SORT_DESCEND ? -order : order;
}

static bool is_within(uint64_t revision, int64_t least, int64_t most)
{
    return (int64_t)revision >= least && (most == 0 || (int64_t)revision <= most);
}

/* Returns the end of the range in the report. */
static struct txn_item respond_range(struct bytes *out, struct etcd_range_request *q, struct view *report)
{
    struct bytes kept = {.limit = SIZE_MAX / 2};
    struct txn_item next = {.count = 0};
    struct record *records = NULL;
    size_t count = 0, most = q->limit > 0 ? (size_t)q->limit : SIZE_MAX;

    while (txn_output_take(report, &next) && next.kind == TXN_ITEM_RECORD)
        if (is_within(next.record.revision, q->min_mod_revision, q->max_mod_revision) &&
            is_within(next.record.created, q->min_create_revision, q->max_create_revision))
            bytes_append(&kept, &next.record, sizeof next.record);
    records = (void *)kept.data;
    count = kept.size / sizeof *records;
    if (count > 1 && is_sorted(q))
        qsort_r(records, count, sizeof *records, compare_records, q);
    for (size_t i = 0; i < MIN(count, most); i++) {
        records[i].value.size = q->keys_only ? 0 : records[i].value.size;
        key_value_nest(out, pb_field(etcd_range_response, "kvs"), &records[i]);
    }
    pb_encode(out, etcd_range_response,
              &(struct etcd_range_response){.more = count > most, .count = (int64_t)next.count});
    bytes_clear(&kept);
    return next;
}

static void respond(struct rpc *r, enum op op, struct view message, struct view *report)
{
    const struct pb_field *fields = etcd_response_op[op].fields;
    struct etcd_header header = r->header;
    struct txn_item next = {.count = 0};
    union rpc_request q;

    (void)pb_decode(etcd_request_op[op].fields, message, &q);
    if (op == OP_RANGE)
        header.revision = (int64_t)respond_range(&r->answer, &q.range, report).store_revision;
    else if (op != OP_PUT || q.put.prev_kv)
        while (txn_output_take(report, &next) && next.kind == TXN_ITEM_RECORD)
            key_value_nest(&r->answer, pb_field(fields, op == OP_PUT ? "prev_kv" : "prev_kvs"), &next.record);
    pb_nest(&r->answer, fields, &header);
    if (op == OP_DELETE)
        pb_encode(&r->answer, fields, &(struct etcd_delete_response){.deleted = (int64_t)next.count});
    if (op != OP_TXN)
        return;
    pb_encode(&r->answer, fields, &(struct etcd_txn_response){.succeeded = next.branch == BRANCH_SUCCESS});
    while (pb_take(next.branch == BRANCH_SUCCESS ? &q.txn.success : &q.txn.failure, &message) &&
           open_op(&message, &op)) {
        size_t outer = pb_open(&r->answer, pb_field(fields, "responses")),
               inner = pb_open(&r->answer, &etcd_response_op[op]);

        respond(r, op, message, report);
        pb_close(&r->answer, inner);
        pb_close(&r->answer, outer);
    }
}

static void answer(struct rpc *r)
{
    struct view report = bytes_view(&r->report);

    if (report.size == 0 && (op_of(r) != OP_PUT || r->q.put.prev_kv))
        rpc_fail(r, GRPC_INTERNAL, "raftd has applied this request, but its answer is too large");
    else
        respond(r, op_of(r), bytes_view(&r->request), &report);
}

/* ---- running the steps ---- */

static bool has_run(struct rpc *r)
{
    static const enum grpc_status statuses[] = {GRPC_INVALID, GRPC_NOT_FOUND, GRPC_OUT_OF_RANGE, GRPC_OUT_OF_RANGE};
    static const char *const texts[] = {"key not found", "requested lease not found", ETCD_COMPACTED, ETCD_FUTURE};
    const struct command_result *c = &r->result->applied;

    return c->outcome != COMMAND_ABSENT || rpc_fail(r, statuses[c->absent], texts[c->absent]);
}

static void after_write(struct rpc *r)
{
    if (!rpc_succeeded(r) || !has_run(r))
        return;
    if (r->report.size > SMALL_MAX && r->loop->rpcs->held >= RPC_HELD_MAX)
        bytes_clear(&r->report);
    if (r->report.size > GATHERED_MAX)
        rpc_offload(r, answer);
    else
        answer(r);
}

/* Whether the history shows that the range is as it was at the revision of the request. */
static bool holds_at(struct rpc *r, const struct etcd_range_request *q)
{
    const struct txn_step range = range_step(TXN_READ, q->key, q->range_end);
    struct feed_source source = service_feed(r->loop->http->node);
    uint64_t last = 0, present = (uint64_t)r->header.revision;
    struct key_change c;
    bool same = true;

    for (uint64_t index = (uint64_t)q->revision; same && q->revision > 0 && index < present;) {
        struct changes *list = source.changes(source.context, index, &last);

        same = list != NULL;
        for (size_t at = 0; same && changes_next(list, &at, &c);)
            same = c.record.revision <= index || c.record.revision > present || !range_has(&range, c.record.key);
        index = same ? list->last : index;
        changes_unref(list);
    }
    return (same && q->revision <= r->header.revision) ||
           rpc_fail(r, GRPC_OUT_OF_RANGE, same ? ETCD_FUTURE : ETCD_COMPACTED);
}

static void read_steps(struct rpc *r)
{
    if (rpc_read(r, 0) && has_run(r) && (op_of(r) != OP_RANGE || holds_at(r, &r->q.range)))
        answer(r);
}

static void after_barrier(struct rpc *r)
{
    if (rpc_succeeded(r))
        rpc_offload(r, read_steps);
}

/* `raftd restore` brings old values back with their old revisions, and goes on far above them. */
bool key_holds_since(const struct rpc *r, uint64_t revision)
{
    return r->result->found.revision != 0 && r->result->found.revision <= revision &&
           r->index < revision + SERVICE_INDEX_LEAP / 2;
}

/* The event loop has read the key, so the report is made here. */
static void after_key(struct rpc *r)
{
    const struct record *found = &r->result->found;
    int64_t at = r->q.range.revision;
    struct bytes value = bytes_move(&r->report);

    r->loop->has_read = true;
    if (at > 0 && (!key_holds_since(r, (uint64_t)at) || at > r->header.revision)) {
        after_barrier(r);
    } else if (rpc_succeeded(r) && rpc_has_room(r, value.size)) {
        if (found->revision != 0 && !r->q.range.count_only)
            txn_output_add_record(&r->report, found);
        txn_output_add(&r->report, &(struct txn_item){.kind = TXN_ITEM_RANGE_END,
                                                      .count = record_exists(found),
                                                      .store_revision = r->result->store_revision});
        answer(r);
    }
    bytes_clear(&value);
}

static void run(struct rpc *r, const struct plan *p)
{
    const struct etcd_put_request *put = &r->q.put;
    bool of_key = op_of(r) == OP_RANGE && r->q.range.range_end.size == 0 && r->loop->now >= r->loop->cold_until;

    if (op_of(r) == OP_PUT && (put->lease | put->prev_kv | put->ignore_value | put->ignore_lease) == 0 &&
        !r->result->stamp.old_format) {
        rpc_write(r, &(struct service_write){.op = SERVICE_SET, .key = put->key, .value = put->value}, after_write);
        return;
    }
    for (unsigned i = 0; i < p->count; i++)
        txn_append(&r->steps, &p->steps[i].step);
    if (r->steps.size > COMMAND_PART_MAX)
        rpc_fail(r, GRPC_INVALID, "request is too large");
    else if (p->writes)
        rpc_write(r, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&r->steps)}, after_write);
    else
        rpc_get(r, of_key ? r->q.range.key : NO_KEY, p->linearizable ? SERVICE_LINEARIZABLE : SERVICE_STALE,
                of_key ? after_key : after_barrier);
}

void handle_kv(struct rpc *r)
{
    struct plan p = {.rpc = r, .memory.limit = SIZE_MAX / 2};

    if (plan_op(&p, op_of(r), bytes_view(&r->request), OPS_MAX))
        run(r, &p);
    bytes_clear(&p.memory);
}

static void answer_compact(struct rpc *r)
{
    if (rpc_succeeded(r) && (r->q.at.revision <= r->header.revision || rpc_fail(r, GRPC_OUT_OF_RANGE, ETCD_FUTURE)))
        rpc_answer(r, NULL);
}

/* The log is compacted by its own limits. */
void handle_compact(struct rpc *r)
{
    rpc_get(r, NO_KEY, SERVICE_LINEARIZABLE, answer_compact);
}

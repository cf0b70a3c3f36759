/* The output does not say which operation an item belongs to. So the request is walked once more,
 * along the branches that have run, and each operation takes the items that its steps have made.
 *
 * Protobuf takes the fields of a message in any order, so each is appended when it is known. */
#include "etcd/kv/kv_response.h"

#include <stdint.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "etcd/lease/lease.h"
#include "etcd/message/kv_op.h"
#include "etcd/rpc/rpc_fail.h"
#include "wire/command.h"
#include "wire/txn_output.h"

struct response {
    struct bytes *out;
    struct view output;        /* the items that no operation has taken yet */
    const uint8_t *kept;       /* the output before this is discarded */
    struct etcd_header header; /* each operation of a Txn has one, too */
    bool writes;               /* the revision may change between the operations */
};

static struct response response_begin(struct rpc *r)
{
    return (struct response){
        .out = &r->response, .output = bytes_view(&r->fetched), .kept = r->fetched.data, .header = r->header};
}

/* The item is valid until the next one is taken. */
static struct txn_item take_item(struct response *response)
{
    struct txn_item item;

    response->kept = bytes_discard(response->kept, response->output.data);
    CHECK(txn_output_take(&response->output, &item));
    return item;
}

/* The header is the first field of every response, so the table of the empty one serves for all. */
static void append_header(struct bytes *out, const struct etcd_header *header)
{
    pb_nest(out, &etcd_empty[0], header);
}

struct etcd_key_value kv_response_key_value(const struct record *record)
{
    CHECK(!record_is_compressed(record));
    return (struct etcd_key_value){.key = record->key,
                                   .create_revision = (int64_t)record->created,
                                   .mod_revision = (int64_t)record->revision,
                                   .version = (int64_t)record->version,
                                   .value = record->value,
                                   .lease = (int64_t)record_visible_lease(record)};
}

void kv_response_append_record(struct bytes *out, const struct pb_field *field, const struct record *record)
{
    const struct etcd_key_value kv = kv_response_key_value(record);

    pb_nest(out, field, &kv);
}

size_t kv_response_record_size(const struct pb_field *field, const struct record *record)
{
    const struct etcd_key_value kv = kv_response_key_value(record);

    return pb_nested_size(field, &kv);
}

/* ---- Range ---- */

bool kv_response_filters(const struct etcd_range_request *q)
{
    return q->min_mod_revision != 0 || q->max_mod_revision != 0 || q->min_create_revision != 0 ||
           q->max_create_revision != 0;
}

/* The order NONE counts as ASCEND, as in etcd. */
bool kv_response_sorts(const struct etcd_range_request *q)
{
    return q->sort_target != ETCD_BY_KEY || q->sort_order == ETCD_SORT_DESCEND;
}

/* A `max` of 0 is no bound. */
static bool is_within(uint64_t revision, int64_t min, int64_t max)
{
    if ((int64_t)revision < min)
        return false;
    return max == 0 || (int64_t)revision <= max;
}

bool kv_response_passes_filters(const struct etcd_range_request *q, const struct record *record)
{
    return is_within(record->revision, q->min_mod_revision, q->max_mod_revision) &&
           is_within(record->created, q->min_create_revision, q->max_create_revision);
}

static int compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int compare_by(enum etcd_sort_target target, const struct record *a, const struct record *b)
{
    switch (target) {
    case ETCD_BY_VERSION:
        return compare_numbers(a->version, b->version);
    case ETCD_BY_CREATE:
        return compare_numbers(a->created, b->created);
    case ETCD_BY_MOD:
        return compare_numbers(a->revision, b->revision);
    case ETCD_BY_VALUE:
        return view_compare(a->value, b->value);
    case ETCD_BY_KEY:
        break;
    }
    return view_compare(a->key, b->key);
}

struct sorting {
    const struct etcd_range_request *request;
    struct view output; /* the records are given by their offsets in it, as uint32_t */
};

static struct record record_at(const struct sorting *s, const uint32_t *offset)
{
    struct view rest = view_of(s->output.data + *offset, s->output.size - *offset);
    struct txn_item item;

    CHECK(txn_output_take(&rest, &item));
    return item.record;
}

/* The keys decide between equal records, so that all members answer alike. */
static int compare_records(const void *first, const void *second, void *sorting)
{
    const struct sorting *s = sorting;
    const struct record a = record_at(s, first), b = record_at(s, second);
    int order = compare_by((enum etcd_sort_target)s->request->sort_target, &a, &b);

    if (order == 0)
        order = compare_by(ETCD_BY_KEY, &a, &b);
    return s->request->sort_order == ETCD_SORT_DESCEND ? -order : order;
}

static size_t limit_of(const struct etcd_range_request *q)
{
    return q->limit > 0 ? (size_t)q->limit : SIZE_MAX;
}

static void append_kv(struct response *response, const struct etcd_range_request *q, struct record record)
{
    if (q->keys_only)
        record.value.size = 0;
    kv_response_append_record(response->out, pb_field(etcd_range_response, "kvs"), &record);
}

/* Both take the output of a READ, and return how many of its records pass the filters. *end becomes
 * its RANGE_END. */
static size_t append_in_order(struct response *response, const struct etcd_range_request *q, struct txn_item *end)
{
    size_t count = 0;

    for (*end = take_item(response); end->kind == TXN_ITEM_RECORD; *end = take_item(response)) {
        if (!kv_response_passes_filters(q, &end->record))
            continue;
        if (count < limit_of(q))
            append_kv(response, q, end->record);
        count++;
    }
    return count;
}

static size_t append_sorted(struct response *response, const struct etcd_range_request *q, struct txn_item *end)
{
    struct sorting sorting = {.request = q, .output = response->output};
    bytes_auto_t array = {.limit = BYTES_NO_LIMIT};
    uint32_t *offsets = NULL;
    size_t count = 0;

    do {
        const uint32_t offset = (uint32_t)(response->output.data - sorting.output.data);

        CHECK(txn_output_take(&response->output, end));
        if (end->kind == TXN_ITEM_RECORD && kv_response_passes_filters(q, &end->record))
            bytes_append(&array, &offset, sizeof offset);
    } while (end->kind == TXN_ITEM_RECORD);
    offsets = (void *)array.data;
    count = array.size / sizeof *offsets;
    if (count > 1)
        qsort_r(offsets, count, sizeof *offsets, compare_records, &sorting);
    for (size_t i = 0; i < MIN(count, limit_of(q)); i++) {
        const struct record record = record_at(&sorting, &offsets[i]);

        append_kv(response, q, record);
        (void)bytes_discard(record.value.data, record.value.data + record.value.size);
    }
    return count;
}

static void append_range(struct response *response, struct etcd_range_request q)
{
    struct txn_item end;
    const size_t count =
        kv_response_sorts(&q) ? append_sorted(response, &q, &end) : append_in_order(response, &q, &end);
    struct etcd_header header = response->header;

    CHECK(end.kind == TXN_ITEM_RANGE_END);
    pb_encode(response->out, etcd_range_response,
              &(struct etcd_range_response){.more = count > limit_of(&q), .count = (int64_t)end.count});

    /* In a Txn, a Range that comes before the first write has read the revision before the Txn. */
    if (response->writes)
        header.revision = (int64_t)end.store_revision;
    append_header(response->out, &header);
}

/* ---- Put and DeleteRange ---- */

/* Takes the output of the READ before a write, and appends each record as that field. Returns the
 * number of keys that the write has found. */
static uint64_t append_previous(struct response *response, const struct pb_field *field)
{
    struct txn_item item = take_item(response);

    while (item.kind == TXN_ITEM_RECORD) {
        kv_response_append_record(response->out, field, &item.record);
        item = take_item(response);
    }
    CHECK(item.kind == TXN_ITEM_RANGE_END);
    return item.count;
}

static void append_put(struct response *response, const struct etcd_put_request *q)
{
    if (q->prev_kv)
        (void)append_previous(response, pb_field(etcd_put_response, "prev_kv"));
    append_header(response->out, &response->header);
}

static void append_delete(struct response *response)
{
    const uint64_t deleted = append_previous(response, pb_field(etcd_delete_response, "prev_kvs"));

    append_header(response->out, &response->header);
    pb_encode(response->out, etcd_delete_response, &(struct etcd_delete_response){.deleted = (int64_t)deleted});
}

/* ---- Txn ---- */

static void append_txn(struct response *response, const struct etcd_txn_request *q);

/* Appends one item of `responses`: an etcd_response_op, which has the response in the field for its
 * kind. */
static void append_op(struct response *response, const struct kv_op *op)
{
    const size_t item = pb_open(response->out, pb_field(etcd_txn_response, "responses"));
    const size_t field = pb_open(response->out, &etcd_response_op[op->kind]);

    switch (op->kind) {
    case KV_OP_RANGE:
        append_range(response, op->request.range);
        break;
    case KV_OP_PUT:
        append_put(response, &op->request.put);
        break;
    case KV_OP_DELETE:
        append_delete(response);
        break;
    case KV_OP_TXN:
        append_txn(response, &op->request.txn);
        break;
    }
    pb_close(response->out, field);
    pb_close(response->out, item);
}

static void append_txn(struct response *response, const struct etcd_txn_request *q)
{
    const struct txn_item taken = take_item(response);
    const bool succeeded = taken.branch == KV_BRANCH_SUCCESS;
    struct view list = succeeded ? q->success : q->failure;
    struct view message;

    CHECK(taken.kind == TXN_ITEM_BRANCH);
    append_header(response->out, &response->header);
    pb_encode(response->out, etcd_txn_response, &(struct etcd_txn_response){.succeeded = succeeded});
    while (pb_take(&list, &message)) {
        struct kv_op op;

        CHECK(kv_op_decode(message, &op) == 0); /* kv_plan.c has decoded it before */
        append_op(response, &op);
    }
}

/* ---- whole requests ---- */

bool kv_response_check_absent(struct rpc *r)
{
    const struct command_result *result = &r->result->applied;

    if (result->outcome != COMMAND_ABSENT)
        return true;
    switch (result->absent) {
    case COMMAND_NO_KEY: /* whose value or lease a Put was to keep */
        rpc_fail(r, GRPC_INVALID, "key not found");
        break;
    case COMMAND_NO_LEASE:
        rpc_fail(r, GRPC_NOT_FOUND, LEASE_NOT_FOUND);
        break;
    case COMMAND_PAST_REVISION:
        rpc_fail(r, GRPC_OUT_OF_RANGE, ETCD_COMPACTED);
        break;
    case COMMAND_FUTURE_REVISION:
        rpc_fail(r, GRPC_OUT_OF_RANGE, ETCD_FUTURE);
        break;
    case COMMAND_NO_SPACE: /* only an undo has this reason */
        CHECK(false);
    }
    return false;
}

void kv_response_to_range(struct rpc *r)
{
    struct response response = response_begin(r);

    append_range(&response, r->request.range);
}

void kv_response_to_put(struct rpc *r)
{
    struct response response = response_begin(r);

    append_put(&response, &r->request.put);
}

void kv_response_to_delete(struct rpc *r)
{
    struct response response = response_begin(r);

    append_delete(&response);
}

void kv_response_to_reading_txn(struct rpc *r)
{
    struct response response = response_begin(r);

    append_txn(&response, &r->request.txn);
}

void kv_response_to_writing_txn(struct rpc *r)
{
    struct response response = response_begin(r);

    response.writes = true;
    append_txn(&response, &r->request.txn);
}

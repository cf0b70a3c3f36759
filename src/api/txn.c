/* POST /txn and DELETE /db/: changes of many keys at one revision, as one entry (wire/txn.h). */
#include <inttypes.h>
#include <string.h>

#include "front/routes.h"
#include "wire/pairs.h"
#include "wire/txn.h"

#define LINES_MAX 128
#define BODY_MAX  (8u << 20)

struct transaction {
    struct bytes checks, changes; /* steps */
    struct bytes keys;            /* of all lines, one behind the other ... */
    size_t at[LINES_MAX + 1];     /* ... and where each begins */
    unsigned count;
};

static bool check_headers(struct exchange *x)
{
    return (x->headers[HEADER_IF_MATCH] == NULL && x->headers[HEADER_IF_NONE_MATCH] == NULL) ||
           exchange_invalid(x, "If-Match and If-None-Match are for one key: a line of POST /txn takes \"etag\":N");
}

static bool take_line(struct exchange *x, struct transaction *t, const struct pairs_item *item)
{
    const struct record *r = &item->pair;

    if (!exchange_may(x, item->sets || item->deletes ? RIGHT_WRITE : RIGHT_READ, r->key))
        return false;
    if (t->count == LINES_MAX)
        return exchange_invalid(x, "a transaction has at most %d lines: POST /db/ writes more, but not at one revision",
                                LINES_MAX);
    if (r->value.size > x->http->max_value_size)
        return exchange_error(x, 413, "too_large",
                              "line %" PRIu64 ": the value is longer than %" PRIu64
                              " bytes, the limit set by -max-value-size",
                              item->line, x->http->max_value_size);
    for (unsigned i = 0; i < t->count; i++)
        if (view_equal(r->key, view_of(t->keys.data + t->at[i], t->at[i + 1] - t->at[i])))
            return exchange_invalid(x, "line %" PRIu64 ": its key comes twice: one line takes condition and change",
                                    item->line);
    bytes_append(&t->keys, r->key.data, r->key.size);
    t->at[++t->count] = t->keys.size;
    if (item->checks)
        txn_append(&t->checks, &(struct txn_step){
                                   .kind = TXN_COMPARE, .key = r->key, .operand = r->revision, .skip = TXN_SKIP_REST});
    if (item->sets)
        txn_append(&t->changes,
                   &(struct txn_step){.kind = TXN_PUT, .key = r->key, .value = r->value, .ttl_ms = r->ttl_ms});
    if (item->deletes)
        txn_append(&t->changes, &(struct txn_step){.kind = TXN_DELETE, .key = r->key});
    return true;
}

/* Puts all steps into t->checks. False, and answered, if a line is invalid. */
static bool take_lines(struct exchange *x, struct transaction *t)
{
    struct reader *lines = reader_of_view(x->body);
    struct pairs_item item;

    while (pairs_read_step(lines, &item) && take_line(x, t, &item))
        ;
    if (lines->err != 0)
        exchange_refuse_unknown(x, lines->fault.text);
    else if (x->status == 0 && t->count == 0)
        exchange_invalid(x, "the body has no line such as {\"key\":\"K\",\"value\":\"V\"}");
    reader_free(lines);
    bytes_append(&t->checks, t->changes.data, t->changes.size);
    return x->status == 0;
}

/* 412 with the keys whose conditions did not hold. Only the first read has to ask a quorum. */
static void answer_failed(struct exchange *x, struct view steps)
{
    struct service_result *result = x->worker->result;
    struct bytes *out = &x->worker->text, *value = &x->worker->value;
    struct txn_step step;
    bool good = true;

    bytes_reset(out);
    for (unsigned i = 0; good && txn_take(&steps, &step) && step.kind == TXN_COMPARE; i++) {
        if (!command_failures_has(&x->failed, i))
            continue;
        service_get(x->http->node, step.key, x->status == 0 ? SERVICE_LINEARIZABLE : SERVICE_STALE, SERVICE_DEADLINE_MS,
                    value, result);
        good = result->code == SERVICE_OK || result->code == SERVICE_NOT_FOUND;
        if (x->status == 0 && !good) {
            exchange_refuse(x, REQUEST_WRITE);
            return;
        }
        if (x->status == 0)
            exchange_stream_begin(x, &(struct stream){.status = 412, .type = "application/x-ndjson"}, &result->stamp);
        pairs_append_head(
            out, &(struct record){.key = step.key, .revision = result->revision, .ttl_ms = result->found.ttl_ms});
        if (result->code == SERVICE_OK)
            pairs_append_value(out, &(struct pairs_value){.value = bytes_view(value)}, SIZE_MAX);
        else
            bytes_append_text(out, "}\n");
        good = good && exchange_stream_write(x, out);
    }
    exchange_stream_end(x, good);
}

/* Leaves a condition that failed to a worker, which can wait for reads. */
static void answer(struct exchange *x)
{
    const struct service_result *result = x->worker->result;

    if (result->code == SERVICE_CONDITION_FAILED) {
        x->failed = result->applied.failed;
        x->to_worker = x->connection == NULL;
    } else if (exchange_succeeded(x, REQUEST_WRITE)) {
        json_t *deleted = x->method == METHOD_DELETE ? json_integer((json_int_t)result->applied.deleted) : NULL;

        exchange_send_json(x, 200,
                           json_pack("{s:o*, s:I}", "deleted", deleted, "revision", (json_int_t)result->stamp.index),
                           &result->stamp);
    }
}

void txn_handle(struct exchange *x)
{
    struct transaction t = {.checks.limit = SIZE_MAX / 2, .changes.limit = SIZE_MAX / 2, .keys.limit = SIZE_MAX / 2};

    if (!check_headers(x) || !exchange_body(x, BODY_MAX, NULL))
        return;
    if (take_lines(x, &t) && !command_failures_any(&x->failed))
        exchange_write(x, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&t.checks)}, answer);
    if (x->connection != NULL && x->status == 0)
        answer_failed(x, bytes_view(&t.checks));
    bytes_clear(&t.checks);
    bytes_clear(&t.changes);
    bytes_clear(&t.keys);
}

static void count_keys(struct exchange *x, struct view prefix)
{
    struct service_result *result = x->worker->result;
    struct service_scan *scan = NULL;
    bool complete = true;
    struct record r;

    service_scan_open(x->http->node, prefix, view_of(NULL, 0), SERVICE_LINEARIZABLE, SERVICE_DEADLINE_MS, &scan,
                      result);
    for (result->applied.deleted = 0; scan != NULL && service_scan_next(scan, &r);)
        result->applied.deleted++;
    service_scan_close(scan, &complete);
    if (complete)
        answer(x);
    else
        exchange_error(x, 503, "interrupted", "counting the keys took too long: try a longer prefix");
}

void txn_delete_prefix(struct exchange *x)
{
    uint8_t prefix[SERVICE_KEY_MAX], end[SERVICE_KEY_MAX];
    struct txn_step step = {.kind = TXN_DELETE};
    struct bytes *steps = &x->worker->extra;
    bool all, dry_run;

    if (!check_headers(x) || !exchange_key(x, "prefix", prefix, &step.key) || !exchange_flag(x, "all", &all) ||
        !exchange_flag(x, "dry-run", &dry_run) || !exchange_may(x, RIGHT_WRITE, step.key))
        return;
    step.end = txn_prefix_end(step.key, end);
    bytes_reset(steps);
    txn_append(steps, &step);
    if (step.key.size == 0 && !all)
        exchange_invalid(x, "name a key after /db/, or ?prefix=P for the keys that begin with P, or ?all");
    else if (x->content_length > 0 || x->chunked) /* curl -d dry-run */
        exchange_invalid(x, "DELETE /db/ takes no body: parameters follow the ?");
    else if (dry_run)
        count_keys(x, step.key);
    else
        exchange_write(x, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(steps)}, answer);
}

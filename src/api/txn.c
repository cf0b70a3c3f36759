/* POST /txn and DELETE /db/: changes of many keys at one revision, as one entry (wire/txn.h). */
#include <inttypes.h>

#include "api/access.h"
#include "api/body.h"
#include "api/handlers.h"
#include "api/limits.h"
#include "api/refusal.h"
#include "base/check.h"
#include "front/reply.h"
#include "server/service/limits.h"
#include "server/service/service_range.h"
#include "wire/pairs.h"
#include "wire/reader.h"
#include "wire/txn.h"

/* The lines of a body so far. Their conditions are in x->txn_conditions. */
struct lines {
    struct bytes changes;             /* steps */
    struct bytes keys;                /* one after the other ... */
    size_t key_at[TXN_LINES_MAX + 1]; /* ... and where each begins */
    unsigned count;
};

static bool check_headers(struct exchange *x)
{
    if (!exchange_has_condition(x))
        return true;
    answer_invalid(x->request, "If-Match and If-None-Match are for one key: a line of POST /txn takes \"etag\":N");
    return false;
}

/* ---- POST /txn: the lines ---- */

static bool has_key(const struct lines *lines, struct view key)
{
    for (unsigned i = 0; i < lines->count; i++)
        if (view_equal(key, view_of(lines->keys.data + lines->key_at[i], lines->key_at[i + 1] - lines->key_at[i])))
            return true;
    return false;
}

static bool check_line(struct exchange *x, const struct lines *lines, const struct pairs_item *item)
{
    const uint64_t max_value_size = x->api->options.max_value_size;
    const bool writes = item->sets || item->deletes;

    if (writes && !access_may_key(x, RIGHT_WRITE, item->pair.key))
        return false;
    if ((item->checks || !writes) && !access_may_key(x, RIGHT_READ, item->pair.key))
        return false;
    if (lines->count == TXN_LINES_MAX)
        answer_invalid(x->request, "a transaction has at most %d lines: POST /db/ writes more, but not at one revision",
                       TXN_LINES_MAX);
    else if (item->pair.value.size > max_value_size)
        answer_error(x->request, 413, "too_large",
                     "line %" PRIu64 ": the value is longer than %" PRIu64 " bytes, the limit set by -max-value-size",
                     item->line, max_value_size);
    else if (has_key(lines, item->pair.key))
        answer_invalid(x->request, "line %" PRIu64 ": its key comes twice: one line takes condition and change",
                       item->line);
    else
        return true;
    return false;
}

static void add_line(struct exchange *x, struct lines *lines, const struct pairs_item *item)
{
    const struct record *r = &item->pair;

    if (lines->count == 0) {
        bytes_append(&x->txn_key, r->key.data, r->key.size);
        x->key = bytes_view(&x->txn_key);
    }
    bytes_append(&lines->keys, r->key.data, r->key.size);
    lines->count++;
    lines->key_at[lines->count] = lines->keys.size;
    if (item->checks)
        txn_append(
            &x->txn_conditions,
            &(struct txn_step){.kind = TXN_COMPARE, .key = r->key, .operand = r->revision, .skip = TXN_SKIP_REST});
    if (item->sets)
        txn_append(&lines->changes,
                   &(struct txn_step){.kind = TXN_PUT, .key = r->key, .value = r->value, .ttl_ms = r->ttl_ms});
    if (item->deletes)
        txn_append(&lines->changes, &(struct txn_step){.kind = TXN_DELETE, .key = r->key});
}

static bool read_lines(struct exchange *x, struct reader *body, struct lines *lines)
{
    struct pairs_item item;

    while (pairs_read_step(body, &item)) {
        if (!check_line(x, lines, &item))
            return false;
        add_line(x, lines, &item);
    }
    if (body->err != 0) {
        refuse_unknown(x, body->fault.text);
        return false;
    }
    if (lines->count == 0) {
        answer_invalid(x->request, "the body has no line such as {\"key\":\"K\",\"value\":\"V\"}");
        return false;
    }
    return true;
}

/* Appends the steps of the body: all conditions, and then all changes. False: it is answered. */
static bool make_steps(struct exchange *x, struct bytes *steps)
{
    struct lines lines = {.changes.limit = BYTES_NO_LIMIT, .keys.limit = BYTES_NO_LIMIT};
    struct reader *body = reader_of_view(x->request->body.received);
    const bool is_valid = read_lines(x, body, &lines);

    bytes_append(steps, x->txn_conditions.data, x->txn_conditions.size);
    bytes_append(steps, lines.changes.data, lines.changes.size);
    reader_free(body);
    bytes_clear(&lines.changes);
    bytes_clear(&lines.keys);
    return is_valid;
}

/* ---- POST /txn: the answer ---- */

/* False: the read has failed, not just found nothing. */
static bool read_key(struct exchange *x, struct view key, enum service_consistency consistency)
{
    struct service_result *result = &x->scratch->result;

    service_get(x->api->node, key, consistency, SERVICE_DEADLINE_MS, &x->scratch->value, result);
    return result->code == SERVICE_OK || result->code == SERVICE_NOT_FOUND;
}

/* The full time to live of a lease; 0: there is none. False: the read has failed. */
static bool read_lease_ttl(struct exchange *x, uint64_t lease, uint64_t *ttl_ms)
{
    struct bytes owner = {.limit = BYTES_NO_LIMIT};
    struct service_result result;

    *ttl_ms = 0;
    if (lease == 0)
        return true;
    service_get_lease(x->api->node, lease, SERVICE_STALE, SERVICE_DEADLINE_MS, &owner, &result);
    bytes_clear(&owner);
    if (result.code == SERVICE_OK)
        *ttl_ms = result.found.ttl_ms;
    return result.code == SERVICE_OK || result.code == SERVICE_NOT_FOUND;
}

/* Sends the line of the key that was just read. False: the client has gone, or a read has
 * failed. */
static bool send_key(struct exchange *x, struct view key)
{
    const struct service_result *result = &x->scratch->result;
    struct bytes *line = &x->scratch->text;
    uint64_t lease_ttl_ms = 0;

    if (!read_lease_ttl(x, result->found.lease, &lease_ttl_ms))
        return false;
    bytes_reset(line);
    pairs_append_head(line, &(struct record){.key = key, .revision = result->revision, .ttl_ms = result->found.ttl_ms});
    pairs_append_lease_ttl(line, lease_ttl_ms);
    if (result->code == SERVICE_OK)
        pairs_append_value(line, &(struct pairs_value){.value = bytes_view(&x->scratch->value)}, SIZE_MAX);
    else
        bytes_append_text(line, "}\n");
    return http_reply_write(x->request, bytes_view(line));
}

struct failed_keys {
    struct view conditions; /* those that are left */
    unsigned passed;
};

static bool next_failed_key(const struct exchange *x, struct failed_keys *keys, struct view *key)
{
    struct txn_step step;

    while (txn_take(&keys->conditions, &step)) {
        if (command_failures_has(&x->txn_failed, keys->passed++)) {
            *key = step.key;
            return true;
        }
    }
    return false;
}

/* A right may have been taken away while the request waited for its worker. False: it is
 * answered. */
static bool may_read_failed_keys(struct exchange *x)
{
    struct failed_keys keys = {.conditions = bytes_view(&x->txn_conditions)};
    struct view key = NO_KEY;

    while (next_failed_key(x, &keys, &key))
        if (!access_may_key(x, RIGHT_READ, key))
            return false;
    return true;
}

/* 412, with the keys whose conditions did not hold. Only the first read has to ask a quorum. */
static void send_failed_keys(struct exchange *x)
{
    struct failed_keys keys = {.conditions = bytes_view(&x->txn_conditions)};
    struct view key = NO_KEY;
    const bool has_failed_key = next_failed_key(x, &keys, &key);
    bool goes_well;

    CHECK(has_failed_key);
    if (!may_read_failed_keys(x))
        return;
    if (!read_key(x, key, SERVICE_LINEARIZABLE)) {
        refuse_result(x, OPERATION_WRITE);
        return;
    }
    answer_add_headers(x->request, TYPE_NDJSON, &x->scratch->result.stamp);
    http_reply_begin(x->request, 412);
    goes_well = send_key(x, key);
    while (goes_well && next_failed_key(x, &keys, &key))
        goes_well = read_key(x, key, SERVICE_STALE) && send_key(x, key);
    if (goes_well)
        http_reply_end(x->request);
    else
        http_reply_break_off(x->request);
}

static void answer_txn(struct exchange *x)
{
    const struct service_result *result = &x->scratch->result;

    if (result->code == SERVICE_CONDITION_FAILED) {
        x->txn_failed = result->applied.failed;
        exchange_in_worker(x, send_failed_keys);
    } else if (result_is_ok(x, OPERATION_WRITE)) {
        answer_json(x->request, 200, json_pack("{s:I}", "revision", (json_int_t)result->stamp.index), &result->stamp);
    }
}

void api_txn_post(struct exchange *x)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};

    if (!check_headers(x) || !body_receive(x, (struct body_limit){.bytes = TXN_BODY_MAX_BYTES}))
        return;
    if (make_steps(x, &steps))
        exchange_write(x, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&steps)}, answer_txn);
    bytes_clear(&steps);
}

/* ---- DELETE /db/ ---- */

static void answer_deleted(struct exchange *x, uint64_t count)
{
    const struct service_stamp *stamp = &x->scratch->result.stamp;

    answer_json(x->request, 200,
                json_pack("{s:I, s:I}", "deleted", (json_int_t)count, "revision", (json_int_t)stamp->index), stamp);
}

static void count_keys(struct exchange *x)
{
    uint8_t end_bytes[COMMAND_KEY_MAX];
    const struct service_range_query query = {.keys = {x->key, txn_prefix_end(x->key, end_bytes)}, .is_counted = true};
    struct service_range *range = service_range_open(x->api->node, SERVICE_LINEARIZABLE, &query, &x->scratch->result);
    const uint64_t count = range != NULL ? service_range_count(range) : 0;

    service_range_close(range);
    if (!access_still_holds(x))
        return;
    if (x->scratch->result.code == SERVICE_TOO_LONG)
        answer_error(x->request, 503, "interrupted", "counting the keys took too long: try a longer prefix");
    else if (result_is_ok(x, OPERATION_WRITE))
        answer_deleted(x, count);
}

static void after_deletion(struct exchange *x)
{
    if (result_is_ok(x, OPERATION_WRITE))
        answer_deleted(x, x->scratch->result.applied.deleted);
}

static void delete_keys(struct exchange *x)
{
    uint8_t end_bytes[COMMAND_KEY_MAX];
    const struct txn_step step = {.kind = TXN_DELETE, .key = x->key, .end = txn_prefix_end(x->key, end_bytes)};
    struct bytes steps = {.limit = BYTES_NO_LIMIT};

    txn_append(&steps, &step);
    exchange_write(x, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&steps)}, after_deletion);
    bytes_clear(&steps);
}

void api_txn_delete_prefix(struct exchange *x)
{
    bool all = false, dry_run = false;

    if (!check_headers(x) || !exchange_prefix(x))
        return;
    if (!exchange_flag(x, "all", &all) || !exchange_flag(x, "dry-run", &dry_run))
        return;
    if (!access_may(x, RIGHT_WRITE, x->key))
        return;
    if (x->key.size == 0 && !all)
        answer_invalid(x->request, "name a key after /db/, or ?prefix=P for the keys that begin with P, or ?all");
    else if (body_is_announced(x)) /* "curl -d dry-run" must not delete */
        answer_invalid(x->request, "DELETE /db/ takes no body: parameters follow the ?");
    else if (dry_run)
        count_keys(x);
    else
        delete_keys(x);
}

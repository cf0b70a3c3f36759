#include "api/history/undo_txn.h"

#include "api/limits.h"
#include "server/service/limits.h"
#include "wire/txn.h"

void undo_txn_clear(struct undo_txn *t)
{
    bytes_clear(&t->conditions);
    bytes_clear(&t->changes);
    *t = (struct undo_txn){.conditions.limit = BYTES_NO_LIMIT, .changes.limit = BYTES_NO_LIMIT};
}

static size_t size_of(const struct undo_txn *t)
{
    return t->conditions.size + t->changes.size;
}

static bool fits(const struct undo_txn *t)
{
    return t->count <= TXN_LINES_MAX && t->count_with_ttl <= TXN_TTL_LINES_MAX && size_of(t) <= TXN_BYTES_MAX;
}

void undo_txn_add(struct undo_txn *t, const struct undone_key *k)
{
    const struct txn_step put = {.kind = TXN_PUT, .key = k->key, .value = k->then.value, .ttl_ms = k->then.ttl_ms};
    const struct txn_step deletion = {.kind = TXN_DELETE, .key = k->key};

    if (!fits(t))
        return;
    t->count++;
    if (k->then.ttl_ms != 0)
        t->count_with_ttl++;
    txn_append(
        &t->conditions,
        &(struct txn_step){.kind = TXN_COMPARE, .key = k->key, .operand = k->now.revision, .skip = TXN_SKIP_REST});
    txn_append(&t->changes, record_exists(&k->then) ? &put : &deletion);
}

bool undo_txn_check_size(const struct undo_txn *t, struct exchange *x)
{
    if (!fits(t)) {
        response_send_error(x->request, 413, "too_large",
                            "with include-ttl, an undo is limited to %d MiB and %u keys, of which %u may have a TTL: "
                            "use longer prefixes, or skip-ttl",
                            TXN_BYTES_MAX_MIB, TXN_LINES_MAX, TXN_TTL_LINES_MAX);
        return false;
    }
    if (!exchange_claim_txn(x, size_of(t))) {
        exchange_refuse_for_memory(x);
        return false;
    }
    return true;
}

void undo_txn_write(struct undo_txn *t, struct exchange *x)
{
    struct service_result *result = &x->scratch->result;
    const uint64_t to = result->at;

    bytes_append_and_discard(&t->conditions, bytes_view(&t->changes));
    service_write(
        x->api->node,
        &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&t->conditions), .origin = exchange_origin(x)},
        SERVICE_DEADLINE_MS, result);
    result->at = to;
    result->store_revision = result->stamp.index;
}

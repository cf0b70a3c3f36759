/* A write can neither wait for memory nor be refused once it is proposed, but the size of its
 * output is known only when it is applied. So it claims an estimate first.
 *
 * While the budget is mostly free, the estimate is the largest possible output, which costs no
 * read. Otherwise the READ steps of both branches are measured in this member's store, so that a
 * small response never waits for memory. The keys may grow before the write is applied;
 * rpc_may_keep_write_response bounds that error. */
#include "etcd/rpc/rpc_writes.h"

#include <sys/param.h>

#include "etcd/message/key_range.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_memory.h"
#include "etcd/rpc/rpc_private.h"
#include "etcd/rpc/rpc_reads.h"
#include "etcd/rpc/rpc_waits.h"
#include "etcd/rpc/transport.h"
#include "front/memory.h"
#include "server/service/service_range.h"
#include "wire/record.h"
#include "wire/txn.h"

static uint64_t record_bytes(const struct txn_step *read, size_t key_size, size_t value_size)
{
    return sizeof(struct record) + key_size + (read->with_values ? value_size : 0);
}

static uint64_t largest_output(const struct rpc *r)
{
    struct view steps = bytes_view(&r->txn_steps);
    struct txn_step read;
    uint64_t bytes = 0;

    while (bytes < TXN_WRITE_OUTPUT_MAX && txn_take_read(&steps, &read)) {
        const uint64_t records = key_range_is_single(&read) ? 1 : MIN(read.limit, TXN_WRITE_OUTPUT_MAX);

        bytes += records * record_bytes(&read, RECORD_KEY_MAX, r->api->options.max_value_size);
    }
    return MIN(bytes, TXN_WRITE_OUTPUT_MAX);
}

static void write_txn(struct rpc *r)
{
    rpc_write_txn(r, r->execution.after_write);
}

static void claim_measured(struct rpc *r)
{
    const size_t size = MIN(r->execution.output_bytes, TXN_WRITE_OUTPUT_MAX);

    if (rpc_claim_response(r, size))
        write_txn(r);
    else
        rpc_await_memory(r, rpc_claim_bytes(r, size), write_txn);
}

/* ---- measuring: an error only lowers the estimate, and the write reports its own errors ---- */

static void after_key_read(struct rpc *r)
{
    r->execution.output_bytes = r->fetched.size;
    bytes_clear(&r->fetched);
    claim_measured(r);
}

/* It reads the published store, because a commit would slow down the other writes. */
static void measure_span(struct rpc *r, const struct txn_step *read, struct key_span keys)
{
    const struct service_range_query query = {
        .keys = keys,
        .at = {.kind = read->store_revision != 0 ? AS_OF_REVISION : AS_OF_CURRENT, .revision = read->store_revision}};
    struct service_range *range = service_range_open_after(r->api->node, 0, &query, rpc_budget(r), r->result);
    struct record record;

    if (range == NULL)
        return;
    service_range_mark(range);
    for (uint64_t count = 0; count < read->limit && r->execution.output_bytes < TXN_WRITE_OUTPUT_MAX; count++) {
        if (!service_range_skim(range, &record, r->result))
            break;
        r->execution.output_bytes += record_bytes(read, record.key.size, record.value.size);
    }
    service_range_close(range);
}

static void measure_read(struct rpc *r, const struct txn_step *read)
{
    bytes_auto_t end = {.limit = BYTES_NO_LIMIT};

    if (key_range_is_single(read)) {
        bytes_append(&end, read->key.data, read->key.size);
        bytes_append_char(&end, '\0');
        measure_span(r, read, (struct key_span){read->key, bytes_view(&end)});
    } else if (!key_range_is_empty(read)) {
        measure_span(r, read, (struct key_span){read->key, read->end});
    }
}

static void measure_reads(struct rpc *r)
{
    struct view steps = bytes_view(&r->txn_steps);
    struct txn_step read;

    r->execution.output_bytes = 0;
    while (!budget_is_exceeded(rpc_budget(r)) && txn_take_read(&steps, &read))
        measure_read(r, &read);
    if (budget_is_exceeded(rpc_budget(r)))
        r->execution.outgrows_pool = true;
    else
        rpc_continue_in_loop(r, claim_measured);
}

/* The usual case, such as a compare-and-swap or prev_kv, needs no thread. */
static bool reads_one_current_key(const struct rpc *r, struct view *key)
{
    struct view steps = bytes_view(&r->txn_steps);
    struct txn_step read, second;

    if (!txn_take_read(&steps, &read) || txn_take_read(&steps, &second))
        return false;
    *key = read.key;
    return key_range_is_single(&read) && read.store_revision == 0 && read.with_values;
}

static bool claim_largest_output(struct rpc *r)
{
    const uint64_t size = largest_output(r);

    if (size <= MEMORY_SMALL_BYTES || rpc_is_internal(r))
        return true;
    return memory_try_spare(&r->api->http->memory, &r->execution.claim, rpc_claim_bytes(r, 0) + size);
}

void rpc_write_with_output(struct rpc *r, rpc_callback *next)
{
    struct view key;

    r->execution.after_write = next;
    if (claim_largest_output(r))
        write_txn(r);
    else if (reads_one_current_key(r, &key) && !rpc_reads_are_cold(r))
        rpc_get(r, key, SERVICE_STALE, after_key_read);
    else
        rpc_offload(r, measure_reads);
}

/* The records go straight from the store into the response. A long response is sent in parts, each
 * made while the client takes the one before. gRPC puts the size of a message before it, so after
 * the first part the rest is measured, which reads no values.
 *
 * RangeStream sends each part as a separate message, called a chunk, and measures nothing.
 *
 * Each callback continues where the last one has ended, also after it has outgrown its pool. */
#include "etcd/kv/kv_list.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "etcd/kv/kv_response.h"
#include "etcd/limits.h"
#include "etcd/message/key_range.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_memory.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_reads.h"
#include "server/service/service_range.h"

/* How far a walk through the range has come. */
struct walk_progress {
    uint64_t records; /* that belong into the response */
    bool has_more;    /* another one would, but for the limit */
    bool has_ended;
};

struct list {
    struct service_range *range; /* NULL: it is not open yet, or any more */
    enum { LIST_FIRST_PART, LIST_MEASURING, LIST_LATER_PARTS } stage;
    struct walk_progress appended;
    struct walk_progress measured;
    uint64_t rest_bytes; /* of the records that were measured */

    /* For RangeStream. */
    struct etcd_header header; /* as of the opening of the range */
    size_t chunk_opened;       /* for pb_close */
};

bool kv_list_serves(const struct rpc *r)
{
    const struct etcd_range_request *q = &r->request.range;

    return q->range_end.size > 0 && q->sort_target == ETCD_BY_KEY && rpc_can_send_parts(r);
}

/* ---- the records of the response ---- */

typedef bool range_reader(struct service_range *range, struct record *out, struct service_result *r);

static uint64_t limit_of(const struct etcd_range_request *q)
{
    return q->limit > 0 ? (uint64_t)q->limit : UINT64_MAX;
}

/* Ends the walk if the count shows that no further record is needed. */
static void end_by_count(const struct etcd_range_request *q, const struct list *l, struct walk_progress *t)
{
    if (q->count_only) {
        t->has_ended = true;
    } else if (t->records == limit_of(q) && !kv_response_filters(q)) {
        t->has_ended = true;
        t->has_more = service_range_count(l->range) > t->records;
    }
}

/* False: the walk has ended, or else the read has failed. */
static bool take_record(struct rpc *r, range_reader *read, struct walk_progress *t, struct record *out)
{
    const struct etcd_range_request *q = &r->request.range;
    const struct list *l = r->kept;

    end_by_count(q, l, t);
    if (t->has_ended)
        return false;
    do {
        if (!read(l->range, out, r->result)) {
            t->has_ended = r->result->code == SERVICE_NOT_FOUND;
            return false;
        }
    } while (!kv_response_passes_filters(q, out));
    if (t->records == limit_of(q)) {
        t->has_ended = true;
        t->has_more = true;
        return false;
    }
    t->records++;
    return true;
}

/* The fields that follow the records. */
static struct etcd_range_response end_of(const struct list *l, const struct walk_progress *t)
{
    return (struct etcd_range_response){.more = t->has_more, .count = (int64_t)service_range_count(l->range)};
}

/* These two return false if the read has failed. */
static bool append_part(struct rpc *r, struct list *l)
{
    const struct pb_field *kvs = pb_field(etcd_range_response, "kvs");
    struct record record;

    while (r->response.size < LIST_PART_BYTES) {
        if (!take_record(r, service_range_next, &l->appended, &record))
            return l->appended.has_ended;
        kv_response_append_record(&r->response, kvs, &record);
    }
    return true;
}

static bool measure_rest(struct rpc *r, struct list *l)
{
    const struct pb_field *kvs = pb_field(etcd_range_response, "kvs");
    struct record record;

    while (take_record(r, service_range_skim, &l->measured, &record))
        l->rest_bytes += kv_response_record_size(kvs, &record);
    return l->measured.has_ended;
}

/* ---- stages: after `false` the rpc has failed, or has outgrown its pool ---- */

/* The store counts only ranges, so a single key becomes the range that contains only that key. The
 * end of that range is stored in r->txn_steps, which a list does not otherwise use. */
static struct key_span span_of_request(struct rpc *r)
{
    const struct txn_step bounds = key_range_step(TXN_READ, r->request.range.key, r->request.range.range_end);

    if (!key_range_is_single(&bounds))
        return (struct key_span){bounds.key, bounds.end};
    bytes_reset(&r->txn_steps);
    bytes_append(&r->txn_steps, bounds.key.data, bounds.key.size);
    bytes_append_char(&r->txn_steps, '\0');
    return (struct key_span){bounds.key, bytes_view(&r->txn_steps)};
}

static bool open_range(struct rpc *r, struct list *l)
{
    const struct etcd_range_request *q = &r->request.range;
    struct service_range_query query = {.keys = span_of_request(r),
                                        .descends = q->sort_order == ETCD_SORT_DESCEND,
                                        .is_counted = true,
                                        .is_in_parts = true,
                                        .omits_values = q->keys_only};

    if (q->revision > 0)
        query.at = (struct service_as_of){.kind = AS_OF_REVISION, .revision = (uint64_t)q->revision};
    l->range = service_range_open_after(r->api->node, r->read_index, &query, rpc_budget(r), r->result);
    if (l->range == NULL) {
        CHECK(!rpc_check_read(r));
        return false;
    }
    r->header.revision = MAX(r->header.revision, (int64_t)r->result->store_revision);
    if (r->method->is_chunked)
        l->header = r->header;
    else
        rpc_respond(r, NULL);
    return true;
}

static bool resume_range(struct rpc *r, struct list *l)
{
    if (!service_range_resume(l->range, rpc_budget(r))) {
        rpc_fail(r, GRPC_OUT_OF_RANGE, ETCD_COMPACTED);
        return false;
    }
    (void)bytes_reserve(&r->response, LIST_PART_CAPACITY);
    return true;
}

static bool announce_size(struct rpc *r, struct list *l)
{
    const struct etcd_range_response end = end_of(l, &l->measured);
    const uint64_t size = r->response.size + l->rest_bytes + pb_size(etcd_range_response, &end);

    if (size > RPC_RESPONSE_MAX_BYTES) {
        rpc_fail(r, GRPC_EXHAUSTED, "a response is limited to 2 GiB: read the range in parts, with a limit");
        return false;
    }
    rpc_begin_parts(r, size);
    return true;
}

/* Leaves the next part in r->response. */
static bool make_part(struct rpc *r, struct list *l)
{
    if (l->stage != LIST_MEASURING && !append_part(r, l))
        return rpc_check_read(r);
    if (l->appended.has_ended || l->stage == LIST_LATER_PARTS)
        return true;
    if (l->stage == LIST_FIRST_PART) {
        l->stage = LIST_MEASURING;
        l->measured = l->appended;
        service_range_mark(l->range);
    }
    if (!measure_rest(r, l))
        return rpc_check_read(r);
    service_range_return(l->range);
    l->stage = LIST_LATER_PARTS;
    return announce_size(r, l);
}

/* Leaves the next chunk in r->response. As in etcd, only the last chunk has the header, `more` and
 * `count`, and it contains a key unless the result is empty: Kubernetes takes any further chunk as
 * a sign of more keys. */
static bool make_chunk(struct rpc *r, struct list *l)
{
    const struct etcd_range_request *q = &r->request.range;
    const uint64_t count = service_range_count(l->range);

    if (r->response.size == 0)
        l->chunk_opened = pb_open(&r->response, pb_field(etcd_range_stream_response, "range_response"));
    if (!append_part(r, l))
        return rpc_check_read(r);
    end_by_count(q, l, &l->appended);
    if (l->appended.records == count)
        l->appended.has_ended = true;
    if (l->appended.has_ended) {
        const struct etcd_range_response end = end_of(l, &l->appended);

        if (!q->count_only && l->appended.records != MIN(count, limit_of(q))) {
            rpc_fail(r, GRPC_UNAVAILABLE, RPC_STORE_CHANGED);
            return false;
        }
        pb_nest(&r->response, pb_field(etcd_range_response, "header"), &l->header);
        pb_encode(&r->response, etcd_range_response, &end);
    }
    pb_close(&r->response, l->chunk_opened);
    l->stage = LIST_LATER_PARTS;
    return true;
}

/* This comes before the client gets the last part, so its next page finds the bookmark. */
static void release_range(struct list *l)
{
    service_range_close(l->range);
    l->range = NULL;
}

static void finish(struct rpc *r, struct list *l)
{
    const struct etcd_range_response end = end_of(l, &l->appended);

    release_range(l);
    if (r->method->is_chunked)
        return;
    pb_encode(&r->response, etcd_range_response, &end);
    if (l->stage != LIST_FIRST_PART)
        rpc_end_parts(r);
}

/* A list holds neither records nor a read transaction while it waits for memory. */
static void start_over(struct rpc *r, struct list *l)
{
    release_range(l);
    *l = (struct list){.stage = LIST_FIRST_PART};
    bytes_clear(&r->response);
    if (!r->method->is_chunked)
        rpc_begin_parts(r, 0);
}

static void continue_list(struct rpc *r)
{
    struct list *l = r->kept;
    const bool has_sent = l->stage == LIST_LATER_PARTS;
    bool has_part = false;

    CHECK(rpc_is_offloaded(r));
    if (!(l->range == NULL ? open_range(r, l) : resume_range(r, l)))
        return;
    has_part = r->method->is_chunked ? make_chunk(r, l) : make_part(r, l);
    if (has_part && !has_sent && !rpc_claim_response(r, r->response.size)) {
        start_over(r, l);
        return;
    }
    if (has_part && l->appended.has_ended) {
        finish(r, l);
        return;
    }
    if (!service_range_pause(l->range))
        rpc_fail(r, GRPC_EXHAUSTED, "too many requests");
    else if (has_part)
        rpc_offload_when_sent(r, continue_list);
}

/* ---- in the event loop ---- */

static void tick_list(struct rpc *r)
{
    const struct list *l = r->kept;

    if (l->range != NULL)
        service_range_tick(l->range);
}

static void free_list(struct rpc *r)
{
    release_range(r->kept);
    free(r->kept);
}

void kv_list_begin(struct rpc *r)
{
    static const struct rpc_hooks hooks = {.tick = tick_list, .end = free_list};

    if (r->request.range.revision > r->header.revision) {
        rpc_fail(r, GRPC_OUT_OF_RANGE, ETCD_FUTURE);
        return;
    }
    rpc_keep(r, &hooks, xcalloc(1, sizeof(struct list)));
    rpc_offload(r, continue_list);
}

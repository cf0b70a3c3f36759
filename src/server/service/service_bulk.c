/* service_bulk.c -- many keys in a few entries.
 *
 * Pairs are gathered into a COMMAND_SET_MANY of BULK_BATCH_BYTES, which is proposed at once.
 * BULK_BATCHES of them are in flight at a time, so that the next one is read while disks and peers
 * have the last. One thread proposes them all: if one is lost with its leader, so are those after
 * it, and the lines that count as written have no gaps.
 *
 * The keys of a batch are sorted once, so that each member changes the store page by page. */
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "server/service/limits.h"
#include "server/service/service_private.h"
#include "store/kv/kv_cost.h"
#include "store/kv/kv_store.h"

struct batch {
    struct request request;
    raft_time until;
    uint64_t last_line;
};

struct place {
    uint32_t at, size; /* of a record in `gathered` */
    uint32_t key_size;
};

struct service_bulk {
    struct node *node;
    struct dry_run *dry_run; /* NULL: the batches are proposed */
    struct origin origin;
    unsigned deadline_ms;
    struct bytes gathered, sorted; /* the next batch */
    uint64_t count, max;           /* pairs in it, and their limit */
    struct bytes places;           /* a struct place for each of them */
    quota_set quotas;              /* towards which they count */
    quota_set full_quotas;         /* those that have rejected a batch */
    struct batch batches[BULK_BATCHES];
    unsigned first, under_way; /* in `batches`, a ring */
    uint64_t last_line;        /* of the next batch */
    uint64_t written;          /* the last line that took effect */
    struct service_stamp stamp;
    bool gap;               /* a batch in flight failed, so those after it do not count */
    enum service_code code; /* OK, or the first failure in the order of the batches */
};

/* In a small or nearly full store, a batch must not need more pages at once than there are. */
static void begin_batch(struct service_bulk *b)
{
    b->max = kv_store_space(b->node->kv).sets;
    b->count = 0;
    b->quotas = 0;
    bytes_reset(&b->places);
    bytes_reset(&b->gathered);
}

void service_bulk_open(struct node *n, struct origin origin, unsigned deadline_ms, struct service_bulk **out,
                       struct service_result *r)
{
    raft_time until = clock_now_ms() + deadline_ms;
    struct service_bulk *b = NULL;

    *r = (struct service_result){.code = SERVICE_OK};
    do {
        struct shared *s = node_lock(n);

        r->code = service_may_propose(s, USE_WRITE);
        if (r->code == SERVICE_OK)
            s->lifecycle.bulks++;
        service_fill_stamp(s, &r->stamp);
        node_unlock(n, &s);
    } while (service_try_again(n, r->code, until));
    if (r->code != SERVICE_OK)
        return;
    b = xcalloc(1, sizeof *b);
    b->node = n;
    b->origin = origin;
    b->deadline_ms = deadline_ms;
    b->stamp = r->stamp;
    bytes_init(&b->gathered, COMMAND_PART_MAX);
    bytes_init(&b->sorted, COMMAND_PART_MAX);
    bytes_init(&b->places, BYTES_NO_LIMIT);
    begin_batch(b);
    *out = b;
}

void service_bulk_open_dry_run(struct node *n, struct service_growth *growth, struct service_bulk **out,
                               struct service_result *r)
{
    struct dry_run d;

    if (!service_dry_run_begin(&d, n, growth, r))
        return;
    service_bulk_open(n, (struct origin){}, SERVICE_DEADLINE_MS, out, r);
    if (r->code != SERVICE_OK)
        return;
    (*out)->dry_run = xmalloc(sizeof d);
    *(*out)->dry_run = d;
}

/* A member that led when the bulk write began, and does not lead any more, has lost the rest. */
static void set_code(struct service_bulk *b, enum service_code code)
{
    b->code = code == SERVICE_NOT_LEADER || code == SERVICE_NO_LEADER ? SERVICE_LOST : code;
}

static void await_first(struct service_bulk *b)
{
    struct batch *batch = &b->batches[b->first];
    enum service_code code = SERVICE_OK;

    CHECK(b->under_way > 0);
    code = service_await_entry(b->node, &batch->request, batch->until);
    b->first = (b->first + 1) % BULK_BATCHES;
    b->under_way--;
    if (b->gap)
        return;
    if (code == SERVICE_OK) {
        b->written = batch->last_line;
        b->stamp.index = batch->request.index;
    } else {
        b->gap = true;
        set_code(b, code);
    }
}

/* Proposes a batch. Without space, or if too many entries are unfinished, it waits: first for its
 * own entries, and then for others or for space. */
static enum service_code propose(struct service_bulk *b, struct batch *batch, struct entry *e)
{
    unsigned tries = SERVICE_SPACE_TRIES;

    b->full_quotas = service_quotas_reject_entry(b->node, b->quotas, e);
    if (b->full_quotas != 0)
        return SERVICE_PREFIX_FULL;
    for (;;) {
        enum service_code code = service_propose(b->node, e, &batch->request, &b->stamp);
        bool may_pass = code == SERVICE_BUSY || (code == SERVICE_NO_SPACE && tries > 0);

        if (!may_pass || clock_now_ms() >= batch->until)
            return code;
        if (b->under_way > 0) {
            await_first(b);
        } else {
            nanosleep(&(struct timespec){.tv_nsec = SERVICE_BULK_PAUSE_MS * 1000000L}, NULL);
            if (code == SERVICE_NO_SPACE)
                service_poll_for_space(b->node, e->cost, &tries);
        }
        if (b->code != SERVICE_OK)
            return b->code;
        if (code == SERVICE_NO_SPACE)
            kv_cost_complete(b->node->kv, e, 0);
    }
}

static struct view key_of(const struct place *p, const uint8_t *records)
{
    return view_of(records + p->at + COMMAND_PART_OVERHEAD, p->key_size);
}

/* Of two pairs with the same key, the later one must stay after the other. */
static int compare_places(const void *a, const void *b, void *records)
{
    const struct place *p = a, *q = b;
    int order = view_compare(key_of(p, records), key_of(q, records));

    if (order != 0)
        return order;
    return p->at < q->at ? -1 : 1;
}

/* The records of the batch, sorted by key. */
static struct view put_in_order(struct service_bulk *b)
{
    struct place *places = (void *)b->places.data;
    uint64_t ordered = 1;

    while (ordered < b->count && compare_places(&places[ordered - 1], &places[ordered], b->gathered.data) < 0)
        ordered++;
    if (ordered == b->count)
        return bytes_view(&b->gathered);
    qsort_r(places, b->count, sizeof *places, compare_places, b->gathered.data);
    bytes_reset(&b->sorted);
    for (uint64_t i = 0; i < b->count; i++)
        bytes_append(&b->sorted, b->gathered.data + places[i].at, places[i].size);
    return bytes_view(&b->sorted);
}

static void send_entry(struct service_bulk *b, struct entry *e)
{
    struct batch *batch = &b->batches[(b->first + b->under_way) % BULK_BATCHES];

    *batch = (struct batch){.until = clock_now_ms() + b->deadline_ms, .last_line = b->last_line};
    const enum service_code code = propose(b, batch, e);
    if (code == SERVICE_OK) {
        b->under_way++;
        return;
    }
    entry_unref(e);
    if (!b->gap)
        set_code(b, code);
}

static void predict_entry(struct service_bulk *b, struct entry *e)
{
    b->code = service_dry_run_admit(b->dry_run, e, &b->full_quotas);
    entry_unref(e);
    if (b->code == SERVICE_OK)
        b->written = b->last_line;
}

static void send_batch(struct service_bulk *b)
{
    if (b->under_way == BULK_BATCHES)
        await_first(b);
    if (b->code != SERVICE_OK || b->count == 0)
        return;
    struct entry *e = service_make_entry(
        b->node, &(struct command){.op = COMMAND_SET_MANY, .envelope.origin = b->origin, .value = put_in_order(b)});
    if (b->dry_run != NULL)
        predict_entry(b, e);
    else
        send_entry(b, e);
    begin_batch(b);
}

bool service_bulk_set(struct service_bulk *b, const struct record *pair, uint64_t line)
{
    size_t size = COMMAND_PART_OVERHEAD + pair->key.size + pair->value.size;
    struct place place = {.key_size = (uint32_t)pair->key.size};
    bool is_full = false;

    if (pair->ttl_ms != 0 && b->max > BULK_TTL_KEYS)
        b->max = BULK_TTL_KEYS;
    is_full = b->gathered.size + size > BULK_BATCH_BYTES || b->count >= b->max;
    if (b->count > 0 && is_full)
        send_batch(b);
    if (b->code != SERVICE_OK)
        return false;
    place.at = (uint32_t)b->gathered.size;
    command_part_append(&b->gathered, pair);
    place.size = (uint32_t)b->gathered.size - place.at;
    bytes_append(&b->places, &place, sizeof place);
    b->count++;
    b->quotas |= quota_list_match(&b->node->options.quotas, pair->key);
    b->last_line = line;
    return true;
}

void service_bulk_close(struct service_bulk *b, uint64_t *written, struct service_result *r)
{
    struct shared *s = NULL;

    if (b == NULL)
        return;
    send_batch(b);
    while (b->under_way > 0)
        await_first(b);
    s = node_lock(b->node);
    s->lifecycle.bulks--;
    node_unlock(b->node, &s);
    *r = (struct service_result){.code = b->code, .stamp = b->stamp};
    if (b->code == SERVICE_PREFIX_FULL && b->dry_run != NULL)
        service_dry_run_explain(b->node, b->full_quotas, r);
    else if (b->code == SERVICE_PREFIX_FULL)
        service_quotas_explain(b->node, b->full_quotas, r);
    *written = b->written;
    bytes_clear(&b->gathered);
    bytes_clear(&b->sorted);
    bytes_clear(&b->places);
    free(b->dry_run);
    free(b);
}

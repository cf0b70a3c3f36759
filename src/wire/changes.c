#include "wire/changes.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/codec.h"
#include "wire/limits.h"

/* A change is these numbers, with seven bits in a byte, then its origin unless it shares one, the
 * grant if the key has a lease, the key, the previous value, and a value that its entry does not
 * have. The list never leaves the process. */
enum {
    KIND_AND_FLAGS,
    PLACE, /* of its entry among those of the list */
    AGE,   /* the revision less that of the key's creation */
    KEY_VERSION,
    LEASE,
    TTL,
    STARTED,
    KEY_SIZE,
    VALUE_SIZE,
    PLAIN_SIZE,
    VALUE_AT,
    NUMBER,
    ORIGIN_DISTANCE, /* from a shared origin to the start of this change; 0: it has its own */

    /* Only with HAS_PREVIOUS. */
    PREVIOUS_AGE,         /* the revision less that of the previous record */
    PREVIOUS_CREATED_AGE, /* the previous revision less that of the key's creation */
    PREVIOUS_VERSION,
    PREVIOUS_LEASE,
    PREVIOUS_TTL,
    PREVIOUS_PLAIN_SIZE,
    PREVIOUS_SIZE,
    NUMBERS
};
enum {
    HAD_TTL = 1,
    IS_LEASE = 2,
    KEEPS_REVISION = 4,
    HAS_PREVIOUS = 8,
    LACKS_PREVIOUS = 16,
    KEEPS_DEADLINE = 32,
    KIND_FACTOR = 64
};

#define ORIGIN_AND_GRANT_MAX (6 * VARINT_MAX + 3 * ORIGIN_TEXT_MAX)

static unsigned count_of_numbers(uint64_t flags)
{
    return (flags & HAS_PREVIOUS) != 0 ? NUMBERS : PREVIOUS_AGE;
}

/* As codec_take_varint, without its checks: changes_add has written these bytes. */
static inline uint64_t take_number(const uint8_t **at)
{
    uint64_t number = 0;

    if (**at < 0x80) /* most numbers */
        return *(*at)++;
    for (unsigned shift = 0;; shift += 7) {
        uint8_t byte = *(*at)++;

        number |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80)
            return number;
    }
}

/* ---- origins and grants ---- */

struct lease_grant lease_grant_of(const struct record *lease)
{
    if (lease->value.size > ORIGIN_TEXT_MAX) /* only an edited backup has such an owner */
        return (struct lease_grant){};
    return (struct lease_grant){.revision = lease->revision, .ttl_ms = lease->ttl_ms, .owner = lease->value};
}

static uint8_t *put_text(uint8_t *p, struct view text)
{
    CHECK(text.size <= ORIGIN_TEXT_MAX);
    p += codec_put_varint(p, text.size);
    if (text.size == 0)
        return p;
    return mempcpy(p, text.data, text.size);
}

static inline struct view take_text(const uint8_t **at)
{
    const size_t size = take_number(at);
    const struct view text = view_of(*at, size);

    *at += size;
    return text;
}

static uint8_t *put_origin(uint8_t *p, const struct origin *origin)
{
    p = mempcpy(p, &origin->time_ms, sizeof origin->time_ms);
    p = put_text(p, origin->user);
    return put_text(p, origin->client);
}

static inline struct origin take_origin(const uint8_t **at)
{
    struct origin origin;

    memcpy(&origin.time_ms, *at, sizeof origin.time_ms);
    *at += sizeof origin.time_ms;
    origin.user = take_text(at);
    origin.client = take_text(at);
    return origin;
}

static inline struct origin origin_at(const struct changes *c, size_t offset)
{
    const uint8_t *p = c->list.data + offset;

    return take_origin(&p);
}

/* Returns the ORIGIN_DISTANCE of the next change that is added. */
static size_t distance_to_origin(const struct changes *c, const struct origin *origin)
{
    if (c->last_origin_at == 0)
        return 0;

    const struct origin last = origin_at(c, c->last_origin_at);
    if (last.time_ms != origin->time_ms)
        return 0;
    if (!view_equal(last.user, origin->user) || !view_equal(last.client, origin->client))
        return 0;
    return c->list.size - c->last_origin_at;
}

static uint8_t *put_grant(uint8_t *p, const struct lease_grant *grant)
{
    p += codec_put_varint(p, grant->revision);
    p += codec_put_varint(p, grant->ttl_ms);
    return put_text(p, grant->owner);
}

static struct lease_grant take_grant(const uint8_t **at)
{
    struct lease_grant grant;

    grant.revision = take_number(at);
    grant.ttl_ms = take_number(at);
    grant.owner = take_text(at);
    return grant;
}

/* ---- the list ---- */

struct changes *changes_new(raft_index first)
{
    struct changes *c = xmalloc(sizeof *c);

    *c = (struct changes){.refs = 1, .first = first, .last = first - 1};
    bytes_init(&c->list, BYTES_NO_LIMIT);
    bytes_init(&c->auth, CHANGES_AUTH_MAX);
    bytes_init(&c->auth_steps, BYTES_NO_LIMIT);
    bytes_init(&c->search.index, BYTES_NO_LIMIT);
    return c;
}

static unsigned kind_and_flags(const struct key_change *change)
{
    unsigned number = KIND_FACTOR * change->kind;

    number |= change->had_ttl ? HAD_TTL : 0;
    number |= change->keeps_deadline ? KEEPS_DEADLINE : 0;
    number |= change->record.is_lease ? IS_LEASE : 0;
    number |= change->keeps_revision ? KEEPS_REVISION : 0;
    number |= record_exists(&change->previous) ? HAS_PREVIOUS : 0;
    number |= change->lacks_previous ? LACKS_PREVIOUS : 0;
    return number;
}

static void count_change(struct change_counts *counts, const struct key_change *change)
{
    if (change->record.is_lease && change->kind == KEY_SET)
        counts->leases_granted++;
    else if (change->record.is_lease)
        counts->leases_revoked++;
    else if (change->kind == KEY_SET)
        counts->puts++;
    else
        counts->deletes++;
    if (change->lacks_previous || change->record.lease != change->previous.lease)
        counts->of_leased_keys++;
}

void changes_add(struct changes *c, const struct key_change *change, const struct entry *e)
{
    const struct record *r = &change->record, *previous = &change->previous;
    /* A value that lies before the entry gives a very large offset. */
    uintptr_t at = e != NULL ? (uintptr_t)r->value.data - (uintptr_t)e->bytes : 0;
    bool in_entry = e != NULL && at < e->size;
    uint64_t n[NUMBERS] = {[KIND_AND_FLAGS] = kind_and_flags(change),
                           [PLACE] = r->revision - c->first,
                           [AGE] = change->kind == KEY_SET ? r->revision - r->created : 0,
                           [KEY_VERSION] = r->version,
                           [LEASE] = r->lease,
                           [TTL] = r->ttl_ms,
                           [STARTED] = r->started_ms,
                           [KEY_SIZE] = r->key.size,
                           [VALUE_SIZE] = r->value.size,
                           [PLAIN_SIZE] = r->plain_size,
                           [VALUE_AT] = in_entry ? at : 0,
                           [NUMBER] = change->number,
                           [ORIGIN_DISTANCE] = distance_to_origin(c, &change->origin),
                           [PREVIOUS_AGE] = r->revision - previous->revision,
                           [PREVIOUS_CREATED_AGE] = previous->revision - previous->created,
                           [PREVIOUS_VERSION] = previous->version,
                           [PREVIOUS_LEASE] = previous->lease,
                           [PREVIOUS_TTL] = previous->ttl_ms,
                           [PREVIOUS_PLAIN_SIZE] = previous->plain_size,
                           [PREVIOUS_SIZE] = record_exists(previous) ? previous->value.size : 0};
    const unsigned count = count_of_numbers(n[KIND_AND_FLAGS]);
    uint8_t *p = NULL;

    count_change(&c->counts, change);
    if (c->list.size > CHANGES_BYTES_MAX || c->unlisted == r->revision) {
        c->unlisted = r->revision;
        return;
    }
    p = bytes_reserve(&c->list, VARINT_MAX * NUMBERS + ORIGIN_AND_GRANT_MAX + r->key.size);
#pragma GCC unroll 32 /* most numbers take fewer instructions than a round of the loop */
    for (unsigned i = 0; i < count; i++)
        p += codec_put_varint(p, n[i]);
    if (n[ORIGIN_DISTANCE] == 0) {
        c->last_origin_at = (size_t)(p - c->list.data);
        p = put_origin(p, &change->origin);
    }
    if (r->lease != 0)
        p = put_grant(p, &change->grant);
    p = mempcpy(p, r->key.data, r->key.size);
    c->list.size = (size_t)(p - c->list.data);
    bytes_append(&c->list, previous->value.data, n[PREVIOUS_SIZE]);
    if (!in_entry)
        bytes_append(&c->list, r->value.data, r->value.size);
    if (change->had_ttl || r->ttl_ms != 0)
        c->has_ttl = true;
}

struct bytes *changes_begin_output(struct changes *c)
{
    c->outputs.limit = MIN(c->outputs.size, CHANGES_OUTPUTS_FULL) + TXN_WRITE_OUTPUT_MAX;
    return &c->outputs;
}

bool changes_outputs_are_full(const struct changes *c)
{
    return c->outputs.size >= CHANGES_OUTPUTS_FULL;
}

struct changes *changes_finish(struct changes *c)
{
    if (c->list.size > 0) {
        c->list.data = xrealloc(c->list.data, c->list.size);
        c->list.capacity = c->list.size;
    } else {
        bytes_clear(&c->list); /* space may have been reserved */
    }
    return c;
}

struct changes *changes_ref(struct changes *c)
{
    atomic_fetch_add(&c->refs, 1);
    return c;
}

void changes_unref(struct changes *c)
{
    if (c == NULL || atomic_fetch_sub(&c->refs, 1) > 1)
        return;
    bytes_clear(&c->list);
    bytes_clear(&c->outputs);
    bytes_clear(&c->auth);
    bytes_clear(&c->auth_steps);
    bytes_clear(&c->search.index);
    free(c);
}

/* Its value follows the key of the change. */
static struct record previous_of(const uint64_t n[NUMBERS], const struct record *changed)
{
    if ((n[KIND_AND_FLAGS] & HAS_PREVIOUS) == 0)
        return (struct record){};
    return (struct record){.key = changed->key,
                           .value = {changed->key.data + changed->key.size, n[PREVIOUS_SIZE]},
                           .revision = changed->revision - n[PREVIOUS_AGE],
                           .created = changed->revision - n[PREVIOUS_AGE] - n[PREVIOUS_CREATED_AGE],
                           .version = n[PREVIOUS_VERSION],
                           .lease = n[PREVIOUS_LEASE],
                           .ttl_ms = n[PREVIOUS_TTL],
                           .plain_size = (uint32_t)n[PREVIOUS_PLAIN_SIZE]};
}

bool changes_next(const struct changes *c, size_t *offset, struct key_change *out)
{
    uint64_t n[NUMBERS] = {};
    const uint8_t *p = NULL;

    CHECK(*offset <= c->list.size);
    if (*offset == c->list.size)
        return false;
    p = c->list.data + *offset;
    n[KIND_AND_FLAGS] = take_number(&p);
#pragma GCC unroll 32 /* as in changes_add */
    for (unsigned i = KIND_AND_FLAGS + 1; i < count_of_numbers(n[KIND_AND_FLAGS]); i++)
        n[i] = take_number(&p);
    out->origin = n[ORIGIN_DISTANCE] == 0 ? take_origin(&p) : origin_at(c, *offset - n[ORIGIN_DISTANCE]);
    out->grant = n[LEASE] != 0 ? take_grant(&p) : (struct lease_grant){};
    out->kind = (enum key_event)(n[KIND_AND_FLAGS] / KIND_FACTOR);
    out->had_ttl = (n[KIND_AND_FLAGS] & HAD_TTL) != 0;
    out->keeps_deadline = (n[KIND_AND_FLAGS] & KEEPS_DEADLINE) != 0;
    out->keeps_revision = (n[KIND_AND_FLAGS] & KEEPS_REVISION) != 0;
    out->value_at = n[VALUE_AT];
    out->number = n[NUMBER];
    out->lacks_previous = (n[KIND_AND_FLAGS] & LACKS_PREVIOUS) != 0;
    out->record = (struct record){.key = {p, n[KEY_SIZE]},
                                  .value = {p + n[KEY_SIZE] + n[PREVIOUS_SIZE], n[VALUE_SIZE]},
                                  .revision = c->first + n[PLACE],
                                  .created = c->first + n[PLACE] - n[AGE],
                                  .version = n[KEY_VERSION],
                                  .lease = n[LEASE],
                                  .ttl_ms = n[TTL],
                                  .started_ms = n[STARTED],
                                  .plain_size = (uint32_t)n[PLAIN_SIZE],
                                  .is_lease = (n[KIND_AND_FLAGS] & IS_LEASE) != 0};
    out->previous = previous_of(n, &out->record);
    *offset = (size_t)(out->record.value.data - c->list.data);
    if (n[VALUE_AT] == 0) /* the value is in the list, not in the entry */
        *offset += n[VALUE_SIZE];
    return true;
}

void changes_find_value(struct key_change *change, const struct entry *e)
{
    if (change->value_at == 0)
        return;
    CHECK(change->value_at + change->record.value.size <= e->size);
    change->record.value.data = e->bytes + change->value_at;
}

/* ---- the search for some keys ---- */

struct keyed_offset {
    struct view key;
    uint32_t offset;
};

static int compare_keys(const void *first, const void *second)
{
    const struct keyed_offset *a = first;
    const struct keyed_offset *b = second;

    return view_compare(a->key, b->key);
}

static void index_next_run(struct changes *c)
{
    struct keyed_offset *run = xmalloc(CHANGES_INDEX_RUN * sizeof *run);
    struct changes_search *search = &c->search;
    size_t count = 0;

    CHECK(c->list.size <= UINT32_MAX);
    while (count < CHANGES_INDEX_RUN && search->indexed_bytes < c->list.size) {
        const uint32_t offset = (uint32_t)search->indexed_bytes;
        struct key_change change;

        CHECK(changes_next(c, &search->indexed_bytes, &change));
        run[count++] = (struct keyed_offset){change.record.key, offset};
    }
    qsort(run, count, sizeof *run, compare_keys);
    for (size_t i = 0; i < count; i++)
        bytes_append(&search->index, &run[i].offset, sizeof run[i].offset);
    free(run);
}

static struct view key_at(const struct changes *c, size_t offset)
{
    struct key_change change;

    CHECK(changes_next(c, &offset, &change));
    return change.record.key;
}

struct run {
    const uint32_t *offsets;
    size_t count;
};

/* Returns the part of the run that has the keys, by a binary search for each of its ends. */
static struct run narrow_run(const struct changes *c, struct run run, const struct key_interval *keys)
{
    size_t begin = 0, end = run.count;

    for (size_t bound = run.count; begin < bound;) {
        const size_t middle = (begin + bound) / 2;

        if (view_compare(key_at(c, run.offsets[middle]), keys->lower_bound) < 0)
            begin = middle + 1;
        else
            bound = middle;
    }
    for (size_t bound = begin; bound < end;) {
        const size_t middle = (bound + end) / 2;

        if (keys->has(keys->context, key_at(c, run.offsets[middle])))
            bound = middle + 1;
        else
            end = middle;
    }
    return (struct run){run.offsets + begin, end - begin};
}

/* The least offset from `from` on with one of the keys; if the index has none, its end. */
static size_t search_index(const struct changes *c, size_t from, const struct key_interval *keys)
{
    const uint32_t *offsets = (const void *)c->search.index.data;
    const size_t count = c->search.index.size / sizeof *offsets;
    size_t found = c->search.indexed_bytes;

    for (size_t begin = 0; begin < count && found == c->search.indexed_bytes; begin += CHANGES_INDEX_RUN) {
        const size_t end = MIN(begin + CHANGES_INDEX_RUN, count);
        struct run matches;

        if (end < count && offsets[end] <= from) /* a later run begins before `from` */
            continue;
        matches = narrow_run(c, (struct run){offsets + begin, end - begin}, keys);
        for (size_t i = 0; i < matches.count; i++)
            if (matches.offsets[i] >= from)
                found = MIN(found, matches.offsets[i]);
    }
    return found;
}

/* One call sorts at most one run, so it holds its thread up only briefly. */
size_t changes_skip(struct changes *c, size_t begin, size_t end, const struct key_interval *keys)
{
    CHECK(begin <= end);
    CHECK(end <= c->list.size);
    c->search.skipped_bytes += end - begin;
    if (c->search.skipped_bytes < CHANGES_PASSES_UNINDEXED * (uint64_t)c->list.size)
        return end;
    if (c->search.indexed_bytes <= end)
        index_next_run(c);
    if (c->search.indexed_bytes <= end)
        return end;
    return search_index(c, end, keys);
}

/* cost.c -- counts records as LMDB stores them. A row never spans two pages, and a value that does
 * not fit into half a page gets whole pages. So a value of 2100 bytes takes 4096. */
#include "wire/cost.h"

#include <sys/param.h>

#include "wire/command.h"
#include "wire/old/old_lease.h"
#include "wire/txn.h"

#define PAGE_HEAD       24u /* of LMDB 1.0; 0.9 has 16 */
#define ROW_HEAD        10u
#define NUMBER_BYTES    8u  /* of a page or a lease */
#define VALUE_HEAD      16u /* revision and hash */
#define PREFIX_BYTES    8u  /* before the head of a compressed or large value */
#define REFERENCE_BYTES 20u /* in the place of a large value (store/kv/kv_record.c) */
#define LINK_BYTES      16u /* the value of a segment of a long key (store/kv/key_table.c) */
/* A leaf has a row in a branch page, which may be half empty and has branch pages above it. */
#define BRANCH_FACTOR 3u
/* More than any disk has, but sums of it do not overflow. */
#define COST_MAX (UINT64_C(1) << 48)

struct row {
    uint64_t key, value; /* sizes */
};

enum filling { PAGES_FULL = 1, PAGES_HALF_EMPTY = 2 };

static bool needs_own_pages(struct row row, uint64_t page_size)
{
    return ROW_HEAD + row.key + row.value > (page_size - PAGE_HEAD) / 2;
}

uint64_t cost_of_leaf(uint64_t key_size, uint64_t page_size)
{
    return page_size + BRANCH_FACTOR * (ROW_HEAD + key_size);
}

static uint64_t bytes_of_row(struct row row, uint64_t page_size, enum filling filling)
{
    const uint64_t usable = page_size - PAGE_HEAD, name = ROW_HEAD + row.key;
    const bool overflows = needs_own_pages(row, page_size);
    const uint64_t in_leaf = name + (overflows ? NUMBER_BYTES : row.value);
    const uint64_t leaf = filling == PAGES_FULL ? page_size + name : cost_of_leaf(row.key, page_size);

    return filling * leaf / (usable / in_leaf) + (overflows ? roundup(PAGE_HEAD + row.value, page_size) : 0);
}

/* A long key is a chain of rows. */
static uint64_t bytes_of_key(struct row row, uint64_t page_size, enum filling filling)
{
    uint64_t bytes = 0;

    for (; row.key > OLD_KEY_MAX; row.key -= OLD_KEY_MAX)
        bytes += bytes_of_row((struct row){OLD_KEY_MAX, LINK_BYTES}, page_size, filling);
    if (bytes > 0)
        row.value += LINK_BYTES;
    return bytes + bytes_of_row(row, page_size, filling);
}

static struct row plain_row(const struct record *r)
{
    return (struct row){r->key.size, (record_is_compressed(r) ? PREFIX_BYTES : 0) + VALUE_HEAD + r->value.size};
}

static struct row extended_row(const struct record *r)
{
    return (struct row){r->key.size, plain_row(r).value + RECORD_EXTENSION_SIZE};
}

uint64_t cost_in_leaf(const struct record *r, uint64_t page_size)
{
    const struct row row = extended_row(r);

    if (row.key > OLD_KEY_MAX || needs_own_pages(row, page_size))
        return 0;
    return bytes_of_row(row, page_size, PAGES_HALF_EMPTY);
}

uint64_t cost_when_loaded(const struct record *r, uint64_t page_size)
{
    const struct row in_index = {r->key.size, NUMBER_BYTES};
    const uint64_t bytes = bytes_of_key(extended_row(r), page_size, PAGES_FULL);

    return bytes + (record_expires(r) && !r->is_lease ? bytes_of_key(in_index, page_size, PAGES_HALF_EMPTY) : 0);
}

static void count_record(struct cost *cost, const struct record *r, uint64_t page_size)
{
    const struct row plain = plain_row(r);
    const struct row extended = extended_row(r);
    const struct row in_index = {r->key.size, NUMBER_BYTES};

    /* A record that replaces another is extended, too, but does not add to the store. */
    cost->stored += bytes_of_key(record_expires(r) ? extended : plain, page_size, PAGES_FULL);
    cost->written += bytes_of_key(extended, page_size, PAGES_HALF_EMPTY);
    if (r->value.size > LARGE_VALUE_BYTES) { /* it gets a second row, which repeats the key */
        const struct row reference = {r->key.size, PREFIX_BYTES + VALUE_HEAD + RECORD_EXTENSION_SIZE + REFERENCE_BYTES};

        cost->written += bytes_of_key(reference, page_size, PAGES_HALF_EMPTY) + page_size;
    }
    if (!record_expires(r))
        return;
    cost->stored += bytes_of_key(in_index, page_size, PAGES_FULL);
    cost->written += bytes_of_key(in_index, page_size, PAGES_HALF_EMPTY);
}

static void count_steps(struct cost *cost, struct view steps, uint64_t page_size)
{
    struct txn_step step;

    while (txn_take(&steps, &step)) {
        const struct record put = txn_record_of(&step);

        if (step.kind == TXN_PUT)
            count_record(cost, &put, page_size);
    }
}

static void count_part(struct cost *cost, struct view records, uint64_t page_size)
{
    struct record r;

    while (command_part_take(&records, &r) == 0)
        count_record(cost, &r, page_size);
}

static void count_counter(struct cost *cost, struct record counter, uint64_t page_size)
{
    counter.value.size = sizeof(struct counter_text);
    count_record(cost, &counter, page_size);
}

void cost_count_records(struct cost *cost, const struct command *c, uint64_t page_size)
{
    const struct record set = command_record_of(c);

    cost->stored = 0;
    cost->written = 0;
    switch (c->op) {
    case COMMAND_SET:
    case COMMAND_SET_TTL:
    case COMMAND_AUTH:
        count_record(cost, &set, page_size);
        break;
    case COMMAND_INCREMENT:
        count_counter(cost, set, page_size);
        break;
    case COMMAND_TXN:
        count_steps(cost, c->value, page_size);
        break;
    case COMMAND_SET_MANY:
    case COMMAND_RESTORE_PART:
        count_part(cost, c->value, page_size);
        break;
    case COMMAND_UNDO:
        cost->stored = MIN(c->undo.bytes_max, COST_MAX);
        cost->written = cost->stored;
        break;
    case COMMAND_DELETE:
    case COMMAND_EXPIRE:
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_END:
    case COMMAND_RESTORE_ABANDON:
    case COMMAND_FORMAT:
    case COMMAND_AUTO_COMPACT:
    case COMMAND_COMPACT:
    case COMMAND_ERASE:
    case COMMAND_RENEW:
    case COMMAND_RENEW_LEASE:
    case COMMAND_ELAPSED:
    case COMMAND_BUMP:
        break; /* they add no record */
    }
}

uint64_t cost_per_file(struct cost cost)
{
    return MAX(cost.logged, cost.written + cost.copied);
}

/* txn_output.h -- what a transaction has read, from which its answer is made.
 *
 * Each READ that runs adds the records of its range, up to its limit, and then a RANGE_END. Each
 * SKIP with a `branch` that runs adds a BRANCH. The bytes never leave the process. */
#ifndef WIRE_TXN_OUTPUT_H
#define WIRE_TXN_OUTPUT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/record.h"

enum txn_item_kind { TXN_ITEM_RECORD, TXN_ITEM_RANGE_END, TXN_ITEM_BRANCH };

/* The fields of the other kinds are 0. */
struct txn_item {
    enum txn_item_kind kind;
    struct record record;    /* RECORD */
    uint64_t count;          /* RANGE_END: the keys in the range, also those beyond the limit */
    uint64_t store_revision; /* RANGE_END: as the READ saw it */
    uint64_t branch;         /* BRANCH: that of the SKIP */
};

/* Both copy key and value, and set output->overflow if they do not fit. A record has a key. */
void txn_output_add(struct bytes *output, const struct txn_item *item);
void txn_output_add_record(struct bytes *output, const struct record *r);
/* Takes the first item, with views into *rest, which moves on. False: *rest is empty, and *out is
 * untouched. */
bool txn_output_take(struct view *rest, struct txn_item *out);

#endif

/* txn_output.h -- the data that a transaction has read, from which its response is built.
 *
 * The output is a list of items. Each READ step (txn.h) that runs adds the records of its range, up
 * to its limit, and then a RANGE_END item. A SKIP step that runs adds a BRANCH item if its `branch`
 * is not 0. That item shows which branch the transaction has taken. The encoded output never
 * leaves the process. */
#ifndef WIRE_TXN_OUTPUT_H
#define WIRE_TXN_OUTPUT_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/record.h"

enum txn_item_kind { TXN_ITEM_RECORD, TXN_ITEM_RANGE_END, TXN_ITEM_BRANCH };

/* One item of the output. Fields that do not apply to its kind are 0. */
struct txn_item {
    enum txn_item_kind kind;
    struct record record; /* RECORD */
    /* RANGE_END: the number of keys in the range, including those beyond the limit. */
    uint64_t count;
    uint64_t store_revision; /* RANGE_END: the store's revision as the READ saw it */
    uint64_t branch;         /* BRANCH: the `branch` of the SKIP */
};

/* These functions append an item. They copy the key and the plain value, and set output->overflow
 * if the item does not fit. A record must have a key. */
void txn_output_add(struct bytes *output, const struct txn_item *item);
void txn_output_add_record(struct bytes *output, const struct record *r);
/* Decodes the first item, with views into *rest, and advances *rest. Returns false, and leaves *out
 * unchanged, if *rest is empty. */
bool txn_output_take(struct view *rest, struct txn_item *out);

#endif

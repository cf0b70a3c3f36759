/* kv_duplicates.h -- detects whether a Txn could change a key twice in one revision.
 *
 * A key must not be put twice, or be both put and deleted, unless the two operations are in
 * different branches of one Txn. A key may be deleted twice, because the second deletion changes
 * nothing. */
#ifndef ETCD_KV_KV_DUPLICATES_H
#define ETCD_KV_KV_DUPLICATES_H

#include "wire/txn.h"

struct planned_txn_step {
    struct txn_step step;
    /* A Txn is flattened into an array of steps (kv_plan.h). If this step begins a success branch,
     * these are the array indexes at which the same Txn's failure branch begins and ends. Both are
     * 0 in all other steps. */
    unsigned failure_begin, failure_end;
};

/* Returns whether the steps could change a key twice. Takes O(count * log(count)) time for each
 * level of nesting. */
bool kv_duplicates_exist(const struct planned_txn_step *steps, unsigned count);

#endif

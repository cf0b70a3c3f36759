/* kv_duplicates.h -- whether a Txn could change a key twice in its revision.
 *
 * A key must not be put twice, or be put and deleted, unless the two steps are in different
 * branches of one Txn. It may be deleted twice, for the second time changes nothing. */
#ifndef ETCD_KV_KV_DUPLICATES_H
#define ETCD_KV_KV_DUPLICATES_H

#include <stdbool.h>

#include "wire/txn.h"

struct planned_txn_step {
    struct txn_step step;
    /* Of the first step of a branch of success, else 0: the places at which the branch of failure
     * begins and ends. */
    unsigned failure_begin, failure_end;
};

/* It takes time by count * log(count), for each level of nesting. */
bool kv_duplicates_exist(const struct planned_txn_step *steps, unsigned count);

#endif

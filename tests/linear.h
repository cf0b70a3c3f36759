/* linear.h -- a linearizability checker for one key: searches for an order of the clients'
 * operations that explains their results, from values and times alone [Wing and Gong 1993; Lowe
 * 2017].
 *
 * Each write of a history must have a unique value; 0 is "no such key". */
#ifndef TESTS_LINEAR_H
#define TESTS_LINEAR_H

#include <stddef.h>
#include <stdint.h>

enum linear_kind { LINEAR_READ, LINEAR_SET, LINEAR_DELETE, LINEAR_SET_IF };
enum linear_outcome {
    LINEAR_DONE,
    LINEAR_REFUSED, /* a LINEAR_SET_IF that found another value than it expected */
    LINEAR_UNKNOWN  /* it may take effect at any time after it was invoked, or never */
};
enum linear_result { LINEAR_YES, LINEAR_NO, LINEAR_UNDECIDED };

struct linear_op {
    enum linear_kind kind;
    enum linear_outcome outcome;
    bool existed;         /* a completed set or delete: whether there was a value before it */
    bool existed_unknown; /* the result did not say whether it existed */
    uint64_t value;       /* written or read */
    uint64_t expected;    /* LINEAR_SET_IF: takes effect if this is the value */
    uint64_t invoked, returned;
};

/* Sorts `ops`, and sets `returned` of those with an unknown outcome. */
enum linear_result linear_check(struct linear_op *ops, size_t count);

#endif

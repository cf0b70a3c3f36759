/* The linearizability checker (tests/linear.h) against a search through all orders: for each
 * history of a few operations, also impossible ones, the results must be equal. */
#include "../linear_orders.h"
#include "base/check.h"
#include "choices.h"
#include "fuzz.h"

#define OPS_MAX 6

static struct linear_op choose_op(struct choices *in, unsigned number)
{
    uint8_t what = choose_byte(in);
    struct linear_op op = {.kind = (enum linear_kind)(what % 4), .value = number + 1, .existed = what >> 2 & 1};

    op.invoked = choose(in, 32);
    op.returned = op.invoked + choose(in, 16);
    op.expected = op.kind == LINEAR_SET_IF ? choose(in, OPS_MAX + 1) : 0;
    if (op.kind == LINEAR_READ)
        op.value = choose(in, OPS_MAX + 1);
    else if (what >> 6 == 3)
        op.outcome = LINEAR_UNKNOWN; /* a read without a response is in no history */
    else if (op.kind == LINEAR_SET_IF && (what >> 3 & 1))
        op.outcome = LINEAR_REFUSED;
    return op;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct choices in = {data, size};
    struct linear_op ops[OPS_MAX], copy[OPS_MAX];
    unsigned count = 0;
    bool explained;

    while (in.left > 0 && count < OPS_MAX) {
        ops[count] = choose_op(&in, count);
        count++;
    }
    memcpy(copy, ops, sizeof copy);
    explained = orders_explain(ops, count, 0, 0);
    CHECK(linear_check(copy, count) == (explained ? LINEAR_YES : LINEAR_NO));
    return 0;
}

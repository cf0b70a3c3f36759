#include "etcd/message/key_range.h"

#include <sys/param.h>

#include "server/service/service.h"

/* A client may send bounds of any length, but a step takes only short ones. No key is longer than
 * COMMAND_KEY_MAX, so one byte more places a bound among all keys as the whole of it would. */
#define BOUND_MAX (COMMAND_KEY_MAX + 1)

struct txn_step key_range_step(enum txn_kind kind, struct view key, struct view range_end)
{
    key.size = MIN(key.size, BOUND_MAX);
    range_end.size = MIN(range_end.size, BOUND_MAX);
    return (struct txn_step){.kind = (uint8_t)kind, .key = key, .end = range_end};
}

bool key_range_is_single(const struct txn_step *range)
{
    return range->end.size == 0;
}

static bool is_unbounded(const struct txn_step *range)
{
    return view_equal(range->end, TXN_END_OF_KEYS);
}

bool key_range_is_empty(const struct txn_step *range)
{
    if (key_range_is_single(range) || is_unbounded(range))
        return false;
    return view_compare(range->key, range->end) >= 0;
}

bool key_range_has(const struct txn_step *range, struct view key)
{
    if (key_range_is_single(range))
        return view_equal(key, range->key);
    return view_compare(key, range->key) >= 0 && txn_range_has(range, key);
}

struct view key_range_prefix(const struct txn_step *range)
{
    struct view prefix = view_of(range->key.data, MIN(range->key.size, COMMAND_KEY_MAX));
    uint8_t buffer[COMMAND_KEY_MAX];

    if (key_range_is_single(range))
        return prefix;
    /* A client asks for the prefix "a/" with the range "a/".."a0". */
    if (view_equal(range->end, txn_prefix_end(prefix, buffer)))
        return prefix;
    if (is_unbounded(range))
        return view_of(prefix.data, 0);
    /* Any key between two bounds begins with the bytes that the bounds have in common. */
    while (prefix.size > 0 && !view_starts_with(range->end, prefix))
        prefix.size--;
    return prefix;
}

/* key_range.h -- the keys that a request of etcd names by its fields `key` and `range_end`.
 *
 *     range_end is empty         the key alone
 *     range_end is one byte 0    all keys from `key` on (TXN_END_OF_KEYS)
 *     any other                  key..range_end, without the end
 *
 * The step of a transaction has the same convention, so a struct txn_step holds a range. */
#ifndef ETCD_MESSAGE_KEY_RANGE_H
#define ETCD_MESSAGE_KEY_RANGE_H

#include <stdbool.h>

#include "base/bytes.h"
#include "wire/txn.h"

/* No key is empty, so one byte 0 is the first of all keys. */
#define KEY_RANGE_FIRST_KEY view_of("", 1)

/* The step has views of `key` and `range_end`. */
struct txn_step key_range_step(enum txn_kind kind, struct view key, struct view range_end);

bool key_range_is_single(const struct txn_step *range);
bool key_range_is_empty(const struct txn_step *range); /* it ends where it begins, or before */
bool key_range_has(const struct txn_step *range, struct view key);
/* A prefix of all keys in a range that is not empty, as a view of range->key. */
struct view key_range_prefix(const struct txn_step *range);

#endif

/* key_range.h -- the range of keys that an etcd request specifies in `key` and `range_end`.
 *
 *     range_end is empty         the key alone
 *     range_end is a zero byte   all keys from `key` on (TXN_END_OF_KEYS)
 *     any other                  key..range_end, excluding the end
 *
 * A step of a store transaction (wire/txn.h) uses the same convention, so these functions represent
 * a range as a struct txn_step. */
#ifndef ETCD_MESSAGE_KEY_RANGE_H
#define ETCD_MESSAGE_KEY_RANGE_H

#include "base/bytes.h"
#include "wire/txn.h"

/* Keys are never empty, so a single zero byte is the lowest key. */
#define KEY_RANGE_FIRST_KEY view_of("", 1)

/* Returns the range as a struct txn_step of this `kind`. The step points to the data of `key` and
 * `range_end`. */
struct txn_step key_range_step(enum txn_kind kind, struct view key, struct view range_end);

bool key_range_is_single(const struct txn_step *range);
bool key_range_is_empty(const struct txn_step *range); /* true if the end is not above the start */
bool key_range_has(const struct txn_step *range, struct view key);
/* Returns a prefix that every key in the range has. The range must not be empty. The result points
 * into range->key. */
struct view key_range_prefix(const struct txn_step *range);

#endif

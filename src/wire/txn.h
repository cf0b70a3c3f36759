/* txn.h -- the steps of a transaction: the value of a COMMAND_TXN or COMMAND_EXPIRE.
 *
 * Steps run in order. A comparison that fails skips a given number of the following steps, and a
 * SKIP step skips them unconditionally. This expresses "if, then, else" at any depth without
 * recursion. All comparisons see the store as it was before the entry. The steps that run must not
 * name a key twice, or put a key that another step deletes as part of a range.
 *
 * A transaction is one entry, however many keys it changes. Its steps must therefore fit in
 * COMMAND_PART_MAX bytes. The time to apply them is proportional to their size.
 *
 * A transaction also produces output for its client (txn_output.h): the records that its READ steps
 * find, and numbers that show which branches it has taken. */
#ifndef WIRE_TXN_H
#define WIRE_TXN_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/limits.h"
#include "wire/record.h"

#define TXN_SKIP_REST TXN_STEPS_MAX /* as a step's `skip`: all steps that follow */
/* The value of a step's `limit` that selects all records. Members accept no higher limit in an
 * entry. */
#define TXN_NO_LIMIT    UINT64_C(9000000000000)
#define TXN_END_OF_KEYS view_of("", 1) /* as a step's `end`: all keys from `key` on */

enum txn_kind {
    /* Holds if the comparison is true for each key in the range. If the range has no keys, the
     * comparison is made with an absent key. */
    TXN_COMPARE,
    TXN_SKIP,
    TXN_PUT,    /* sets a key, or grants a lease */
    TXN_DELETE, /* deleting a single lease also deletes the keys attached to it */
    TXN_READ    /* sees the effects of the preceding steps */
};
/* The attribute that a COMPARE tests. For an absent key, the numeric attributes are 0, and every
 * comparison of the value fails. */
enum txn_target {
    TXN_REVISION,
    TXN_CREATED,
    TXN_VERSION,
    TXN_LEASE,
    TXN_VALUE,
    TXN_LASTING_REVISION /* the revision, but 0 for a key with a TTL or a lease */
};
enum txn_relation { TXN_EQUAL, TXN_GREATER, TXN_LESS, TXN_NOT_EQUAL };

/* One step. Fields that do not apply to its kind are 0. */
struct txn_step {
    uint8_t kind; /* enum txn_kind */
    /* The range key..end, or `key` alone if `end` is empty. A SKIP has neither. */
    struct view key, end;
    /* True if the step applies to leases (record.h) instead of keys. The `end` of a range of leases
     * must be TXN_END_OF_KEYS. */
    bool is_lease;
    struct view value; /* the value for a PUT, or for a COMPARE of TXN_VALUE */
    /* The number of steps to skip after a SKIP, or after a COMPARE that fails. */
    uint32_t skip;

    /* A COMPARE tests "target relation operand", for example "version > 3". For the target
     * TXN_VALUE, `value` is used instead of `operand`. */
    uint8_t target, relation; /* enum txn_target, enum txn_relation */
    uint64_t operand;         /* compared as a signed number, as in etcd */

    /* SKIP */
    /* A number that is written to the output if the step runs, to show which branch was taken. If
     * it is 0, nothing is written. */
    uint64_t branch;

    /* PUT */
    uint64_t lease;                /* the id of the key's lease, which must exist; 0: none */
    uint64_t ttl_ms;               /* the key's own TTL, if it has no lease; 0: none */
    uint32_t plain_size;           /* as in struct record */
    bool keeps_value, keeps_lease; /* keep the key's current value or lease; the key must exist */

    /* READ */
    /* The revision to read at, which must not be below the compact revision. 0 means current. */
    uint64_t store_revision;
    uint64_t limit;   /* the maximum number of records to output; the rest are only counted */
    bool with_values; /* false: the records in the output have empty values */
};

/* Returns the record that a PUT sets, unless it keeps the key's value or lease. */
static inline struct record txn_record_of(const struct txn_step *put)
{
    return (struct record){.key = put->key,
                           .value = put->value,
                           .lease = put->lease,
                           .ttl_ms = put->ttl_ms,
                           .plain_size = put->plain_size,
                           .is_lease = put->is_lease};
}

void txn_append(struct bytes *out, const struct txn_step *step);
/* Decodes the first step, with views into *rest, and advances *rest. Returns false if no valid step
 * is left. */
bool txn_take(struct view *rest, struct txn_step *step);
/* Takes steps up to the next one that outputs records. Returns false if there is none. */
bool txn_take_read(struct view *rest, struct txn_step *step);
/* Returns the steps after the leading comparisons that decide whether any step runs. */
struct view txn_after_conditions(struct view steps);
/* Returns whether all steps can be decoded, and their number is within the limit. */
bool txn_is_valid(struct view steps);
/* Returns whether the number or the kind of the steps requires store format 6 (FORMAT_USERS). */
bool txn_needs_format_users(struct view steps);
/* Returns whether the step's key, or a bound of its range, is too long for store format 4. */
bool txn_step_is_long(const struct txn_step *step);

/* Returns the `end` of the range of all keys that begin with `prefix`. */
struct view txn_prefix_end(struct view prefix, uint8_t buffer[COMMAND_KEY_MAX]);
/* Returns whether `key` is in the step's range. The step must have an `end`, and `key` must not be
 * less than step->key. */
bool txn_range_has(const struct txn_step *step, struct view key);
/* Returns whether a COMPARE holds for the record, which is all zeros for an absent key. */
bool txn_holds(const struct txn_step *step, const struct record *r);

#endif

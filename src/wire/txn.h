/* txn.h -- the steps of a transaction: the value of a COMMAND_TXN or COMMAND_EXPIRE.
 *
 * Steps run in order. A comparison that fails skips some of them, which expresses "if, then, else"
 * at any depth without recursion. All comparisons see the store as it was before the entry. The
 * steps that run must not name a key twice, or put one that a range deletes.
 *
 * A transaction is one entry, however many keys it changes. So its steps have at most
 * COMMAND_PART_MAX bytes, and applying them takes time in proportion to that.
 *
 * A READ, and a SKIP with a `branch`, add to the transaction's output (txn_output.h). */
#ifndef WIRE_TXN_H
#define WIRE_TXN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/limits.h"
#include "wire/record.h"

#define TXN_SKIP_REST TXN_STEPS_MAX /* as `skip`: all steps that follow */
/* As `limit`: all records. It is the greatest limit that members accept in an entry. */
#define TXN_NO_LIMIT    UINT64_C(9000000000000)
#define TXN_END_OF_KEYS view_of("", 1) /* as `end`: all keys from `key` on */

enum txn_kind {
    TXN_COMPARE, /* must hold for each key of the range; an empty range is one absent key */
    TXN_SKIP,
    TXN_PUT,    /* of a lease, it grants that lease */
    TXN_DELETE, /* of one lease, it also deletes the keys that have that lease */
    TXN_READ    /* sees what the steps before it have done */
};
/* The numbers of an absent key are 0; no comparison of its value holds. */
enum txn_target {
    TXN_REVISION,
    TXN_CREATED,
    TXN_VERSION,
    TXN_LEASE,
    TXN_VALUE,
    TXN_LASTING_REVISION /* the revision, but 0 for a key with a time to live or a lease */
};
enum txn_relation { TXN_EQUAL, TXN_GREATER, TXN_LESS, TXN_NOT_EQUAL };

/* The fields of the other kinds are 0. */
struct txn_step {
    uint8_t kind;         /* enum txn_kind */
    struct view key, end; /* the range key..end; without `end`, the key alone. A SKIP has neither */
    bool is_lease;        /* these are keys of leases (record.h); a range ends at TXN_END_OF_KEYS */
    struct view value;    /* that a PUT sets, or that a COMPARE of TXN_VALUE compares with */
    uint32_t skip;        /* how many steps are left out after a SKIP, or a COMPARE that fails */

    /* COMPARE holds if the key's `target` stands in `relation` to `operand`, or to `value`. */
    uint8_t target, relation; /* enum txn_target, enum txn_relation */
    uint64_t operand;         /* compared as a signed number, as in etcd */

    /* SKIP */
    uint64_t branch; /* goes to the output if the step runs, to show the way taken; 0: none */

    /* PUT */
    uint64_t lease;                /* which must exist; 0: none */
    uint64_t ttl_ms;               /* the key's own time to live, without a lease; 0: none */
    bool keeps_value, keeps_lease; /* of the key, which must exist then */

    /* READ */
    /* As of which it reads, from the compact revision on; 0: the present. */
    uint64_t store_revision;
    uint64_t limit;   /* of the records in the output; the others are only counted */
    bool with_values; /* false: the records in the output have empty values */
};

void txn_append(struct bytes *out, const struct txn_step *step);
/* Takes the first step, with views into *rest, which moves on. False: no valid one is left. */
bool txn_take(struct view *rest, struct txn_step *step);
/* Whether all steps decode, and are not too many. */
bool txn_is_valid(struct view steps);
/* Whether they are so many, or of such a kind, that only FORMAT_USERS has them. */
bool txn_needs_format_users(struct view steps);
/* Whether its key, or a bound of its range, is longer than store format 4 has them. */
bool txn_step_is_long(const struct txn_step *step);

/* The `end` of the range of all keys with that prefix. */
struct view txn_prefix_end(struct view prefix, uint8_t buffer[COMMAND_KEY_MAX]);
/* For a step with an `end`: whether a key that is not less than step->key is in its range. */
bool txn_range_has(const struct txn_step *step, struct view key);
/* Whether a COMPARE holds for the record; all zero: an absent key. */
bool txn_holds(const struct txn_step *step, const struct record *r);

#endif

/* txn.h -- the steps of a transaction: the value of a COMMAND_TXN or COMMAND_EXPIRE.
 *
 * Steps run in order. A comparison that fails skips some of them, which expresses "if, then, else"
 * at any depth without recursion. All comparisons see the store as it was before the entry. The
 * steps that run must not name a key twice, or put one that a range deletes.
 *
 * Each READ that runs adds its records to the transaction's report (record_append), and then one
 * without a key: its `version` is the number of keys in the range, its `index` the revision. A SKIP
 * with a `number` adds such an end, too, with that number, to show which branch was taken. */
#ifndef WIRE_TXN_H
#define WIRE_TXN_H

#include "wire/record.h"

#define TXN_STEPS_MAX  16384u /* as `skip`: all that follow */
#define TXN_NO_LIMIT   RECORD_TTL_MAX_MS
#define TXN_REPORT_MAX (256u << 20) /* bytes */

enum txn_kind {
    TXN_COMPARE, /* must hold for each key of the range; an empty range is one absent key */
    TXN_SKIP,
    TXN_PUT,    /* with the key of a lease (record.h), it grants that */
    TXN_DELETE, /* with the key of a lease, also the keys that have it */
    TXN_READ    /* sees the steps before it; reports values only with `keeps_value` */
};
/* The numbers of an absent key are 0; no comparison of its value holds. */
enum txn_target { TXN_INDEX, TXN_CREATED, TXN_VERSION, TXN_LEASE, TXN_VALUE };
enum txn_relation { TXN_EQUAL, TXN_GREATER, TXN_LESS, TXN_NOT_EQUAL };

struct txn_step {
    uint8_t kind, target, relation; /* of the enums above */
    bool keeps_value, keeps_lease;  /* PUT: the key must exist then */
    uint16_t skip;                  /* steps behind a SKIP, or behind a COMPARE that fails */
    /* COMPARE: signed. PUT: a lease, which must exist, or 0. READ: the store's revision, or 0. */
    uint64_t number;
    union {
        uint64_t ttl_ms; /* PUT */
        uint64_t limit;  /* READ: of records in the report */
    };
    /* The range key..end. Without `end`: the key alone. One byte 0: all keys from it on. */
    struct view key, end;
    struct view value; /* PUT, COMPARE */
};

void txn_append(struct bytes *out, const struct txn_step *step);
/* Takes the first step, with views into *rest, which moves on. False: no valid one is left. */
bool txn_take(struct view *rest, struct txn_step *step);
/* Whether all steps decode, and are not too many. */
bool txn_is_valid(struct view steps);

/* The `end` of the range of all keys with that prefix. */
struct view txn_prefix_end(struct view prefix, uint8_t buffer[COMMAND_KEY_MAX]);
/* Whether a key that is not less than step->key is in its range. Only a range that begins with
 * the key of a lease has leases. */
bool txn_range_has(const struct txn_step *step, struct view key);
/* Whether a COMPARE holds for the record; all zero: an absent key. */
bool txn_holds(const struct txn_step *step, const struct record *r);

#endif

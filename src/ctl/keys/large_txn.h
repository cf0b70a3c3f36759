/* large_txn.h -- changes of any number of keys for POST /txn, kept in a temporary file. Each has
 * the condition that its key still has the revision of the record (0: it does not exist).
 *
 * Changes beyond the limits of one transaction begin another part. */
#ifndef CTL_KEYS_LARGE_TXN_H
#define CTL_KEYS_LARGE_TXN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/io/spool.h"
#include "wire/record.h"

/* As a member counts it, for its limits. */
struct txn_size {
    uint64_t lines, bytes;
};

struct txn_lines {
    struct spool spool;
    struct bytes pending; /* not in the spool yet */
    struct txn_size size; /* of the last part */
};

enum txn_conditions {
    TXN_CONDITIONAL,
    TXN_FORCEABLE, /* the same, and a conflict suggests -force and -missing */
    TXN_FORCED     /* no condition is sent */
};

struct large_txn {
    enum txn_conditions conditions;
    struct txn_lines changes, checks;
    struct bytes part_ends; /* a uint64_t for each part: its end in `changes` */
    /* For the message if a member refuses a value. */
    struct bytes key_of_longest; /* encoded */
    size_t longest;
};

void large_txn_open(struct large_txn *t, enum txn_conditions conditions);
void large_txn_set(struct large_txn *t, const struct record *r);
void large_txn_delete(struct large_txn *t, const struct record *r);
/* A condition without a change. These are sent only if one part has room for everything. */
void large_txn_check(struct large_txn *t, const struct record *r);
/* Whether the changes so far exceed one transaction. */
bool large_txn_needs_parts(const struct large_txn *t);
/* Names the longest value on standard error, if there is one. */
void large_txn_report_longest(const struct large_txn *t);
/* After the last key. Returns the number of parts; 0: there is no change. */
size_t large_txn_finish(struct large_txn *t);
/* Prints the revision of each part, and ends the process if one fails. Unless `prefix` is NULL, the
 * first has the condition that no key of it has been written after the revision `seen`. */
void large_txn_send(const struct large_txn *t, struct ctl *ctl, const struct operand *prefix, uint64_t seen);
void large_txn_close(struct large_txn *t);

#endif

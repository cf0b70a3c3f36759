/* large_txn.h -- collects changes to any number of keys in a temporary file, for POST /txn. The
 * caller passes each change as a struct record, whose `revision` is the key's current revision, or
 * 0 if the key does not exist. The change applies only if the key still has that revision.
 *
 * If the changes exceed the limits of one transaction, they are split into "parts". Each part is
 * sent as a separate transaction. */
#ifndef CTL_KEY_SETS_LARGE_TXN_H
#define CTL_KEY_SETS_LARGE_TXN_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/io/spool.h"
#include "wire/record.h"

/* The size of a transaction, as a member counts it against its limits. */
struct txn_size {
    uint64_t lines, bytes, lines_with_ttl;
};

struct txn_lines {
    struct spool spool;
    struct bytes pending; /* data that has not been written to the spool yet */
    struct txn_size size; /* the size of the part that is being filled */
};

enum txn_conditions {
    /* Each change applies only if its key still has the expected revision. */
    TXN_CONDITIONAL,
    /* Like TXN_CONDITIONAL, but the error message for a conflict suggests -force and -missing. */
    TXN_FORCEABLE,
    /* The changes apply whatever the keys' revisions are. */
    TXN_FORCED
};

struct large_txn {
    enum txn_conditions conditions;
    struct txn_lines changes, checks;
    struct bytes part_ends; /* the end offset of each part in `changes`, as uint64_t */
    /* The longest value's key and size, for the message if a member rejects a value. */
    struct bytes key_of_longest; /* percent-encoded */
    size_t longest;
};

void large_txn_open(struct large_txn *t, enum txn_conditions conditions);
void large_txn_set(struct large_txn *t, const struct record *r);
void large_txn_delete(struct large_txn *t, const struct record *r);
/* Requires that a key still has the record's revision, without changing the key. Such conditions
 * are sent only if they and all the changes fit in one transaction. */
void large_txn_check(struct large_txn *t, const struct record *r);
/* Returns whether the changes so far exceed the limits of one transaction. */
bool large_txn_needs_parts(const struct large_txn *t);
/* Returns whether there are changes so far, and they leave no space for all the conditions. */
bool large_txn_omits_checks(const struct large_txn *t);
/* Prints the key and size of the longest value among the changes to standard error, if there is
 * such a value. */
void large_txn_report_longest(const struct large_txn *t);
/* Finishes the transaction after the last key. Returns the number of parts, or 0 if nothing
 * changes. */
size_t large_txn_finish(struct large_txn *t);
/* Asks the leader whether it would accept all parts, and exits as large_txn_send would if not. Call
 * it after large_txn_finish, with or without -dry-run. It skips the real run of a single part,
 * which cannot stop halfway. */
void large_txn_predict(const struct large_txn *t, struct ctl *ctl);
/* Sends the parts and prints the revision of each. Exits if a part fails. If `prefix` is not NULL,
 * the first part has an additional condition: no key with that prefix may have been written after
 * the revision `seen`. */
void large_txn_send(const struct large_txn *t, struct ctl *ctl, const struct operand *prefix, uint64_t seen);
void large_txn_close(struct large_txn *t);

#endif

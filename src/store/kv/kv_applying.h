/* kv_applying.h -- one command that is being applied, and the four things that it can do to a key:
 * find, set, erase and renew. For kv_command.c and kv_txn.c. */
#ifndef STORE_KV_KV_APPLYING_H
#define STORE_KV_KV_APPLYING_H

#include <stdbool.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "store/kv/kv_tables.h"
#include "wire/changes.h"
#include "wire/command.h"
#include "wire/entry.h"
#include "wire/record.h"

struct kv_applying {
    const struct kv_tables *tables;
    struct metadata *metadata; /* with the changes so far */
    struct command_result *result;
    struct bytes *output; /* of a transaction (wire/txn_output.h); NULL: no client waits */

    /* A transaction that only reads has no entry, and none of these. */
    const struct entry *entry;
    raft_index index;        /* of the entry: the revision of the keys that it changes */
    enum key_event deletion; /* KEY_DELETED, or KEY_EXPIRED */
    struct changes *changes;
    uint64_t changed_keys; /* by this entry so far, without leases */
    struct origin origin;
    uint64_t history_room; /* as in struct envelope */
};

/* Makes the outcome COMMAND_ABSENT for that reason. That is no error, so it returns 0. */
int kv_applying_lacks(struct kv_applying *a, enum command_absence what);

/* As `find` of the tables, but an absent key is no error. *out is all zero then, and after an
 * error. */
int kv_applying_find(struct kv_applying *a, struct view key, unsigned flags, struct record *out);
/* Both change the key of the last kv_applying_find, whose result is `old`, and list that change.
 * `next` needs only key, value, lease and time to live. Errors are those of the tables. */
int kv_applying_set(struct kv_applying *a, const struct record *old, struct record next);
int kv_applying_erase(struct kv_applying *a, struct view key, const struct record *old);
/* Moves the start of its time to live, which is no change: no list and no row tells of it. */
int kv_applying_renew(struct kv_applying *a, struct view key, const struct record *old);

#endif

/* kv_applying.h -- the state of a command that is being applied, and its four operations on a key:
 * find, set, erase and renew. For kv_command.c and kv_txn.c. */
#ifndef STORE_KV_KV_APPLYING_H
#define STORE_KV_KV_APPLYING_H

#include "base/bytes.h"
#include "base/err.h"
#include "raft/raft.h"
#include "store/kv/kv_tables.h"
#include "wire/changes.h"
#include "wire/command.h"
#include "wire/entry.h"
#include "wire/record.h"

struct kv_applying {
    const struct kv_tables *tables;
    struct metadata *metadata; /* includes the changes so far */
    struct command_result *result;
    /* Receives the records that a client's transaction reads (wire/txn_output.h). It is NULL if no
     * client waits for the output. */
    struct bytes *output;

    /* A read-only transaction has no entry, and does not use the following fields. */
    const struct entry *entry;
    /* The entry's index, which becomes the revision of the keys that it changes. */
    raft_index index;
    /* How this entry's deletions are reported: KEY_DELETED or KEY_EXPIRED. */
    enum key_event deletion;
    bool keeps_deadline; /* kv_applying_set does not restart the key's TTL */
    struct changes *changes;
    uint64_t changed_keys; /* keys that this entry has changed so far, excluding leases */
    uint64_t observed;     /* changes that tables->observer has been told */
    struct origin origin;
    uint64_t history_limit; /* the history's size limit in bytes, as recorded in the entry */
    /* The result of kv_applying_note_lease. The grant's owner points into `owner`. */
    struct {
        uint64_t id;
        struct lease_grant grant;
        uint8_t owner[ORIGIN_TEXT_MAX];
    } lease;
};

/* Records that the command needs a key, lease or revision that does not exist: sets its outcome to
 * COMMAND_ABSENT, with the reason `what`. This is not an error, so it returns 0. */
enum err kv_applying_lacks(struct kv_applying *a, enum command_absence what);

/* Looks up a key like `find` of struct kv_tables, but an absent key is not an error. *out is all
 * zeros if the key is absent, and after an error. */
enum err kv_applying_find(struct kv_applying *a, struct view key, unsigned flags, struct record *out);
/* Looks up the grant of a lease, which the change list then has for each key that is set with this
 * lease. Call it before kv_applying_find. A missing lease is not an error. */
enum err kv_applying_note_lease(struct kv_applying *a, uint64_t id);
/* These functions set or delete the key that kv_applying_find has looked up last, and add the
 * change to the change list. `old` is the record that kv_applying_find returned. In `next`, the new
 * record, the caller sets only key, value, lease and TTL. The functions pass on any error from
 * a->tables. */
enum err kv_applying_set(struct kv_applying *a, const struct record *old, struct record next);
enum err kv_applying_erase(struct kv_applying *a, struct view key, const struct record *old);
/* Restarts the key's TTL. A renewal does not count as a change of the key, so it appears in neither
 * the change list nor the history. */
enum err kv_applying_renew(struct kv_applying *a, struct view key, const struct record *old);

#endif

/* kv_command.h -- the effect of each command on the keys: the state machine without its tables.
 *
 * The caller provides those: the store's open transaction, the recent changes during a commit
 * (kv_decide.c), or the memory of the simulator. */
#ifndef STORE_KV_COMMAND_H
#define STORE_KV_COMMAND_H

#include "wire/changes.h"
#include "wire/command.h"

/* Flags of `find`. */
#define KV_FIND_FROM     1u /* the first record whose key is not less */
#define KV_FIND_VERIFIED 2u /* a decision depends on it: ERR_CORRUPT if it is damaged */
#define KV_FIND_NEXT     4u /* a hint with FROM: it follows the one that was found last */

/* Views that the functions return are valid until the next call. Both that find something may
 * return ERR_NOT_FOUND. */
struct kv_tables {
    void *context;
    int (*find)(void *context, struct view key, unsigned flags, struct record *out);
    /* The least key that has this lease. */
    int (*find_leased)(void *context, uint64_t lease, struct view *key);
    /* Of the key that the last `find` was for, or has found. NULL: changes are only listed. */
    int (*write)(void *context, const struct key_change *change);
};

/* Applies the command `c` of entry `e`, which is no part of a restore, and lists its changes.
 * *changed is the index of the last change of any key, and 0 until COMMAND_FORMAT. Errors are those
 * of the tables, or ERR_CORRUPT for a command that does not decode; some keys may have been written
 * then. */
int kv_command_apply(const struct kv_tables *tables, const struct entry *e, const struct command *c,
                     raft_index *changed, struct changes *changes, struct command_result *result);

/* Runs a transaction without PUT and DELETE on tables with that revision. */
int kv_command_read(const struct kv_tables *tables, struct view steps, raft_index revision, struct bytes *report,
                    struct command_result *result);

#endif

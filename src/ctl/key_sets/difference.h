/* difference.h -- makes the keys of a prefix equal to those of a backup, a directory, a file or
 * another prefix. It compares the wanted keys with the current keys, shows the difference, asks for
 * confirmation, and sends the changes as one transaction.
 *
 * A key is skipped and reported if it has a TTL or a lease, either in the cluster or in the source.
 * raftctl undo skips such keys too. */
#ifndef CTL_KEY_SETS_DIFFERENCE_H
#define CTL_KEY_SETS_DIFFERENCE_H

#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/key_sets/large_txn.h"
#include "wire/record.h"

enum original_fate { ORIGINAL_STAYS, ORIGINAL_DELETED };

struct wanted_keys {
    const struct operand *prefix;
    bool is_one_key;      /* if true, `prefix` and `originals` are whole keys */
    const char *source;   /* the name of the backup or directory, for messages */
    const char *question; /* the confirmation prompt before the keys are written */

    /* Sets *out to the next wanted key, in key order, or returns false at the end. The record is
     * valid until the next call. */
    bool (*next)(void *context, struct record *out);
    void *context;

    /* For cp and mv; otherwise NULL. Each wanted key is then a copy of the key that has this prefix
     * in place of `prefix`, and its record has the revision of that original. The change requires
     * that all originals are unchanged, and is never split into parts. */
    const struct operand *originals;
    enum original_fate original_fate;

    enum txn_conditions conditions;
    bool only_missing; /* if true, only keys that are missing from the cluster are written */
    bool prunes;       /* if true, the prefix's keys that the source lacks are deleted */
    /* Returns NULL if the source could contain this key. Otherwise returns the reason, for example
     * that the key is not a valid file name, and the key is then never deleted. The callback itself
     * may be NULL. */
    const char *(*cannot_have)(void *context, struct view key);
    /* If true, deleting keys requires -force when the source and the cluster have no key in common.
     * The user has then probably named the wrong source. */
    bool must_share_a_key;
    /* True if the source has only placeholder files such as .gitkeep. Deleting any key then
     * requires -force. */
    bool has_only_placeholders;
};

/* Compares the keys and writes the changes, honouring -diff, -json, -yes, -dry-run, -check, -force
 * and -in-parts. Exits unless the cluster then has the wanted keys. */
void difference_apply(struct ctl *ctl, const struct wanted_keys *wanted);

#endif

/* difference.h -- makes the keys of a prefix equal to those of a backup, a directory, a file or
 * another prefix. It compares the wanted keys with the current keys, shows the difference, asks for
 * confirmation, and sends the changes as one transaction.
 *
 * A key that has a TTL or a lease, either in the cluster or in the source, needs -include-ttl or
 * -skip-ttl. The exception is a key's own TTL, which cp and mv carry. */
#ifndef CTL_KEY_SETS_DIFFERENCE_H
#define CTL_KEY_SETS_DIFFERENCE_H

#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/key_sets/large_txn.h"
#include "wire/record.h"

enum original_fate { ORIGINAL_STAYS, ORIGINAL_DELETED };

/* Why the source lacks a key of the cluster. */
struct absence {
    /* NULL if the source could have the key. Otherwise the key is never deleted. */
    const char *reason;
    bool is_intended; /* the user has left it out, so keeping the key needs no consent */
};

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
    bool is_backup;    /* if true, the wanted keys have their TTLs, and any value is accepted */
    /* May be NULL. It is not called for keys that match -exclude. */
    struct absence (*explain_absence)(void *context, const struct record *present);
    /* If true, deleting keys requires consent when the source and the cluster have no key in
     * common. The user has then probably named the wrong source. */
    bool must_share_a_key;
    /* True if the source has only placeholder files such as .gitkeep. Deleting any key then
     * requires consent. */
    bool has_only_placeholders;
};

/* Compares the keys and writes the changes, honouring the options of the preview, -check, -exclude
 * and -in-parts. Exits unless the cluster then has the wanted keys. */
void difference_apply(struct ctl *ctl, const struct wanted_keys *wanted);

#endif

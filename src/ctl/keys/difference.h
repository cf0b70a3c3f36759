/* difference.h -- makes the keys of a prefix equal to those of a backup or a directory: compares
 * them with the present ones, shows the difference, asks, and sends it as one transaction.
 *
 * A key that has a time to live or a lease, on either side, is skipped and named, as in an undo. */
#ifndef CTL_KEYS_DIFFERENCE_H
#define CTL_KEYS_DIFFERENCE_H

#include <stdbool.h>

#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/keys/large_txn.h"
#include "wire/record.h"

struct wanted_keys {
    const struct operand *prefix;
    const char *source;   /* its name, for messages */
    const char *question; /* before they are written */

    /* Gives the keys in their order, each valid until the next call. False: there is no other. */
    bool (*next)(void *context, struct record *out);
    void *context;

    enum txn_conditions conditions;
    bool only_missing; /* existing keys are neither written nor checked */
    bool prunes;       /* the other keys of the prefix are deleted */
    /* Why the source cannot have this key, which is then not deleted; NULL: it can. The function
     * may be NULL, too. */
    const char *(*cannot_have)(void *context, struct view key);
    /* If it prunes and has none of the present keys, it may be the wrong source, and needs
     * -force. */
    bool must_share_a_key;
    bool has_only_placeholders; /* such as .gitkeep, so any deletion needs -force */
};

/* Heeds -diff, -json, -yes, -dry-run, -check, -force and -in-parts. It returns if the keys are as
 * wanted, and else ends the process. */
void difference_apply(struct ctl *ctl, const struct wanted_keys *wanted);

#endif

/* restore_hint.h -- suggests commands that restore keys from a backup, when an undo goes back
 * further than the history. */
#ifndef CTL_BACKUP_RESTORE_HINT_H
#define CTL_BACKUP_RESTORE_HINT_H

#include <stddef.h>
#include <stdint.h>

#include "ctl/args/command_line.h"
#include "ctl/args/operand.h"

/* Both print shell commands to standard error. The commands of the first function restore the
 * prefixes as they were at the time or revision in -to. An empty prefix means all keys. The second
 * function is for the undo of one revision. The keys that the revision changed are no longer known,
 * so its commands leave the prefix for the user to fill in. */
void restore_hint_print_for_prefixes(const struct arguments *args, const struct operand *prefixes, size_t count);
void restore_hint_print_for_revision(const struct arguments *args, uint64_t revision);

#endif

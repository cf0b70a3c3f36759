/* restore_hint.h -- suggests commands that restore keys from a backup, when an undo goes back
 * further than the history. */
#ifndef CTL_BACKUP_RESTORE_HINT_H
#define CTL_BACKUP_RESTORE_HINT_H

#include <stddef.h>
#include <stdint.h>

#include "ctl/args/command_line.h"
#include "ctl/args/operand.h"

/* Prints shell commands to standard error that restore the prefixes from a backup, as they were at
 * the time or revision in -to. An empty prefix means all keys. */
void restore_hint_print_for_prefixes(const struct arguments *args, const struct operand *prefixes, size_t count);
/* Prints shell commands to standard error that reverse one revision by restoring from a backup. The
 * keys that the revision changed are no longer known, so the user must fill in their prefix. */
void restore_hint_print_for_revision(const struct arguments *args, uint64_t revision);

#endif

/* restore_hint.h -- suggests commands that restore keys from a backup, when an undo goes back
 * further than the history. */
#ifndef CTL_BACKUP_RESTORE_HINT_H
#define CTL_BACKUP_RESTORE_HINT_H

#include <stddef.h>
#include <stdint.h>

#include "ctl/args/command_line.h"
#include "ctl/args/operand.h"

/* Both print shell commands to standard error. The first restores the prefixes as of -to, and an
 * empty prefix means all keys. The second does not know which keys the revision changed. */
void restore_hint_print_for_prefixes(const struct arguments *args, const struct operand *prefixes, size_t count);
void restore_hint_print_for_revision(const struct arguments *args, uint64_t revision);

#endif

/* restore_hint.h -- the commands that bring keys back from a backup, for an undo that the history
 * does not reach. */
#ifndef CTL_BACKUP_RESTORE_HINT_H
#define CTL_BACKUP_RESTORE_HINT_H

#include <stddef.h>
#include <stdint.h>

#include "ctl/args/command_line.h"
#include "ctl/args/operand.h"

/* Both print on standard error, ready for a shell. The first goes back to -to, and an empty prefix
 * means all keys. The second cannot know the keys of the revision. */
void restore_hint_print_for_prefixes(const struct arguments *args, const struct operand *prefixes, size_t count);
void restore_hint_print_for_revision(const struct arguments *args, uint64_t revision);

#endif

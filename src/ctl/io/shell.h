/* shell.h -- quotes the commands that raftctl prints for the user to paste. */
#ifndef CTL_IO_SHELL_H
#define CTL_IO_SHELL_H

#include "base/bytes.h"

/* Appends `word`, quoted for a shell as necessary. */
void shell_quote(struct bytes *out, const char *word);
/* Returns a copy of a member's message, which the caller frees. The message may suggest a raftctl
 * command that changes members or users. In the copy, such a command can be pasted into a shell:
 * "raftctl" is replaced by `invocation`, which selects this cluster, and IPv6 addresses are
 * quoted. */
char *shell_adapt_message(const char *message, const char *invocation);

#endif

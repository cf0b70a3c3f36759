/* shell.h -- quotes the commands that raftctl prints for the user to paste. */
#ifndef CTL_IO_SHELL_H
#define CTL_IO_SHELL_H

#include "base/bytes.h"

/* Appends `word`, quoted for a shell as necessary. */
void shell_quote(struct bytes *out, const char *word);
/* A member's message may suggest a command that changes members or users. Returns a copy in which
 * that command begins with `invocation` and has its IPv6 address quoted. The caller frees it. */
char *shell_adapt_message(const char *message, const char *invocation);

#endif

/* shell.h -- words of the commands that raftctl prints for the user to paste. */
#ifndef CTL_IO_SHELL_H
#define CTL_IO_SHELL_H

#include "base/bytes.h"

/* Appends `word` as a shell takes it. */
void shell_quote(struct bytes *out, const char *word);

#endif

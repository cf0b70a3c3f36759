/* confirm.h -- the question before a change that has been shown to the user. */
#ifndef CTL_ARGS_CONFIRM_H
#define CTL_ARGS_CONFIRM_H

#include "ctl/args/command_line.h"

/* Returns if -yes is given, or the user answers y on a terminal. Else it ends the process with
 * EXIT_NOT_APPLIED, or after a -dry-run with EXIT_DONE. The question has no question mark. */
void confirm_or_exit(const struct arguments *args, const char *question, ...) __attribute__((format(printf, 2, 3)));

#endif

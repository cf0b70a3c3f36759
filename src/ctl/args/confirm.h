/* confirm.h -- asks the user to confirm a change that has been previewed. */
#ifndef CTL_ARGS_CONFIRM_H
#define CTL_ARGS_CONFIRM_H

#include "ctl/args/arguments.h"

/* Asks the user the question, and returns only if the change is confirmed. The user confirms it
 * with -yes, or by typing y on a terminal. Otherwise raftctl exits with EXIT_NOT_APPLIED, or with
 * EXIT_DONE for -dry-run. Pass the question without a question mark. */
[[gnu::format(printf, 2, 3)]]
void confirm_or_exit(const struct arguments *args, const char *question, ...);

#endif

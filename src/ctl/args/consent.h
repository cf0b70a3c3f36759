/* consent.h -- decides whether a subcommand may go on. Status 0 means that everything asked for was
 * done, so a problem stops the subcommand before it writes, unless the user has accepted that very
 * problem: with an option, or by confirming a preview that shows it. -yes accepts no problem.
 *
 * The module remembers the objections, and the problem that a bare -force has accepted, for the
 * life of the process. */
#ifndef CTL_ARGS_CONSENT_H
#define CTL_ARGS_CONSENT_H

#include "ctl/args/arguments.h"
#include "ctl/args/problem.h"

/* Returns whether -force accepts the problem. A bare -force accepts only the first problem that is
 * passed here, so call this only once the problem has occurred. If it cannot be foreseen, as with a
 * concurrent change, call this before all other checks. */
bool consent_is_forced(const struct arguments *args, enum problem problem);

/* Prints a problem that the user has not accepted. The message names the keys, and the option that
 * accepts the problem. The subcommand goes on, so that one run shows all problems, but must call
 * one of the two functions below before it writes. */
[[gnu::format(printf, 1, 2)]]
void consent_object(const char *format, ...);
/* Does the same unless -force accepts the problem, and appends ", or add -force=NAME". */
[[gnu::format(printf, 3, 4)]]
void consent_object_unless_forced(const struct arguments *args, enum problem problem, const char *format, ...);

/* For a change without a preview: exits with EXIT_REFUSED if there is an objection. */
void consent_exit_if_objected(void);
/* For a change with a preview: returns only if the user confirms it, by typing y on a terminal or,
 * if there is no objection, with -yes. Otherwise raftctl exits with EXIT_REFUSED if there is an
 * objection, with EXIT_DONE for -dry-run, and else with EXIT_NOT_APPLIED. Pass the question without
 * a question mark. */
[[gnu::format(printf, 2, 3)]]
void consent_confirm_or_exit(const struct arguments *args, const char *question, ...);

#endif

/* suggest.h -- finds the name that the user probably meant, after a typo or a habit from etcdctl,
 * consul or the shell. raftctl prints the suggestion but never runs it, because a wrong guess could
 * change keys. */
#ifndef CTL_ARGS_SUGGEST_H
#define CTL_ARGS_SUGGEST_H

#include "base/bytes.h"
#include "ctl/args/options.h"
#include "ctl/args/subcommand.h"

/* Returns a similar subcommand name from the table, or NULL. `second` is the word after `first`, or
 * NULL. */
const char *suggest_subcommand(const struct subcommand *table, const char *first, const char *second);
/* Returns an option with a similar name, or OPTION_NONE. Options that the subcommand `s` accepts
 * are preferred. `s` is NULL if the subcommand is unknown. */
enum option_id suggest_option(struct view name, const struct subcommand *s);
/* Suggests a replacement for the option `input`, which exists but which the subcommand `s` does not
 * accept. For example, it suggests -at for -revision. Returns OPTION_NONE if it has no
 * suggestion. */
enum option_id suggest_replacement(enum option_id input, const struct subcommand *s);

#endif

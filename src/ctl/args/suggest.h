/* suggest.h -- the name that the user probably meant: by a slip of the fingers, or from the habit
 * of etcdctl, consul or the shell. raftctl only suggests it, since a guess must not change keys. */
#ifndef CTL_ARGS_SUGGEST_H
#define CTL_ARGS_SUGGEST_H

#include "base/bytes.h"
#include "ctl/args/options.h"
#include "ctl/args/subcommand.h"

/* `second` is the word after `first`, or NULL. Returns a name of the table, or NULL. */
const char *suggest_subcommand(const struct subcommand *table, const char *first, const char *second);
/* Prefers the options that the subcommand takes; `s` is NULL if that is unknown. Returns
 * OPTION_NONE if no option is similar. */
enum option_id suggest_option(struct view name, const struct subcommand *s);
/* The same for an option that only other subcommands take. */
enum option_id suggest_replacement(enum option_id typed, const struct subcommand *s);

#endif

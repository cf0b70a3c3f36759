/* options_guess.h -- finds the option that an unknown name was probably meant to be. A name is
 * spelt as an option's is, without the leading dash. Each function returns NULL if it has no guess.
 */
#ifndef CMD_OPTIONS_OPTIONS_GUESS_H
#define CMD_OPTIONS_OPTIONS_GUESS_H

#include "base/bytes.h"
#include "cmd/options/options_table.h"

/* Returns the option whose name differs by one typing error. */
const struct option *option_almost_spelt(enum profile p, struct view name);
/* Returns the option with the longest name that begins `name`, regardless of dashes. */
const struct option *option_extended_by(enum profile p, struct view name);
/* Returns what to use instead of one of etcd's usual flags, or of another likely name. */
const char *option_advice_for_foreign(struct view name);

#endif

/* help.h -- the texts that raftctl makes of its tables of subcommands and options. */
#ifndef CTL_ARGS_HELP_H
#define CTL_ARGS_HELP_H

#include <stdio.h>

#include "ctl/args/subcommand.h"

/* Two lines that lead to the help. */
void help_print_outline(FILE *out);
/* The forms of the subcommand with this name; NULL: of all. */
void help_print_usage(FILE *out, const struct subcommand *table, const char *name);
/* Each subcommand with its sentence, and the options that all take. */
void help_print_overview(const struct subcommand *table);
/* Each form with its sentence and example, and their options. */
void help_print_subcommand(const struct subcommand *table, const char *name);

#endif

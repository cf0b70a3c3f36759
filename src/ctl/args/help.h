/* help.h -- prints raftctl's help, which is generated from the tables of subcommands and options. A
 * subcommand may have several "forms", each with its own row in the table. */
#ifndef CTL_ARGS_HELP_H
#define CTL_ARGS_HELP_H

#include <stdio.h>

#include "ctl/args/subcommand.h"

/* Prints two lines that point to the full help. */
void help_print_outline(FILE *out);
/* Prints the usage of each form of the named subcommand, or of all subcommands if `name` is
 * NULL. */
void help_print_usage(FILE *out, const struct subcommand *table, const char *name);
/* Prints each subcommand with its summary, and the global options. */
void help_print_overview(const struct subcommand *table);
/* Prints each form of the named subcommand with its summary and example, and the options. */
void help_print_subcommand(const struct subcommand *table, const char *name);

#endif

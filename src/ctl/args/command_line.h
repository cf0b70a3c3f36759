/* command_line.h -- parses the command line and the environment into a subcommand and its
 * arguments. A usage error exits with EXIT_USAGE. */
#ifndef CTL_ARGS_COMMAND_LINE_H
#define CTL_ARGS_COMMAND_LINE_H

#include "ctl/args/arguments.h"
#include "ctl/args/subcommand.h"
#include "ctl/client/client.h"

/* Parses the arguments and returns the matching row of `table`. If the user requests help or the
 * version, it prints that and exits. */
const struct subcommand *command_line_parse(int argc, char **argv, const struct subcommand *table,
                                            struct arguments *args, struct client_options *client);

#endif

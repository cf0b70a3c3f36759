/* subcommand.h -- the commands raftd dev, recover, replay, restore and verify, and their command
 * lines: flags, options with an argument, and operands. */
#ifndef CMD_SUBCOMMAND_H
#define CMD_SUBCOMMAND_H

#include <stdbool.h>

#include "base/err.h"

/* argv begins with the command's name. They return the exit status: 0, 1 with a line on stderr or,
 * for each error that verify or replay finds, on stdout, or SUBCOMMAND_USAGE. */
int dev_main(int argc, char **argv);
int recover_main(int argc, char **argv);
int replay_main(int argc, char **argv);
int restore_main(int argc, char **argv);
int verify_main(int argc, char **argv);

#define SUBCOMMAND_USAGE         64 /* exit status for wrong usage */
#define SUBCOMMAND_OPTIONS_MAX   4
#define SUBCOMMAND_ARGUMENTS_MAX 2

struct suboption {
    const char *name;
    const char *argument; /* NULL: a flag */
    const char *text;
    bool *flag;            /* set by a flag */
    const char **text_out; /* set by an option with an argument */
};

struct subcommand {
    const char *name;                                     /* "recover" */
    const char *usage;                                    /* "[options] DATADIR" */
    const char *about;                                    /* one or two sentences */
    struct suboption options[SUBCOMMAND_OPTIONS_MAX + 1]; /* the last one has no name */
    const char *operands[SUBCOMMAND_ARGUMENTS_MAX + 1];   /* names of the operands, then NULL */
};

/* Parses the options and sets `arguments`, one for each operand. Returns SUBCOMMAND_RUNS, or the
 * exit status: -help was given, and is printed, or a line on stderr has the error. */
#define SUBCOMMAND_RUNS (-1)
int subcommand_parse(const struct subcommand *c, int argc, char **argv, const char **arguments);

/* ERR_INVALID if the word given as DATADIR is a command of etcdctl, consul or systemctl, or one of
 * raftd's with at most one wrong letter, and no data directory has that name. *why has a
 * suggestion. */
int subcommand_check_datadir(const char *word, struct why *why);

#endif

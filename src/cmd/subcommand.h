/* subcommand.h -- the commands raftd convert, dev, preflight, recover, replay, restore and verify,
 * and their command lines: flags, options with an argument, and operands. */
#ifndef CMD_SUBCOMMAND_H
#define CMD_SUBCOMMAND_H

#include "base/err.h"

/* The entry points. argv begins with the command's name. Each returns the exit status: 0, 1 or
 * SUBCOMMAND_USAGE. With status 1, the error is printed to stderr, except that preflight, replay
 * and verify print each problem that they find to stdout. */
int convert_main(int argc, char **argv);
int dev_main(int argc, char **argv);
int preflight_main(int argc, char **argv);
int recover_main(int argc, char **argv);
int replay_main(int argc, char **argv);
int restore_main(int argc, char **argv);
int verify_main(int argc, char **argv);

#define SUBCOMMAND_USAGE         64 /* the exit status for a usage error */
#define SUBCOMMAND_OPTIONS_MAX   4
#define SUBCOMMAND_ARGUMENTS_MAX 2

struct suboption {
    const char *name;
    const char *argument; /* the argument's name in -help; NULL for a flag */
    const char *text;
    bool *flag;            /* set to true if the flag is given */
    const char **text_out; /* where to store an option's argument */
};

struct subcommand {
    /* The command's name, such as "recover". */
    const char *name;
    /* The synopsis, such as "[options] DATADIR". */
    const char *usage;
    const char *about;                                    /* a short description for -help */
    struct suboption options[SUBCOMMAND_OPTIONS_MAX + 1]; /* ends with an option that has no name */
    const char *operands[SUBCOMMAND_ARGUMENTS_MAX + 1];   /* the operands' names; NULL-terminated */
};

/* subcommand_parse parses the options, and sets one element of `arguments` for each operand. It
 * returns SUBCOMMAND_RUNS if the command should run. Otherwise it has printed the help or an error,
 * and returns the exit status. */
#define SUBCOMMAND_RUNS (-1)
int subcommand_parse(const struct subcommand *c, int argc, char **argv, const char **arguments);

/* Returns ERR_INVALID if the word given as DATADIR looks like a command, and no data directory has
 * that name. *why then has a suggestion. A word looks like a command if it is a command of etcdctl,
 * consul or systemctl, or differs from one of raftd's commands by at most one letter. */
enum err subcommand_check_datadir(const char *word, struct why *why);

#endif

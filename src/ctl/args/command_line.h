/* command_line.h -- turns the command line and the environment into a subcommand with its
 * arguments. Wrong usage ends the process with EXIT_USAGE. */
#ifndef CTL_ARGS_COMMAND_LINE_H
#define CTL_ARGS_COMMAND_LINE_H

#include <stdbool.h>
#include <stdint.h>

#include "ctl/args/subcommand.h"
#include "ctl/args/when.h"
#include "ctl/client/client.h"

#define ARGUMENT_BEFORE_SIZE 48 /* two numbers of 64 bits, a full stop and a NUL */

/* Of an option for which 0 has a meaning. */
struct amount {
    bool is_given;
    uint64_t value;
};

/* The texts belong to argv. */
struct arguments {
    const char *name; /* of the subcommand, as in the table */
    char **operands;  /* after the name; NULL ends them */
    int operand_count;
    char **command; /* the words after "--", which NULL ends; NULL: there is no command */
    bool json, stale, if_absent, yes, force, all, diff, dry_run, lines, once;
    const char *out;         /* the file of -out; NULL: not given */
    const char *dir, *alias; /* NULL: not given */
    const char *sort;        /* NULL: not given */
    uint64_t if_etag;        /* 0: not given */
    uint64_t ttl_ms;         /* 0: not given */
    const char *prefix;      /* NULL: not given */
    const char **prefixes;   /* each -prefix, of which `prefix` is the last */
    int prefix_count;
    const char *user, *by;     /* NULL: not given */
    const char *kind;          /* NULL: not given */
    struct when since, until;  /* "": not given */
    const char *before;        /* REVISION or REVISION.NUMBER; NULL: not given */
    struct when before_moment; /* in its place with BEFORE_IS_WHEN; "": not given */
    uint64_t limit, revision;  /* 0: not given */
    const char *from;          /* NULL: not given */
    const char **excludes;     /* each -exclude; NULL ends them */
    bool prune, missing, in_parts, gitignore, check, show_secrets, follow, restart;
    /* The start of every command that is printed for pasting: "raftctl" after the variables that
     * select this cluster, quoted for a shell. Owned. */
    char *invocation;
    struct when at, to; /* "": not given */

    bool finish, cancel;
    struct amount requests, write_bytes, watches;
};

/* Returns the row of `table` that fits. If the user asks for help or the version, it prints that
 * and ends the process. */
const struct subcommand *command_line_parse(int argc, char **argv, const struct subcommand *table,
                                            struct arguments *args, struct client_options *client);
void arguments_clear(struct arguments *args);

#endif

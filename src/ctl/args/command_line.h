/* command_line.h -- parses the command line and the environment into a subcommand and its
 * arguments. A usage error exits with EXIT_USAGE. */
#ifndef CTL_ARGS_COMMAND_LINE_H
#define CTL_ARGS_COMMAND_LINE_H

#include <stdbool.h>
#include <stdint.h>

#include "ctl/args/subcommand.h"
#include "ctl/args/when.h"
#include "ctl/client/client.h"

#define ARGUMENT_BEFORE_SIZE 48 /* size of a -before value: two 64-bit numbers, a dot and a NUL */

/* The value of a numeric option for which 0 is a valid value, and so cannot mean "not given". */
struct amount {
    bool is_given;
    uint64_t value;
};

/* The parsed arguments. Most fields hold the value of the option with the same name, which
 * raftctl(1) describes. The strings point into argv. */
struct arguments {
    const char *name; /* the subcommand's name, as in the table in raftctl.c */
    char **operands;  /* the words after the name; NULL-terminated */
    int operand_count;
    char **command; /* the NULL-terminated words after "--", or NULL if there is no command */
    bool json, stale, if_absent, yes, force, all, diff, dry_run, lines, once, fair, round_trips;
    const char *out;           /* the file to write a new token to (-out), or NULL */
    const char *dir, *alias;   /* NULL if not given */
    const char *sort;          /* NULL if not given */
    uint64_t if_etag;          /* 0 if not given */
    uint64_t ttl_ms, splay_ms; /* 0 if not given */
    const char *prefix;        /* the last -prefix; NULL if not given */
    const char **prefixes;     /* the value of every -prefix and -optional-prefix */
    bool *is_prefix_optional;  /* for each of `prefixes` */
    int prefix_count;
    const char *user, *by;    /* NULL if not given */
    const char *kind;         /* NULL if not given */
    struct when since, until; /* "" if not given */
    const char *before;       /* a history position, REVISION[.NUMBER]; NULL if not given */
    /* The value of -before as a revision or a time; "" if not given. Subcommands with the trait
     * BEFORE_IS_WHEN (subcommand.h) use this field instead of `before`. */
    struct when before_when;
    uint64_t limit;             /* 0 if not given */
    uint64_t depth;             /* 0 if not given */
    uint64_t revision;          /* 0 if not given */
    uint64_t document;          /* 0 if not given */
    const char *from;           /* NULL if not given */
    const char *format;         /* NULL if not given */
    const char *separator;      /* NULL if not given */
    const char **excludes;      /* the value of every -exclude; NULL-terminated */
    const char **allowed_names; /* the value of every -allow; NULL-terminated */
    bool prune, missing, in_parts, gitignore, check, show_secrets, follow, restart, include_ttl, keep_case, learner;
    /* The text that stands for "raftctl" in the commands that raftctl suggests to the user. It
     * consists of the environment variables that select this cluster, quoted for a shell, followed
     * by "raftctl". This struct owns the string. */
    char *invocation;
    struct when at, to; /* "" if not given */

    const char *archive;        /* NULL if not given */
    const char *upload_command; /* the value of -command; NULL if not given */
    uint64_t every_ms, keep_ms; /* 0 if not given */

    bool finish, cancel;
    struct amount requests, write_bytes, watches;
};

/* Parses the arguments and returns the matching row of `table`. If the user requests help or the
 * version, it prints that and exits. */
const struct subcommand *command_line_parse(int argc, char **argv, const struct subcommand *table,
                                            struct arguments *args, struct client_options *client);
void arguments_clear(struct arguments *args);

#endif

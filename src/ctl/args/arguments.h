/* arguments.h -- the checked values of the options, as the subcommands read them. An invalid value
 * exits with EXIT_USAGE. */
#ifndef CTL_ARGS_ARGUMENTS_H
#define CTL_ARGS_ARGUMENTS_H

#include <stdint.h>

#include "ctl/args/options.h"
#include "ctl/args/problem.h"
#include "ctl/args/subcommand.h"
#include "ctl/args/when.h"

#define ARGUMENT_BEFORE_SIZE 48 /* size of a -before value: two 64-bit numbers, a dot and a NUL */

/* The value of a numeric option for which 0 is a valid value, and so cannot mean "not given". */
struct amount {
    bool is_given;
    uint64_t value;
};

/* The value of -before. The subcommand's trait BEFORE_IS_WHEN selects the field. */
struct before {
    const char *position; /* in the history: REVISION[.NUMBER] */
    struct when when;
};

/* The type of the destination for each enum option_kind. Times are in milliseconds. If an option is
 * not given, its destination is false, 0, NULL, a struct when of "", or an empty list. A list ends
 * with NULL. */
#define KIND_FLAG_TYPE      bool
#define KIND_FORCE_TYPE     struct forced
#define KIND_TEXT_TYPE      const char *
#define KIND_WORD_TYPE      const char *
#define KIND_LIST_TYPE      const char **
#define KIND_SEPARATOR_TYPE const char *
#define KIND_NUMBER_TYPE    uint64_t
#define KIND_COUNT_TYPE     struct amount
#define KIND_SIZE_TYPE      struct amount
#define KIND_TIME_TYPE      uint64_t
#define KIND_DELAY_TYPE     uint64_t
#define KIND_LONG_TIME_TYPE uint64_t
#define KIND_TTL_TYPE       struct amount
#define KIND_WHEN_TYPE      struct when
#define KIND_BEFORE_TYPE    struct before

/* The struct owns its arrays. The strings in them point into argv and the environment. */
struct arguments {
    const char *name; /* the subcommand's name, as in the table in raftctl.c */
    char **operands;  /* the words after the name; NULL-terminated */
    int operand_count;
    char **command; /* the NULL-terminated words after "--", or NULL if there is no command */
    /* The text that stands for "raftctl" in the commands that raftctl suggests to the user. It
     * consists of the environment variables that select this cluster, quoted for a shell, followed
     * by "raftctl". This struct owns the string. */
    char *invocation;

    const char **prefixes;    /* every -prefix and -optional-prefix, in the user's order */
    bool *is_prefix_optional; /* for each of `prefixes` */
    int prefix_count;

    /* One field for each option. Except in a list, the option's last value counts. */
#define OPTION(id, kind, field, ...) kind##_TYPE field;
#include "ctl/args/option_rows.h"
#undef OPTION
};

/* Sets `prefixes` and its two companions. */
void arguments_collect_prefixes(struct arguments *args, const struct user_input *typed);
/* Checks the options of one stage, and stores their values. Call it once for each stage. */
void arguments_store(struct arguments *args, const struct subcommand *s, const struct user_input *typed,
                     enum option_stage stage);
void arguments_clear(struct arguments *args);

#endif

/* subcommand.h -- a row of the table of subcommands in raftctl.c, with its help. A subcommand has
 * several rows, called forms, if it does different things for different numbers of operands. */
#ifndef CTL_ARGS_SUBCOMMAND_H
#define CTL_ARGS_SUBCOMMAND_H

#include <string.h>

#include "ctl/args/options.h"

#define SUBCOMMAND_NAME_SIZE 64 /* longer than any subcommand's name */
/* Maximum number of options of one subcommand. The compiler reports a longer list. */
#define SUBCOMMAND_OPTIONS_MAX 16

struct ctl;

/* Flags of a subcommand. With ALLOWS_COMMAND or NEEDS_COMMAND, or if -follow is given, the words
 * after "--" are a command for raftctl to run. Otherwise they are additional operands. */
enum trait {
    ALLOWS_COMMAND = 1 << 0,
    NEEDS_COMMAND = 1 << 1,
    ALLOWS_EMPTY_OPERAND = 1 << 2, /* the first operand is a prefix, and may be empty */
    NEEDS_NO_SERVER = 1 << 3,      /* works offline; the token and TLS files need not exist */
    READS_INPUT = 1 << 4,          /* reads the value from standard input if it is omitted */
    NEEDS_PREFIX = 1 << 5,         /* requires -prefix or -all */
    NAMES_SERVERS = 1 << 6,        /* the operands, if there are any, replace -servers */
    /* -before takes a revision or a time, as -at does. */
    BEFORE_IS_WHEN = 1 << 7,
    REPEATS_PREFIX = 1 << 8, /* -prefix may be given several times */
    /* The operand is a prefix too, so only the order shows the direction of the change. */
    PREFIX_COMES_FIRST = 1 << 9,
    TTL_MAY_BE_ZERO = 1 << 10 /* -ttl 0 removes a lifetime that would be inherited */
};

/* A row without a name ends the table. Rows with the same name are adjacent, and differ in their
 * number of operands. */
struct subcommand {
    const char *group; /* the heading in the help; set only in the first row of a group */
    const char *name;  /* one word, or two: "members add" */
    int (*run)(struct ctl *ctl);
    int min_operands, max_operands;
    /* The options that the subcommand accepts besides the global ones. Unused elements are 0, which
     * is harmless: 0 is the ID of a global option, and those are accepted anyway. */
    enum option_id options[SUBCOMMAND_OPTIONS_MAX];
    unsigned traits;     /* a set of enum trait flags */
    const char *usage;   /* the synopsis that follows the name, or NULL */
    const char *summary; /* a sentence of at most 60 characters */
    const char *example; /* a shell command line; tests/e2e/ctl/help.sh runs it */
};

/* Returns whether `name` is the row's name, or the first word of the row's name. */
static inline bool subcommand_belongs_to(const struct subcommand *s, const char *name)
{
    const size_t length = strlen(name);

    return strncmp(s->name, name, length) == 0 && (s->name[length] == '\0' || s->name[length] == ' ');
}

static inline bool subcommand_takes(const struct subcommand *s, enum option_id id)
{
    for (size_t i = 0; i < SUBCOMMAND_OPTIONS_MAX; i++)
        if (s->options[i] == id)
            return true;
    return option_is_global(id);
}

/* Returns whether any row from `s` onwards belongs to `name` and accepts the option. */
static inline bool subcommand_any_takes(const struct subcommand *s, const char *name, enum option_id id)
{
    for (; s->name != NULL; s++)
        if (subcommand_belongs_to(s, name) && subcommand_takes(s, id))
            return true;
    return false;
}

#endif

/* command_line.h -- turns the command line and the environment into a subcommand with its
 * arguments. Wrong usage ends the process with EXIT_USAGE. */
#ifndef CTL_COMMAND_LINE_H
#define CTL_COMMAND_LINE_H

#include <stdbool.h>
#include <stdint.h>

#include "ctl/client.h"
#include "ctl/when.h"

#define ARGUMENT_BEFORE_SIZE 48 /* two numbers of 64 bits, a full stop and a NUL */

struct ctl;

/* The options that only some subcommands take. All take -servers, -token-file, -ca, -cert, -key,
 * -timeout and -json. */
enum own_option {
    TAKES_TTL = 1 << 0,
    TAKES_IF_ETAG = 1 << 1,
    TAKES_IF_ABSENT = 1 << 2,
    TAKES_STALE = 1 << 3,
    TAKES_YES = 1 << 4,
    TAKES_FORCE = 1 << 5,
    TAKES_OUT = 1 << 6,
    TAKES_AT = 1 << 7,
    TAKES_PREFIX = 1 << 8,
    TAKES_ALL = 1 << 9,
    TAKES_TO = 1 << 10,
    TAKES_DIFF = 1 << 11,
    TAKES_LIMIT = 1 << 12,
    TAKES_BEFORE = 1 << 13,
    TAKES_REVISION = 1 << 14
};

/* Without ALLOWS_COMMAND or NEEDS_COMMAND the words after "--" are further operands. */
enum trait {
    ALLOWS_COMMAND = 1 << 0,
    NEEDS_COMMAND = 1 << 1,
    ALLOWS_EMPTY_OPERAND = 1 << 2, /* the first one, which is a prefix */
    ASKS_NO_SERVER = 1 << 3,       /* so the files of the options need not exist */
    READS_INPUT = 1 << 4           /* in place of its last operand, the value, if that is missing */
};

struct subcommand {
    const char *name;
    int (*run)(struct ctl *ctl);
    int least_operands, most_operands;
    unsigned own_options; /* of enum own_option */
    unsigned traits;      /* of enum trait */
    const char *usage;    /* what follows the name */
};

/* The texts belong to argv. */
struct arguments {
    char **operands; /* after the name of the subcommand; NULL ends them */
    int operand_count;
    char **command; /* the words after "--", which NULL ends; NULL: there is no command */
    bool json, stale, if_absent, yes, force, all, diff;
    const char *out;          /* the file of -out; NULL: not given */
    uint64_t if_etag;         /* 0: not given */
    uint64_t ttl_ms;          /* 0: not given */
    const char *prefix;       /* NULL: not given */
    const char *before;       /* REVISION or REVISION.NUMBER; NULL: not given */
    uint64_t limit, revision; /* 0: not given */
    struct when at, to;       /* "": not given */
};

/* Returns the line of `table` that fits. A line without a name ends the table. For -help it prints
 * the usage and ends the process. */
const struct subcommand *command_line_parse(int argc, char **argv, const struct subcommand *table,
                                            struct arguments *args, struct client_options *client);
void arguments_clear(struct arguments *args);

#endif

/* options_table.h -- the options of each profile, for the parser and for -help. */
#ifndef CMD_OPTIONS_TABLE_H
#define CMD_OPTIONS_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "base/profile.h"

#define MIB ((uint64_t)1 << 20)
#define GIB ((uint64_t)1 << 30)

/* The field of an option in struct options is a const char * for KIND_TEXT, a bool for KIND_FLAG,
 * and else a uint64_t. */
/* In KIND_TIME a number alone is in milliseconds. KIND_LONG_TIME needs a unit. */
enum option_kind { KIND_TEXT, KIND_NUMBER, KIND_SIZE, KIND_TIME, KIND_LONG_TIME, KIND_FLAG };

/* The default of a number for which 0 is a value, until the options are completed. */
#define OPTION_UNSET UINT64_MAX

struct option {
    unsigned profiles; /* a bit for each that has the option */
    enum option_kind kind;
    const char *name;
    size_t offset;        /* in struct options */
    const char *argument; /* for -help; NULL: a flag */
    uint64_t min, max, default_value;
    const char *text, *alias; /* the alias may be NULL */
    const char *default_text; /* the default of a text, or how -help shows that of a number */
};

/* The options of a profile in the order of -help; NULL: there is no further one. */
const struct option *option_first(enum profile p);
const struct option *option_next(enum profile p, const struct option *o);

#endif

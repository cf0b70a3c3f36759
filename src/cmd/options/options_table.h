/* options_table.h -- the table of options, for the parser and for -help. The set of options depends
 * on the profile, which is the API that the server offers: raftd's own, or an imitation of another
 * server's (base/profile.h). */
#ifndef CMD_OPTIONS_OPTIONS_TABLE_H
#define CMD_OPTIONS_OPTIONS_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "base/profile.h"

#define MIB ((uint64_t)1 << 20)
#define GIB ((uint64_t)1 << 30)

/* The type of an option's value. Its field in struct options is a const char * for KIND_TEXT, a
 * bool for KIND_FLAG, and otherwise a uint64_t. For KIND_TIME, a number without a unit is in
 * milliseconds. KIND_LONG_TIME requires a unit. */
enum option_kind { KIND_TEXT, KIND_NUMBER, KIND_SIZE, KIND_TIME, KIND_LONG_TIME, KIND_FLAG };

/* The value that means "not given", for a numeric option for which 0 is a valid value. After
 * parsing, options_complete replaces this value with the option's real default. */
#define OPTION_UNSET UINT64_MAX

struct option {
    unsigned profiles; /* one bit for each profile that has the option */
    enum option_kind kind;
    const char *name;
    size_t offset;        /* the field's offset in struct options */
    const char *argument; /* the argument's name in -help; NULL for a flag */
    uint64_t min, max, default_value;
    const char *text, *alias; /* the help text, and an alternative name or NULL */
    /* The default of a KIND_TEXT option. For a numeric option, the text that -help shows as its
     * default. */
    const char *default_text;
};

/* These iterate over a profile's options in the order of -help, and return NULL at the end. */
const struct option *option_first(enum profile p);
const struct option *option_next(enum profile p, const struct option *o);

#endif

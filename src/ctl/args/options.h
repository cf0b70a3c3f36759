/* options.h -- the options of raftctl, and the words of its command line and environment before
 * any of them is checked. command_line.h gives them their meaning. */
#ifndef CTL_ARGS_OPTIONS_H
#define CTL_ARGS_OPTIONS_H

#include <stdbool.h>

#include "base/bytes.h"

/* In the order of the help. The global options, which every subcommand takes, come first. */
enum option_id {
    OPTION_SERVERS,
    OPTION_TOKEN_FILE,
    OPTION_CA,
    OPTION_CERT,
    OPTION_KEY,
    OPTION_TIMEOUT,
    OPTION_JSON,
    OPTION_HELP,
    OPTION_VERSION,
    OPTION_PREFIX,
    OPTION_ALL,
    OPTION_AT,
    OPTION_TO,
    OPTION_STALE,
    OPTION_FROM,
    OPTION_GITIGNORE,
    OPTION_EXCLUDE,
    OPTION_FOLLOW,
    OPTION_RESTART,
    OPTION_PRUNE,
    OPTION_MISSING,
    OPTION_IN_PARTS,
    OPTION_TTL,
    OPTION_IF_ETAG,
    OPTION_IF_ABSENT,
    OPTION_REVISION,
    OPTION_SINCE,
    OPTION_UNTIL,
    OPTION_USER,
    OPTION_KIND,
    OPTION_BY,
    OPTION_DIFF,
    OPTION_SHOW_SECRETS,
    OPTION_LIMIT,
    OPTION_BEFORE,
    OPTION_SORT,
    OPTION_ONCE,
    OPTION_OUT,
    OPTION_LINES,
    OPTION_LIST,
    OPTION_DIR,
    OPTION_ALIAS,
    OPTION_FINISH,
    OPTION_CANCEL,
    OPTION_REQUESTS,
    OPTION_WRITE_BYTES,
    OPTION_WATCHES,
    OPTION_YES,
    OPTION_DRY_RUN,
    OPTION_CHECK,
    OPTION_FORCE,
    OPTION_COUNT,
    OPTION_NONE = OPTION_COUNT
};

static inline bool option_is_global(enum option_id id)
{
    return id <= OPTION_VERSION;
}

struct ctl_option {
    const char *name;
    const char *value;    /* its name in the help; NULL: the option takes none */
    const char *text;     /* for the help */
    const char *variable; /* of the environment, which stands for it; NULL: there is none */
    /* An earlier release had it, so no later option may make one of its abbreviations ambiguous. */
    bool keeps_abbreviations;
};

extern const struct ctl_option ctl_options[OPTION_COUNT];

enum option_fault { FAULT_NONE, FAULT_UNKNOWN, FAULT_LACKS_VALUE, FAULT_HAS_VALUE };

/* The texts belong to argv and the environment. */
struct typed {
    /* NULL: the option is not given. One that takes no value has "". */
    const char *values[OPTION_COUNT];
    const char **prefixes; /* the value of each -prefix; free this array */
    int prefix_count;
    const char **excludes; /* likewise of each -exclude */
    int exclude_count;
    char **words; /* those that are no options, which NULL ends; free this array */
    int word_count;
    char **after_dashes; /* the words after "--", which NULL ends */

    /* Reading ends at a wrong option. */
    enum option_fault fault;
    const char *wrong;
    /* A wrong or abbreviated option after the last word, which may be meant as another word. */
    const char *doubtful;
};

/* Options may stand anywhere before "--", with one dash or two, and may be abbreviated. */
void options_read(int argc, char **argv, struct typed *typed);
/* Of -NAME or --NAME, perhaps with =VALUE. */
struct view option_name_in(const char *word);

static inline bool option_is_given(const struct typed *typed, enum option_id id)
{
    return typed->values[id] != NULL;
}

#endif

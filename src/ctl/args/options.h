/* options.h -- defines raftctl's options, and reads the command line and the environment without
 * validating the values. command_line.h interprets them. */
#ifndef CTL_ARGS_OPTIONS_H
#define CTL_ARGS_OPTIONS_H

#include <stdbool.h>

#include "base/bytes.h"

/* The options, in the order of the help. The global options, which every subcommand accepts, come
 * first. */
enum option_id {
    OPTION_SERVERS,
    OPTION_TOKEN_FILE,
    OPTION_LOGIN, /* -user before the subcommand; see login.h */
    OPTION_PASSWORD_FILE,
    OPTION_CA,
    OPTION_CERT,
    OPTION_KEY,
    OPTION_TIMEOUT,
    OPTION_JSON,
    OPTION_HELP,
    OPTION_VERSION,
    OPTION_PREFIX,
    OPTION_OPTIONAL_PREFIX,
    OPTION_ALL,
    OPTION_AT,
    OPTION_TO,
    OPTION_STALE,
    OPTION_FROM,
    OPTION_FORMAT,
    OPTION_DOCUMENT,
    OPTION_GITIGNORE,
    OPTION_EXCLUDE,
    OPTION_INCLUDE_TTL,
    OPTION_ALLOW,
    OPTION_KEEP_CASE,
    OPTION_SEPARATOR,
    OPTION_FOLLOW,
    OPTION_RESTART,
    OPTION_SPLAY,
    OPTION_PRUNE,
    OPTION_MISSING,
    OPTION_IN_PARTS,
    OPTION_TTL,
    OPTION_FAIR,
    OPTION_IF_ETAG,
    OPTION_IF_ABSENT,
    OPTION_REVISION,
    OPTION_SINCE,
    OPTION_UNTIL,
    OPTION_USER, /* -user after the subcommand */
    OPTION_KIND,
    OPTION_BY,
    OPTION_DIFF,
    OPTION_SHOW_SECRETS,
    OPTION_LIMIT,
    OPTION_DEPTH,
    OPTION_BEFORE,
    OPTION_SORT,
    OPTION_ONCE,
    OPTION_ROUND_TRIPS,
    OPTION_OUT,
    OPTION_LINES,
    OPTION_LIST,
    OPTION_ARCHIVE,
    OPTION_EVERY,
    OPTION_KEEP,
    OPTION_COMMAND,
    OPTION_DIR,
    OPTION_ALIAS,
    OPTION_LEARNER,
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
    const char *value;    /* the value's name in the help; NULL if the option takes no value */
    const char *text;     /* the description in the help */
    const char *variable; /* the equivalent environment variable, or NULL */
    /* True if the option existed in an earlier release. If an abbreviation matches both this option
     * and a newer one, this option is chosen. Existing scripts thus keep working. */
    bool keeps_abbreviations;
};

extern const struct ctl_option ctl_options[OPTION_COUNT];

enum option_error { OPTION_ERROR_NONE, OPTION_ERROR_UNKNOWN, OPTION_ERROR_LACKS_VALUE, OPTION_ERROR_HAS_VALUE };

/* The user's unvalidated input. The strings point into argv and the environment. */
struct user_input {
    /* The value of each option: NULL if the option is not given, and "" if it takes no value. */
    const char *values[OPTION_COUNT];
    const char **prefixes;    /* each -prefix and -optional-prefix; the caller frees the array */
    bool *is_prefix_optional; /* for each prefix; the caller frees the array */
    int prefix_count;
    const char **excludes; /* the value of each -exclude; the caller frees the array */
    int exclude_count;
    const char **allowed_names; /* the value of each -allow; the caller frees the array */
    int allowed_count;
    char **words; /* the non-option words, NULL-terminated; the caller frees the array */
    int word_count;
    char **after_dashes; /* the words after "--", NULL-terminated */
    /* True if OPTION_USER preceded the subcommand, and no other credentials replace a login. */
    bool filter_may_be_login;

    /* Parsing stops at an invalid option. `wrong` points to that option, and `error` says why it is
     * invalid. */
    enum option_error error;
    const char *wrong;
    /* The last invalid or abbreviated option, unless a non-option word follows it; otherwise NULL.
     * The user may have meant it as an operand that begins with a dash, such as a value for put. */
    const char *possible_operand;
};

/* Reads the command line. Options may appear anywhere before "--", with one or two dashes, and may
 * be abbreviated. */
void options_read(int argc, char **argv, struct user_input *input);
/* Returns the NAME in -NAME or --NAME, without any =VALUE. */
struct view option_name_in(const char *word);

/* Returns whether the option is given, and not merely by its environment variable. */
bool option_is_on_command_line(const struct user_input *input, enum option_id id);

static inline bool option_is_given(const struct user_input *input, enum option_id id)
{
    return input->values[id] != NULL;
}

#endif

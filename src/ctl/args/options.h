/* options.h -- describes the options of option_rows.h, and reads the command line and the
 * environment without validating the values. arguments.h interprets them. */
#ifndef CTL_ARGS_OPTIONS_H
#define CTL_ARGS_OPTIONS_H

#include "base/bytes.h"

enum option_id {
#define OPTION(id, ...) id,
#include "ctl/args/option_rows.h"
#undef OPTION
    OPTION_COUNT,
    OPTION_NONE = OPTION_COUNT
};

static inline bool option_is_global(enum option_id id)
{
    return id <= OPTION_VERSION;
}

/* The syntax of an option's value. arguments.h has the type of each kind's destination. */
enum option_kind {
    KIND_FLAG,      /* no value */
    KIND_FORCE,     /* no value, or names of problems after "="; the option is repeatable */
    KIND_TEXT,      /* any text */
    KIND_WORD,      /* any text that is not empty */
    KIND_LIST,      /* any text; the option is repeatable */
    KIND_SEPARATOR, /* punctuation for the name of a variable */
    KIND_NUMBER,    /* a number above 0 */
    KIND_COUNT,     /* a number, or 0 for no limit */
    KIND_SIZE,      /* a number of bytes, or 0 for no limit */
    KIND_TIME,      /* a time above 0; without a unit, in seconds */
    KIND_DELAY,     /* the same, but it may be 0 */
    KIND_LONG_TIME, /* a time above 0 that requires a unit */
    KIND_TTL,       /* KIND_TIME, or KIND_DELAY with the trait TTL_MAY_BE_ZERO */
    KIND_WHEN,      /* a revision or a point in time (when.h) */
    KIND_BEFORE     /* a history position, or KIND_WHEN with the trait BEFORE_IS_WHEN */
};

/* When a value is checked, relative to the servers and the token and TLS files of the client. This
 * decides which of several errors is reported. Within a stage, the order of the rows applies. A new
 * option needs no stage, and global options always have STAGE_BEFORE_CLIENT. */
enum option_stage { STAGE_LAST, STAGE_BEFORE_CLIENT, STAGE_AFTER_CLIENT };

struct ctl_option {
    enum option_kind kind;
    const char *name;
    const char *value;        /* the value's name in the help; NULL if the option takes no value */
    const char *text;         /* the description in the help */
    const char *variable;     /* the equivalent environment variable, or NULL */
    const char *default_text; /* the value if the option is not given, or NULL */
    const char *choices;      /* space-separated values for the completions, or NULL */
    enum option_stage stage;
};

extern const struct ctl_option ctl_options[OPTION_COUNT];

enum option_error { OPTION_ERROR_NONE, OPTION_ERROR_UNKNOWN, OPTION_ERROR_LACKS_VALUE, OPTION_ERROR_HAS_VALUE };

/* One occurrence of an option on the command line. */
struct option_use {
    enum option_id id;
    const char *value; /* NULL if it has none */
    int words_before;  /* the number of non-option words that precede it */
};

/* The user's unvalidated input. The strings point into argv and the environment. */
struct user_input {
    /* The last value of each option: NULL if it is not given, and "" if it takes no value. */
    const char *values[OPTION_COUNT];
    struct option_use *uses; /* in the order of the command line; the caller frees the array */
    int use_count;
    char **words; /* the non-option words, NULL-terminated; the caller frees the array */
    int word_count;
    char **after_dashes; /* the words after "--", NULL-terminated */

    /* Parsing stops at an invalid option. `wrong` points to that option, and `error` says why it is
     * invalid. */
    enum option_error error;
    const char *wrong;
};

/* Reads the command line. Options may appear anywhere before "--", with one or two dashes. */
void options_read(int argc, char **argv, struct user_input *input);
/* Supplies the `default_text` of each option that is not given. */
void options_add_defaults(struct user_input *input);
/* Returns the NAME in -NAME or --NAME, without any =VALUE. */
struct view option_name_in(const char *word);

/* Returns whether the option is given, and not merely by its environment variable. */
bool option_is_on_command_line(const struct user_input *input, enum option_id id);

static inline bool option_is_given(const struct user_input *input, enum option_id id)
{
    return input->values[id] != NULL;
}

#endif

/* flags.h -- the table of etcd's flags, and their values from the command line, the environment or
 * a configuration file. translate.c turns them into raftd's options. */
#ifndef CMD_AS_ETCD_FLAGS_H
#define CMD_AS_ETCD_FLAGS_H

#include "base/bytes.h"
#include "base/err.h"
#include "store/verify.h"

enum flag_use {
    FLAG_OPTION,  /* the value is passed to a raftd option */
    FLAG_DERIVED, /* raftd's options are computed from the value */
    FLAG_IGNORED, /* the flag is ignored, because it only tunes etcd's internals */
    /* The flag finds the members of a new cluster. It is ignored if the member has data, as in
     * etcd, and is otherwise an error. */
    FLAG_DISCOVERY,
    /* An error, because ignoring the flag would weaken security or change the cluster. */
    FLAG_REFUSED
};

struct flag {
    enum flag_use use;
    const char *name;
    /* For FLAG_OPTION, the name of raftd's option. For a flag that can be an error, advice on
     * what to do instead. */
    const char *text;
    const char *neutral; /* a value that means the same as omitting the flag, or NULL */
    bool is_boolean;
    bool is_true_by_default; /* its value is kept even if it is false; see flags_is_false */
    bool is_number;          /* numbers in the spellings of Go and YAML are stored as decimal */
};

extern const struct flag flags_table[]; /* ends with a row that has no name */

/* The advice_renamer (base/advice.h) of a server that is started as etcd. */
size_t flags_rename_option(const char *text, struct bytes *out);

struct flags {
    /* The value of each flag in flags_table. NULL if the flag is omitted, empty or false, or has
     * its `neutral` value. */
    char **values;
    /* The name of a TLS setting that a configuration file has only outside its section, or NULL. */
    const char *misplaced;
    /* The names of unknown environment variables and configuration keys, each preceded by a
     * space. */
    struct bytes unknown;
    /* One line for each setting that protects less than it suggests. */
    struct bytes warnings;
    /* If not NULL, it receives each error after which the other flags can still be examined. */
    struct verify *errors;
};

void flags_init(struct flags *f);
void flags_clear(struct flags *f);
/* Returns the flag with this name, with or without the prefix "experimental-", or NULL. */
const struct flag *flags_find(struct view name);
/* Returns the value of a flag, or NULL. The name must be in flags_table. */
const char *flags_get(const struct flags *f, const char *name);
/* Leaves *out unchanged if the flag is not set. Fails unless its value is a whole number. */
enum err flags_get_number(const struct flags *f, const char *name, uint64_t *out, struct why *why);
/* Returns whether a flag that is true by default has been turned off. */
bool flags_is_false(const struct flags *f, const char *name);
void flags_record_unknown(struct flags *f, struct view name);
/* Adds a line, with the cause and the remedy, to f->warnings. */
[[gnu::format(printf, 2, 3)]]
void flags_warn(struct flags *f, const char *format, ...);
/* Returns `err`, the result of a step. If f->errors is set, it instead reports any error there, and
 * returns 0 so that the caller continues. */
enum err flags_collect(const struct flags *f, enum err err, const struct why *why);

/* These set flag values, and a later value replaces an earlier one. On error, they return
 * ERR_INVALID and set *why. */
enum err flags_set(struct flags *f, const struct flag *flag, struct view value, struct why *why);
enum err flags_read_command_line(struct flags *f, char *const *words, struct why *why);
enum err flags_read_environment(struct flags *f, struct why *why);
enum err flags_read_file(struct flags *f, const char *path, struct why *why); /* the file is YAML */

#endif

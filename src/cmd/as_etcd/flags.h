/* flags.h -- the table of etcd's flags, and their values from the command line, the environment or
 * a configuration file. translate.c turns them into raftd's options. */
#ifndef CMD_AS_ETCD_FLAGS_H
#define CMD_AS_ETCD_FLAGS_H

#include "base/bytes.h"
#include "base/err.h"

enum flag_use {
    FLAG_OPTION,  /* the value is passed to a raftd option */
    FLAG_DERIVED, /* translate.c or urls.c interprets the value */
    FLAG_IGNORED, /* the flag only tunes etcd */
    FLAG_REFUSED  /* ignoring the flag would weaken security or change the cluster */
};

struct flag {
    enum flag_use use;
    const char *name;
    const char *text;    /* the raftd option (FLAG_OPTION), or the alternative (FLAG_REFUSED) */
    const char *neutral; /* a value that means the same as omitting the flag, or NULL */
    bool is_boolean;
};

extern const struct flag flags_table[]; /* ends with a row that has no name */

struct flags {
    char **values;        /* one per table row; NULL if omitted, empty, neutral or false */
    struct bytes unknown; /* unknown variables and configuration keys, each preceded by a space */
};

void flags_init(struct flags *f);
void flags_clear(struct flags *f);
/* Returns the flag with this name, with or without the prefix "experimental-", or NULL. */
const struct flag *flags_find(struct view name);
const char *flags_get(const struct flags *f, const char *name); /* the name must be in the table */
void flags_record_unknown(struct flags *f, struct view name);

/* These set flag values, and a later value replaces an earlier one. On error, they return
 * ERR_INVALID and set *why. */
int flags_set(struct flags *f, const struct flag *flag, struct view value, struct why *why);
int flags_read_command_line(struct flags *f, char *const *words, struct why *why);
int flags_read_environment(struct flags *f, struct why *why);
int flags_read_file(struct flags *f, const char *path, struct why *why); /* config_file.c */

#endif

/* variable_name.h -- the names of the environment variables that raftctl run makes from keys. A
 * key's "path" is the part after the prefix. */
#ifndef CTL_PROCESS_VARIABLE_NAME_H
#define CTL_PROCESS_VARIABLE_NAME_H

#include "base/bytes.h"

struct variable_spelling {
    const char *separator; /* the argument of -separator, or NULL */
    bool keeps_case;
};

/* Returns advice for the user if the path gives no valid name, and otherwise NULL. `separator` is
 * the argument of -separator, or NULL. */
const char *variable_name_error(struct view path, const char *separator);
/* Appends the name for a valid path. A list index of Java properties, as in hosts[0], gives the
 * same name as hosts/0, which is the key for that element of a YAML list. */
void variable_name_append(struct bytes *out, struct view path, struct variable_spelling spelling);
/* Returns the name in the default spelling, such as DB_HOST for db/host. The caller frees it. */
char *variable_name_new(struct view path);
/* Returns whether a key may set this variable only with -allow. */
bool variable_name_is_reserved(const char *name);

#endif

/* variable_name.h -- the names of the environment variables that raftctl run makes from keys. A
 * key's "path" is the part after the prefix. */
#ifndef CTL_PROCESS_VARIABLE_NAME_H
#define CTL_PROCESS_VARIABLE_NAME_H

#include <stdbool.h>

#include "base/bytes.h"

/* Returns advice for the user if the path gives no valid name, and otherwise NULL. `separator` is
 * the argument of -separator, or NULL. */
const char *variable_name_error(struct view path, const char *separator);
/* Returns the name for a valid path, such as DB_HOST for db/host. The caller frees the name. */
char *variable_name_new(struct view path);
/* Returns whether a key may set this variable only with -allow. */
bool variable_name_is_reserved(const char *name);

#endif

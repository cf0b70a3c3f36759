/* permission.h -- the syntax of a permission in the users file (raftd-security(7)): "NAME" or
 * "NAME:PREFIX". Members parse it, and raftctl uses it to avoid writing a line that they would
 * reject. */
#ifndef WIRE_AUTH_PERMISSION_H
#define WIRE_AUTH_PERMISSION_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/limits.h"
#include "wire/record.h"

/* In the users file, each permission in this list includes those before it. Every user has
 * PERMISSION_STATUS. */
enum permission_type { PERMISSION_STATUS, PERMISSION_READ, PERMISSION_WRITE, PERMISSION_ADMIN };

const char *permission_type_name(enum permission_type permission);
/* Parses one permission. *prefix is decoded into `buffer`, and is empty if the permission covers
 * all keys. Returns false if `text` is not a valid permission. */
bool permission_parse(struct view text, enum permission_type *permission, uint8_t buffer[COMMAND_KEY_MAX],
                      struct view *prefix);
/* A warning about a valid permission whose prefix is probably a mistake. */
struct permission_warning {
    const char *cause;  /* completes the message "a permission has a prefix, in which ..." */
    const char *remedy; /* what to write instead; it contains no quotation marks */
};
/* Returns the first warning about a comma-separated list of permissions, or NULL if there is
 * none. */
const struct permission_warning *permission_find_warning(struct view permissions);

#endif

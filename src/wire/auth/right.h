/* right.h -- the syntax of a permission in the users file (raftd-security(7)): "NAME" or
 * "NAME:PREFIX". Members parse it, and raftctl uses it to avoid writing a line that they would
 * reject. */
#ifndef WIRE_AUTH_RIGHT_H
#define WIRE_AUTH_RIGHT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/limits.h"
#include "wire/record.h"

/* In the users file, each permission includes the preceding ones. Every user has RIGHT_STATUS. */
enum right { RIGHT_STATUS, RIGHT_READ, RIGHT_WRITE, RIGHT_ADMIN };

const char *right_name(enum right right);
/* Parses one permission. *prefix is decoded into `buffer`, and is empty if the permission covers
 * all keys. Returns false if `text` is not a valid permission. */
bool right_parse(struct view text, enum right *right, uint8_t buffer[COMMAND_KEY_MAX], struct view *prefix);
/* A warning about a valid permission whose prefix is probably a mistake. */
struct right_doubt {
    const char *cause;  /* follows "a right has a prefix, in which" */
    const char *remedy; /* without quotation marks */
};
/* Returns the first warning about a comma-separated list of permissions, or NULL if there is
 * none. */
const struct right_doubt *right_find_doubt(struct view rights);

#endif

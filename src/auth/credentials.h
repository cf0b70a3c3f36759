/* credentials.h -- parses a client's credentials: "Bearer TOKEN", "Basic ...", or a bare token. */
#ifndef AUTH_CREDENTIALS_H
#define AUTH_CREDENTIALS_H

#include <stdint.h>

#include "auth/limits.h"
#include "base/bytes.h"

/* Do not copy this struct: its views point into the struct itself, or into the parsed text. */
struct credentials {
    struct view name; /* the user name; empty except for Basic credentials */
    /* A token. If `name` is not empty, it may also be a password. */
    struct view secret;
    uint8_t decoded[USERS_BASIC_MAX_BYTES];
};

/* Parses `text`. Any text that is not valid in another form is treated as a bare token. */
void credentials_parse(struct view text, struct credentials *out);

#endif

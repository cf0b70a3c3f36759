/* credentials.h -- parses a client's credentials: "Bearer TOKEN", "Basic ...", or a bare token. */
#ifndef AUTH_CREDENTIALS_H
#define AUTH_CREDENTIALS_H

#include <stdint.h>

#include "auth/limits.h"
#include "base/bytes.h"

/* Do not copy this struct: its views point into the struct itself, or into the parsed text. */
struct credentials {
    struct view name; /* the user name; empty except for Basic credentials */
    /* The token. For Basic credentials, where `name` is not empty, it is either a token or a
     * password. */
    struct view secret;
    uint8_t decoded[USERS_BASIC_MAX_BYTES];
};

/* Parses `text`. Any text that is neither a valid Bearer nor a valid Basic credential is treated as
 * a bare token. */
void credentials_parse(struct view text, struct credentials *out);

#endif

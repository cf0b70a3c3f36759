/* credentials.h -- what a client sends to prove who it is: "Bearer TOKEN", "Basic ...", or a bare
 * token. */
#ifndef AUTH_CREDENTIALS_H
#define AUTH_CREDENTIALS_H

#include <stdint.h>

#include "auth/limits.h"
#include "base/bytes.h"

/* It must not be copied, since it has views of itself, and of the text that was parsed. */
struct credentials {
    struct view name;   /* only Basic has one */
    struct view secret; /* a token, or with a name perhaps a password */
    uint8_t decoded[USERS_BASIC_MAX_BYTES];
};

/* Text that is valid in no other form is a bare token. */
void credentials_parse(struct view text, struct credentials *out);

#endif

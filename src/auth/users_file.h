/* users_file.h -- parses the users file (-users, raftd-security(7)) into a sorted list of
 * permissions. The module keeps no state; users.c turns the list into accounts. */
#ifndef AUTH_USERS_FILE_H
#define AUTH_USERS_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "auth/accounts.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "base/err.h"

/* One permission of one user. The user is identified by a token, or by name if the line in the
 * users file has no token. */
struct permission {
    struct user user;
    enum permission_type permission;
    uint8_t *prefix; /* owned by this struct */
    size_t prefix_size;
};

struct permissions {
    struct permission *items; /* sorted by token, then by name, then by prefix */
    /* Pointers to `items`, sorted by name and then in the order of `items`. */
    const struct permission **by_name;
    size_t count;
    /* A warning about the first permission that is probably a mistake, or empty. */
    struct why warning;
};

/* Whether each line needs a token. Tokens are optional if certificates can identify users. */
enum tokens { TOKENS_NEEDED, TOKENS_OPTIONAL };

/* Returns the permission's prefix, which is empty if the permission covers all keys. */
static inline struct view permission_prefix(const struct permission *g)
{
    return view_of(g->prefix, g->prefix_size);
}

/* Reads the users file. On success, *out has at least one permission, and the caller clears it with
 * users_file_clear. Returns ERR_INVALID for an invalid file, or the error of reading it. */
enum err users_file_read(const char *path, enum tokens tokens, struct permissions *out, struct why *why);
void users_file_clear(struct permissions *p);
/* Adds an account to `out` for each user that has permissions in `p`. */
void users_file_fill(const struct permissions *p, struct accounts *out);
/* Appends a canonical encoding of the permissions. The encoding must not change, because members
 * compare its hash, even with members of other releases. */
void users_file_encode(const struct permissions *p, struct bytes *out);

#endif

/* users_file.h -- reads the file of -users (raftd-security(7)) into a sorted list of permissions.
 * It keeps no state; users.c makes accounts of the list. */
#ifndef AUTH_USERS_FILE_H
#define AUTH_USERS_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "auth/accounts.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "base/err.h"

/* One right of one holder: a token, or the name of a line that has no token. */
struct permission {
    struct user user;
    enum right right;
    uint8_t *prefix; /* its own */
    size_t prefix_size;
};

struct permissions {
    struct permission *items;          /* by token, then by name, then by prefix */
    const struct permission **by_name; /* the same by name, and then in that order */
    size_t count;
    struct why doubt; /* about the first right that is hardly what was meant; "": there is none */
};

/* A line needs no token where a certificate can name its user. */
enum tokens { TOKENS_NEEDED, TOKENS_OPTIONAL };

/* Empty: the permission is for all keys. */
static inline struct view permission_prefix(const struct permission *g)
{
    return view_of(g->prefix, g->prefix_size);
}

/* *out gets at least one permission; the caller clears it. ERR_INVALID, or the error of
 * fopen. */
int users_file_read(const char *path, enum tokens tokens, struct permissions *out, struct why *why);
void users_file_clear(struct permissions *p);
/* Adds an account for each user. */
void users_file_fill(const struct permissions *p, struct accounts *out);
/* Appends what they mean. The bytes are a format: members compare their hash, also with members of
 * other releases. */
void users_file_encode(const struct permissions *p, struct bytes *out);

#endif

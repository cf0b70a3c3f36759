/* users_file.h -- reads the file of -users (raftd(8), USERS) into a sorted list of permissions. It
 * keeps no state; users.c keeps the list, and answers for rights. */
#ifndef API_COMMON_USERS_FILE_H
#define API_COMMON_USERS_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "api_common/users.h"
#include "base/bytes.h"
#include "base/err.h"

/* One right of one token. */
struct permission {
    struct user user;
    enum right right;
    uint8_t *prefix; /* its own */
    size_t prefix_size;
};

/* By user, and those of one token by prefix. */
struct permissions {
    struct permission *items;
    size_t count;
};

/* Empty: the permission is for all keys. */
static inline struct view permission_prefix(const struct permission *g)
{
    return view_of(g->prefix, g->prefix_size);
}

/* *out gets at least one permission; the caller clears it. ERR_INVALID, or the error of
 * fopen. */
int users_file_read(const char *path, struct permissions *out, struct why *why);
void users_file_clear(struct permissions *p);
/* Appends what they mean. The bytes are a format: members compare their hash, also with members of
 * other releases. */
void users_file_encode(const struct permissions *p, struct bytes *out);
/* The word that the file has for a right. */
const char *users_file_right_name(enum right right);

#endif

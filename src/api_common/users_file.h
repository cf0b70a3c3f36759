/* users_file.h -- reads the file of -users (raftd(8), USERS) into a sorted list of permissions. It
 * keeps no state; users.c keeps the list, and answers for rights. */
#ifndef API_COMMON_USERS_FILE_H
#define API_COMMON_USERS_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "api_common/users.h"
#include "base/bytes.h"
#include "base/err.h"
#include "wire/record.h"

/* One right of one token.
 *
 * The layout is a format: members compare the hash of their sorted permissions, also with members
 * of other releases. So a permission consists of single bytes, and those that it does not use are
 * zero. */
struct permission {
    struct user user;
    uint8_t prefix[COMMAND_KEY_MAX];
    uint8_t prefix_size_high, prefix_size_low;
    uint8_t right; /* enum right */
};
_Static_assert(sizeof(struct permission) == 579, "members of all releases hash the same bytes");

/* Grants in the order of memcmp: by token, and those of one token by prefix. */
struct permissions {
    struct permission *items;
    size_t count;
};

/* Empty: the permission is for all keys. */
static inline struct view permission_prefix(const struct permission *g)
{
    return view_of(g->prefix, (size_t)g->prefix_size_high << 8 | g->prefix_size_low);
}

/* *out gets at least one permission; the caller frees its items. ERR_INVALID, or the error of
 * fopen. */
int users_file_read(const char *path, struct permissions *out, struct why *why);
/* The word that the file has for a right. */
const char *users_file_right_name(enum right right);

#endif

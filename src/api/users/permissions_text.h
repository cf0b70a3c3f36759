/* permissions_text.h -- converts the user names and permissions of /users to and from text. The
 * text is always ASCII without spaces, even for names and keys with arbitrary bytes, which the etcd
 * API allows. */
#ifndef API_USERS_PERMISSIONS_TEXT_H
#define API_USERS_PERMISSIONS_TEXT_H

#include <jansson.h>

#include "base/bytes.h"
#include "base/err.h"
#include "wire/auth/auth.h"
#include "wire/limits.h"

/* A percent-encoded name. */
struct name_text {
    char text[3 * AUTH_NAME_MAX + 1];
};
struct name_text name_text_of(struct view name);

/* Appends a permission, such as "write:app/" or "read". Permissions that only a role can have are
 * written as "write-only:app/", "read:[key]", "read:[from,before)" and "read:[from,)". */
void permissions_text_append(struct bytes *out, const struct auth_permission *p);
/* Returns a new JSON array of strings: "admin" if `roles` contains AUTH_ROOT, followed by the
 * permissions. Both arguments are lists as in wire/auth/auth.h. */
json_t *permissions_text_list(struct view roles, struct view permissions);

/* Parses the permissions in `text`, which are separated by spaces or commas, and appends them to
 * the lists `roles` and `permissions`. Fails with ERR_INVALID, and then sets *why to the cause and
 * the remedy. */
enum err permissions_text_parse(struct view text, struct bytes *roles, struct bytes *permissions, struct why *why);

#endif

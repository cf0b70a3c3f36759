/* rights_text.h -- the names and rights of /users as text. That is ASCII without blanks, whatever
 * bytes a client of etcd's API has chosen. */
#ifndef API_USERS_RIGHTS_TEXT_H
#define API_USERS_RIGHTS_TEXT_H

#include <jansson.h>

#include "base/bytes.h"
#include "base/err.h"
#include "wire/auth.h"
#include "wire/limits.h"

/* Percent-encoded. */
struct name_text {
    char text[3 * AUTH_NAME_MAX + 1];
};
struct name_text name_text_of(struct view name);

/* "write:app/", "read", and for what only a role can have "write-only:app/", "read:[key]",
 * "read:[from,before)" and "read:[from,)". */
void rights_text_append(struct bytes *out, const struct auth_permission *p);
/* A new list of texts for the lists of wire/auth.h: "admin" if AUTH_ROOT is among the roles, and
 * then the permissions. */
json_t *rights_text_list(struct view roles, struct view permissions);

/* Appends the rights of `text`, which has blanks or commas between them, to those two lists.
 * ERR_INVALID: *why has the cause and the remedy. */
int rights_text_parse(struct view text, struct bytes *roles, struct bytes *permissions, struct why *why);

#endif

/* file_users.h -- an encoded list of the users of a -users file, without their tokens. It carries
 * them from the code that parses the file to the code that exports them to etcd. The list never
 * leaves this process. */
#ifndef WIRE_AUTH_FILE_USERS_H
#define WIRE_AUTH_FILE_USERS_H

#include "base/bytes.h"

struct file_user {
    struct view name;
    struct view roles, permissions; /* encoded lists, as in struct auth_record (auth.h) */
    bool has_token;
};

void file_users_append(struct bytes *list, const struct file_user *user);
/* Decodes the first user and advances *rest, or returns false if the list is empty. */
bool file_users_take(struct view *rest, struct file_user *out);

#endif

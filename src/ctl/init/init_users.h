/* init_users.h -- the lines that raftctl init writes to the users file. */
#ifndef CTL_INIT_INIT_USERS_H
#define CTL_INIT_INIT_USERS_H

#include "base/bytes.h"

/* A user who is identified by a client certificate. */
struct new_user {
    const char *name;
    const char *permissions; /* NULL for a stored user, who gets no line in the users file */
};

enum user_presence { USER_ABSENT, USER_PRESENT, USER_HAS_OTHER_LINE };

/* Exits with EXIT_USAGE unless members would accept the user's line, and the name is usable as a
 * directory name. */
void init_users_check(const struct new_user *u);
enum user_presence init_users_find(struct view file, const struct new_user *u);
void init_users_append(struct bytes *file, const struct new_user *u);

#endif

/* init_users.h -- the lines that raftctl init writes to the users file. */
#ifndef CTL_INIT_INIT_USERS_H
#define CTL_INIT_INIT_USERS_H

#include "base/bytes.h"

/* A user who is identified by a client certificate. */
struct new_user {
    const char *name;
    /* The user's permissions. NULL for a user who is defined in the cluster's store, and so gets no
     * line in the users file. */
    const char *permissions;
};

enum user_presence { USER_ABSENT, USER_PRESENT, USER_HAS_OTHER_LINE };

/* Validates the user. Exits with EXIT_USAGE if members would reject the user's line in the users
 * file, or if the name is not usable as a directory name. */
void init_users_check(const struct new_user *u);
enum user_presence init_users_find(struct view file, const struct new_user *u);
void init_users_append(struct bytes *file, const struct new_user *u);

#endif

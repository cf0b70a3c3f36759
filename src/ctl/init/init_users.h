/* init_users.h -- the lines that raftctl init writes into the file of -users. */
#ifndef CTL_INIT_INIT_USERS_H
#define CTL_INIT_INIT_USERS_H

#include "base/bytes.h"

/* A client that its certificate names. */
struct new_user {
    const char *name;
    const char *rights; /* NULL: it is a user of the store, and gets no line in the users file */
};

enum user_presence { USER_ABSENT, USER_PRESENT, USER_HAS_OTHER_LINE };

/* Ends the process with EXIT_USAGE unless members take the line, and the name fits a directory. */
void init_users_check(const struct new_user *u);
enum user_presence init_users_find(struct view file, const struct new_user *u);
void init_users_append(struct bytes *file, const struct new_user *u);

#endif

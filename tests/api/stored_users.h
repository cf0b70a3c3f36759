/* stored_users.h -- changes the table of users as the store does (wire/auth/auth_update.h). */
#ifndef TESTS_API_STORED_USERS_H
#define TESTS_API_STORED_USERS_H

#include "auth/users.h"

extern struct auth_status stored_status; /* for the next change */

/* The table of the present test and of its server. It is created on first use. */
struct users *test_users(void);
void free_test_users(void); /* not while a server runs */

void stored_begin(void); /* the store has no users, and authentication is enabled */
void stored_put(const struct auth_record *record);
void stored_remove(enum auth_kind kind, const char *name);
void stored_auth_setting(bool is_on);

/* `permissions` has words such as r:a..c, w:k, rw:a.. (without an end) and @ROLE, each kind in
 * ascending order. A ~ in a key is a byte 0. A user's token is its name. */
void stored_put_user(const char *name, const char *permissions);
void stored_put_role(const char *name, const char *permissions);
void stored_put_user_with_password(const char *name, const char *permissions, const char *hash);

#endif

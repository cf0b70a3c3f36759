/* users.h -- the users of this process and their rights: the file of -users (raftd(8), USERS).
 *
 * Any thread may call these functions. Until a file is loaded, every client has every right. */
#ifndef API_COMMON_USERS_H
#define API_COMMON_USERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

#define USERS_HASH_SIZE 32 /* SHA-256 */

#define NO_KEY   view_of("", 0) /* for a right that needs none */
#define ALL_KEYS view_of("", 0) /* as a prefix */

/* Each right includes those before it. Every user has RIGHT_STATUS. */
enum right { RIGHT_STATUS, RIGHT_READ, RIGHT_WRITE, RIGHT_ADMIN };

/* A value that stays usable across reloads: it has the rights that its token has at present. Its
 * layout is part of the hash of the file (users_file.h). */
struct user {
    uint8_t token[USERS_HASH_SIZE]; /* its hash; all zero: none */
    char name[64];                  /* "": the token is unknown, or there is no file */
};

/* Replaces all users, unless the file is invalid. `hash` ignores comments, blanks and order. */
int users_load(const char *path, uint8_t hash[USERS_HASH_SIZE], struct why *why);
bool users_in_use(void);

/* `credentials`: "Bearer TOKEN", "Basic ..." or a bare token. False: *out is without any right. */
bool users_find(struct view credentials, struct user *out);
/* Whether the user has the right to this key, and so to all that begin with it. RIGHT_STATUS and
 * RIGHT_ADMIN do not depend on the key. */
bool users_may(const struct user *u, enum right right, struct view key);
/* The same for the keys begin..end. An `end` that is empty, or one byte 0, is no bound. */
bool users_may_range(const struct user *u, enum right right, struct view begin, struct view end);
/* The name as log lines have it: "-" for an unknown user. */
const char *users_log_name(const struct user *u);
/* Appends the reason for a refusal: web may not write "orders/7", only "session/" */
void users_explain(const struct user *u, enum right right, struct view key, struct bytes *out);
/* The same with the words `keys` in the place of a key. */
void users_explain_unnamed(const struct user *u, enum right right, const char *keys, struct bytes *out);

#endif

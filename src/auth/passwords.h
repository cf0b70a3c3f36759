/* passwords.h -- hashes and checks passwords with bcrypt, for both APIs.
 *
 * That takes some 60 ms, so it is done in a pool, behind a bounded queue in which addresses take
 * turns. A name without a password costs the same time. login_cache.h spares most logins that work,
 * and makes a client wait after too many failures.
 *
 * Only the event loop's thread may use these functions. */
#ifndef AUTH_PASSWORDS_H
#define AUTH_PASSWORDS_H

#include <stdbool.h>

#include "auth/login_cache.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "front/loop.h"

enum password_outcome {
    PASSWORD_DONE,
    PASSWORD_WRONG, /* or its name has none */
    PASSWORD_BUSY   /* too many wait, or it has waited too long */
};
/* `text` is the token of the login, or the hash that was asked for; "" unless it is done. The job
 * is gone. */
typedef void password_ended(void *owner, enum password_outcome outcome, const char *text);

/* Adds itself to the event loop, which must not run yet. */
struct passwords *passwords_new(struct loop *loop, struct users *users);
void passwords_free(struct passwords *all); /* after http_stop */

/* At most PASSWORD_MAX_BYTES, none of which is 0. Any thread. */
bool password_is_valid(struct view password);
/* Whether the cache accepts the password. If so, *out has the token of the login. */
bool passwords_recall(struct passwords *all, const struct login *login, struct user_password *out);

/* Both copy their arguments, and call `ended` in a later turn. The second takes a valid
 * password. */
struct password_job *password_check(struct passwords *all, const struct login *login, password_ended *ended,
                                    void *owner);
struct password_job *password_hash(struct passwords *all, struct view password, const char *ip, password_ended *ended,
                                   void *owner);
/* Ends a job without `ended`. */
void password_abandon(struct password_job *job);

#endif

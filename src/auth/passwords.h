/* passwords.h -- hashes and checks passwords with bcrypt, for both APIs.
 *
 * bcrypt takes about 60 ms, so it runs in a thread pool. The pool's queue is bounded, and serves
 * the client addresses round-robin. A check takes the same time whether or not the named user
 * exists and has a password, so the duration reveals nothing. login_cache.h lets most logins skip
 * bcrypt, and delays a client after too many failures.
 *
 * Only the event loop's thread may use these functions. */
#ifndef AUTH_PASSWORDS_H
#define AUTH_PASSWORDS_H

#include "auth/login_cache.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "front/loop.h"

enum password_outcome {
    PASSWORD_DONE,
    PASSWORD_WRONG, /* the password is wrong, or the name has no password */
    PASSWORD_BUSY   /* too many jobs are waiting, or this job has waited too long */
};
/* The completion callback of a job. Once it is called, the owner must no longer use the job. For
 * PASSWORD_DONE, `text` is the result: the token that represents the user after password_check, or
 * the bcrypt hash after password_hash. Otherwise `text` is "". */
typedef void password_ended(void *owner, enum password_outcome outcome, const char *text);

/* Creates the password queue and adds it to the event loop, which must not be running yet. */
struct passwords *passwords_new(struct loop *loop, struct users *users);
void passwords_free(struct passwords *all); /* call it after http_stop */

/* Returns whether the password has at most PASSWORD_MAX_BYTES and contains no zero byte. Any thread
 * may call it. */
bool password_is_valid(struct view password);
/* Returns whether the cache of verified passwords accepts the login, without running bcrypt. If so,
 * *out contains the login token, which represents the user from then on. */
bool passwords_recall(struct passwords *all, const struct login *login, struct user_password *out);

/* password_check starts a job that verifies a login, and password_hash starts one that hashes a
 * password, which must satisfy password_is_valid. Both functions copy their arguments, and call
 * `ended` in a later iteration of the event loop. */
struct password_job *password_check(struct passwords *all, const struct login *login, password_ended *ended,
                                    void *owner);
struct password_job *password_hash(struct passwords *all, struct view password, const char *ip, password_ended *ended,
                                   void *owner);
/* Cancels a job without calling `ended`. */
void password_abandon(struct password_job *job);

/* Appends the bcrypt hash of a password, computing it in the calling thread. It is for commands
 * that serve no clients. Returns false if the password is too long or contains a zero byte. */
bool password_hash_now(struct view password, struct bytes *out);

#endif

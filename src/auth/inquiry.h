/* inquiry.h -- what a member does before it refuses a client: it catches up with the leader, since
 * the user or its right may be new, and it checks a password.
 *
 * A change of users counts at once, on every member, by three rules:
 *
 *     a refusal    is decided again after an inquiry
 *     a read       is decided again after its barrier, if users_version has moved
 *     a write      is decided by the leader. A new leader takes none that was decided before it had
 *                  applied the changes of earlier terms (service_auth.h)
 *
 * All inquiries that wait share one round to the leader, and rounds keep a distance. So wrong
 * tokens cost the leader little, however many there are. Without a leader a member decides by what
 * it has, but sends a client with unknown credentials to another member.
 *
 * Only the event loop's thread may use these functions. */
#ifndef AUTH_INQUIRY_H
#define AUTH_INQUIRY_H

#include <stdbool.h>

#include "auth/passwords.h"
#include "auth/users.h"
#include "front/loop.h"

/* Begins a round: a linearizable read of nothing. It must lead to inquiries_end_round, at once or
 * in a later turn, whether or not the leader answers. */
typedef void inquiry_round(void *context);

/* Adds itself to the event loop, which must not run yet. */
struct inquiries *inquiries_new(struct loop *loop, struct users *users, struct passwords *passwords,
                                inquiry_round *round, void *context);
void inquiries_free(struct inquiries *all); /* after http_stop */
void inquiries_end_round(struct inquiries *all);

/* Calls `ended` in a later turn. Without a login (NULL) the outcome is PASSWORD_WRONG. With one,
 * which is copied, it is that of password_check; but a token of that name is a right password, too,
 * and is given back. */
struct inquiry *inquiry_begin(struct inquiries *all, const struct login *login, password_ended *ended, void *owner);
/* Ends it without `ended`. */
void inquiry_abandon(struct inquiry *inquiry);

#endif

/* inquiry.h -- makes a second authorization attempt before a member rejects a client. The member
 * catches up with the leader, because the user or its permission may be new, and verifies any
 * password.
 *
 * Three rules make a user change take effect immediately on every member:
 * - A request that would be rejected is authorized again after an inquiry.
 * - A read is authorized again after it has waited for the leader's commit index, if the users have
 *   changed (users_version) in the meantime.
 * - A write is authorized by the leader. A new leader must first apply the user changes of earlier
 *   terms, and rejects any write that was authorized without them (service_auth.h).
 *
 * All waiting inquiries share one round trip to the leader (a round), and there is a minimum
 * interval between rounds. Wrong tokens therefore cost the leader little, however many there are. A
 * member without a leader decides from its local state. If it does not know a client's credentials,
 * it reports that it is unavailable, so that the client tries another member.
 *
 * Only the event loop's thread may use these functions. */
#ifndef AUTH_INQUIRY_H
#define AUTH_INQUIRY_H

#include "auth/passwords.h"
#include "auth/users.h"
#include "front/loop.h"

/* Begins a round, which is a linearizable read of no key. The callback must arrange a call of
 * inquiries_end_round, immediately or in a later iteration of the event loop, even if the leader
 * does not respond. */
typedef void inquiry_round(void *context);

/* Creates the queue of inquiries and adds it to the event loop, which must not be running yet. */
struct inquiries *inquiries_new(struct loop *loop, struct users *users, struct passwords *passwords,
                                inquiry_round *round, void *context);
void inquiries_free(struct inquiries *all); /* call it after http_stop */
void inquiries_end_round(struct inquiries *all);

/* Begins an inquiry, which calls `ended` in a later iteration of the event loop. `login` is a name
 * and password to verify, and is copied. `ended` receives the outcome of that verification
 * (passwords.h), or PASSWORD_WRONG if `login` is NULL. On success, the last argument of `ended` is
 * a token that represents the user. A client may also send one of the named user's tokens as the
 * password, in which case `ended` receives that token. */
struct inquiry *inquiry_begin(struct inquiries *all, const struct login *login, password_ended *ended, void *owner);
/* Cancels the inquiry without calling `ended`. */
void inquiry_abandon(struct inquiry *inquiry);

#endif

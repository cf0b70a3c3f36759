/* deliver.h -- hellos and messages from another member, under the lock.
 *
 * receiver.c reads and decodes them in a server, the simulator's network in a simulation; from
 * here on the code is the same. */
#ifndef SERVER_STATE_DELIVER_H
#define SERVER_STATE_DELIVER_H

#include "server/state/shared.h"
#include "wire/frame.h"
#include "wire/message.h"

/* Whether the sender of this hello is accepted: 0 and *welcome, or ERR_REFUSED and *refusal. */
int deliver_hello(struct shared *s, const struct hello *h, struct welcome *welcome, struct refusal *refusal);

/* Handles one decoded message on a connection that was greeted with `h`. Takes the entries that
 * the core accepted out of *in.
 * ERR_REFUSED: the sender was removed: send *refusal and close.
 * ERR_MALFORMED: it names another sender: close. */
int deliver_message(struct shared *s, raft_time now, const struct hello *h, struct incoming *in,
                    struct refusal *refusal);

/* A part of a frame, or a bulk frame, has arrived from server `from` (raft_contact). */
void deliver_contact(struct shared *s, raft_time now, raft_id from);
/* Whether a series of such frames can delay messages for long. Periodic frames do not count as
 * contact: those of a leader that has stepped down would prevent an election. */
bool deliver_is_bulk(enum frame_type type, size_t size);

/* Whether all reads here show what the leader had committed when this member first heard from it,
 * and it is at most READY_LAG_MAX committed entries behind since. A member whose store shows no
 * entry of the present term does not know yet what it lacks. */
bool deliver_caught_up(const struct shared *s);
/* Whether the store's open transaction has entries that deliver_caught_up waits for. */
bool deliver_awaits_commit(const struct shared *s);

/* Whether this member was removed. Its core may not know that; it stands for no election any
 * more. */
bool deliver_is_removed(const struct shared *s);

/* The hello that this member sends to `to`. */
void deliver_our_hello(const struct shared *s, raft_id to, struct hello *out);
/* Another member refused this one. It is logged unless `before`, the last reason (0: none), was
 * the same. `lasts`: for how long it has given that reason. */
void deliver_refusal(struct shared *s, raft_id from, const struct refusal *r, enum refusal_reason before,
                     raft_time lasts);

#endif

/* deliver.h -- handles hellos and messages from other members, under the mutex.
 *
 * In a server receiver.c reads and decodes the messages, and in a simulation the simulator's
 * network does. From this module onwards, both run the same code. */
#ifndef SERVER_STATE_DELIVER_H
#define SERVER_STATE_DELIVER_H

#include "server/state/shared.h"
#include "wire/frame.h"
#include "wire/message.h"

/* Decides whether to accept the sender of a hello. Returns 0 and sets *welcome, or returns
 * ERR_REFUSED and sets *refusal. */
int deliver_hello(struct shared *s, const struct hello *h, struct welcome *welcome, struct refusal *refusal);

/* Handles one decoded message on the connection that began with the hello `h`. Removes the entries
 * that the core has accepted from *in. Returns ERR_REFUSED if the sender has been removed from the
 * cluster, and ERR_MALFORMED if the message names another sender. The caller then closes the
 * connection, after sending *refusal in the first case. */
int deliver_message(struct shared *s, raft_time now, const struct hello *h, struct incoming *in,
                    struct refusal *refusal);

/* Records that part of a frame, or a bulk frame, has arrived from the server `from`
 * (raft_contact). */
void deliver_contact(struct shared *s, raft_time now, raft_id from);
/* Returns whether a frame is a bulk frame, that is, whether a series of such frames can delay
 * messages for a long time. Periodic frames do not count as contact, because those from a leader
 * that has stepped down would prevent an election. */
bool deliver_is_bulk(enum frame_type type, size_t size);

/* Returns whether this member has caught up: all reads reflect the entries that the leader had
 * committed when this member first heard from it, and the member now lags by at most READY_LAG_MAX
 * committed entries. A member whose store has no entry of the current term does not know yet what
 * it lacks. */
bool deliver_caught_up(const struct shared *s);
/* Returns whether the store's open transaction has entries that deliver_caught_up is waiting
 * for. */
bool deliver_awaits_commit(const struct shared *s);

/* Returns whether this member has been removed from the cluster. It then no longer stands for
 * election, even if its core does not know of the removal. */
bool deliver_is_removed(const struct shared *s);

/* Sets *out to the hello that this member sends to `to`. */
void deliver_our_hello(const struct shared *s, raft_id to, struct hello *out);
/* Handles the rejection of this member by the member `from`. Logs it unless the reason equals
 * `before`, which is the previous reason or 0. `lasts` is how long that member has been giving the
 * same reason. */
void deliver_refusal(struct shared *s, raft_id from, const struct refusal *r, enum refusal_reason before,
                     raft_time lasts);

#endif

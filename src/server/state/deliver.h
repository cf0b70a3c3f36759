/* deliver.h -- handles hellos and messages from other members, under the mutex. A hello is the
 * first frame on a peer connection, and identifies the sender.
 *
 * In a server, receiver.c reads and decodes the messages. In a simulation, the simulator's network
 * does so. Both pass the messages to this module, so that all further handling is the same code. */
#ifndef SERVER_STATE_DELIVER_H
#define SERVER_STATE_DELIVER_H

#include "base/err.h"
#include "server/state/shared.h"
#include "wire/frame.h"
#include "wire/message.h"

/* Decides whether to accept the server that has sent the hello `h`. Returns 0 and fills in
 * *welcome, or returns ERR_REFUSED and fills in *refusal. The caller sends that struct as the
 * response. */
enum err deliver_hello(struct shared *s, const struct hello *h, struct welcome *welcome, struct refusal *refusal);

/* Handles one decoded message on the connection that began with the hello `h`. Entries that the
 * core accepts are moved out of *in. Returns ERR_REFUSED if the sender has been removed from the
 * cluster; the caller then sends *refusal and closes the connection. Returns ERR_MALFORMED if the
 * message and `h` name different senders; the caller then closes the connection. */
enum err deliver_message(struct shared *s, raft_time now, const struct hello *h, struct incoming *in,
                         struct refusal *refusal);

/* Records that the server `from` is alive, although its Raft messages may be delayed
 * (raft_contact). Call it on receiving an incomplete frame or a bulk frame (deliver_is_bulk). */
void deliver_contact(struct shared *s, raft_time now, raft_id from);
/* Returns whether a frame carries bulk data, such as a snapshot chunk. A series of such frames can
 * delay Raft messages for a long time, so they count as contact with the sender. Periodic status
 * reports are not bulk data. If they counted as contact, a former leader that still sends them
 * would keep its followers from starting an election. */
bool deliver_is_bulk(enum frame_type type, size_t size);

/* Returns whether this member has caught up, which requires both of the following:
 * - Reads reflect all entries that the leader had committed when this member first heard from it.
 * - The member now lags by at most READY_LAG_MAX committed entries.
 * The result is false while the store has no entry of the current term, because the member does not
 * know yet which entries it lacks. */
bool deliver_caught_up(const struct shared *s);
/* Returns whether deliver_caught_up is waiting for an LMDB commit: the entries that it requires
 * have been applied, but are not visible to scans yet. */
bool deliver_awaits_commit(const struct shared *s);

/* Returns whether this member has been removed from the cluster. It then no longer stands for
 * election, even if its core does not know of the removal. */
bool deliver_is_removed(const struct shared *s);

/* Sets *out to the hello that this member sends to `to`. */
void deliver_our_hello(const struct shared *s, raft_id to, struct hello *out);
/* Handles the refusal `r` of a connection to the peer `from`. `before` is the reason for the peer's
 * previous refusal, or 0; a repeated reason is not logged again. `lasts` says how long the peer has
 * been refusing for the current reason. */
void deliver_refusal(struct shared *s, raft_id from, const struct refusal *r, enum refusal_reason before,
                     raft_time lasts);

#endif

/* rpc_rights.h -- checks the rights of an rpc's user, and refuses it with etcd's errors. Only the
 * event loop's thread may call these functions. */
#ifndef ETCD_RPC_RPC_RIGHTS_H
#define ETCD_RPC_RPC_RIGHTS_H

#include <stdbool.h>

#include "auth/users.h"
#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

/* With GRPC_INVALID. Clients compare the whole text, and then log in. */
#define ETCD_NO_TOKEN "user name is empty"

/* Whether the user has the right to the key, or to the range if `range_end` is not empty; an
 * empty key alone stands for all. If not, the rpc fails, or waits for an inquiry and then runs its
 * handler again. That also happens if users change during one of its reads. So a handler checks
 * rights before it does anything else. */
bool rpc_may(struct rpc *r, enum right right, struct view key, struct view range_end);
/* For the calls that etcd leaves to root, such as Compact and Defragment. A user of the file
 * passes, since releases up to 0.3.0 have let it; its handler may ask for more. */
bool rpc_may_maintain(struct rpc *r);
/* The log line of rpc_may, for a handler that refuses a user in another way. */
void rpc_log_refusal(const struct rpc *r);
/* Both log the refusal, and end the rpc: for a user that lacks a right, and for a client that has
 * none at all. */
void rpc_deny(struct rpc *r);
void rpc_refuse_unauthenticated(struct rpc *r);
void rpc_refuse(struct rpc *r); /* whichever of the two applies */
/* In their place, at a member that lacks the users of the store (service_auth_is_known). */
void rpc_refuse_for_now(struct rpc *r);
/* Whether it has failed for the client's certificate. Only a new connection can bring another. */
bool rpc_needs_new_connection(const struct rpc *r);

/* Whether a stream goes on although its client has no right at all, since its handler refuses each
 * request in a response. Some clients log in again only after such a one. */
bool rpc_admits_unauthenticated(const struct rpc *r);
/* The text for that response, also for a user that lacks a right. */
const char *rpc_refusal_reason(const struct rpc *r);
/* Fails a resumable stream with GRPC_UNAVAILABLE if its credentials have become invalid, and
 * returns whether it did. Clients then log in again and resume their watches, whereas they give up
 * a cancelled watch. A revoked client gets no watch on its next stream, so it retries only once.
 * Call it only after a permission check has failed. */
bool rpc_end_for_login(struct rpc *r);

#endif

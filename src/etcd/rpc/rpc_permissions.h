/* rpc_permissions.h -- checks the permissions of an RPC's user, and rejects the RPC with etcd's
 * errors. Only the event loop's thread may call these functions. */
#ifndef ETCD_RPC_RPC_PERMISSIONS_H
#define ETCD_RPC_RPC_PERMISSIONS_H

#include "auth/users.h"
#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

/* The error message, sent with GRPC_INVALID, for a request without credentials. The text must not
 * change, because clients log in when they receive exactly this message. */
#define ETCD_NO_TOKEN "user name is empty"

/* Returns whether the user has the permission for the key, or for the range if `range_end` is not
 * empty. An empty key without a range end means all keys. If the result is false, the handler must
 * return. The RPC has then either failed, or is waiting for recent user changes from the leader
 * (auth/inquiry.h). After that wait, the handler runs again from its start.
 *
 * The handler also restarts if the users change during one of its reads. It must therefore check
 * permissions before it does anything else. */
bool rpc_may(struct rpc *r, enum permission_type permission, struct view key, struct view range_end);
/* Like rpc_may, for the calls that etcd reserves for root, such as Compact and Defragment. Every
 * user in the users file is allowed. The handler may check further
 * permissions itself. */
bool rpc_may_maintain(struct rpc *r);
/* These note the reason of a denial for the log, for a handler that rejects a user without rpc_may.
 * They do not end the RPC. */
void rpc_note_denial(struct rpc *r, enum permission_type permission, struct view key);
void rpc_note_failed_login(struct rpc *r, struct view name);
/* These end the RPC, which is then logged as denied. */
void rpc_refuse_unauthenticated(struct rpc *r);
void rpc_refuse_expired(struct rpc *r, const struct user *user); /* if users_has_expired */
void rpc_refuse(struct rpc *r);       /* the client is unauthenticated, or lacks a permission */
void rpc_refuse_lease(struct rpc *r); /* the user may not use a lease, or see its keys */
/* Fails the RPC with GRPC_UNAVAILABLE. Use it instead of rpc_refuse if this member has lost its
 * store or is still joining (service_auth_is_known). The member's user table may then be out of
 * date. */
void rpc_refuse_for_now(struct rpc *r);
/* Returns whether the RPC has failed because of the client's certificate. Only a new connection can
 * present a different certificate. */
bool rpc_needs_new_connection(const struct rpc *r);

/* Returns whether the stream stays open although its client is unauthenticated. The handler then
 * rejects each request with a response, instead of failing the RPC. Some clients log in again only
 * after such a response. Also returns true if rpc_admits_monitor does. */
bool rpc_admits_unauthenticated(const struct rpc *r);
/* Returns whether the client's certificate suffices for the method, even if it names no user. */
bool rpc_admits_monitor(const struct rpc *r);
/* Returns the error text for a response that rejects one request of a stream. The text depends on
 * whether the client is unauthenticated or lacks a permission. */
const char *rpc_refusal_reason(const struct rpc *r);
/* Ends a Watch stream whose credentials have become invalid, and returns whether it did. Call it
 * only after a permission check has failed.
 *
 * The stream fails with GRPC_UNAVAILABLE, which makes clients log in again and resume their
 * watches. If the watches were cancelled instead, clients would give them up.
 *
 * Only a stream that has had a watch is ended in this way. This prevents endless retries: a client
 * that has lost its access cannot create a watch on its next stream, so that stream does not
 * qualify. */
bool rpc_end_for_login(struct rpc *r);

#endif

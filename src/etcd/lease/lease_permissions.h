/* lease_permissions.h -- decides which users may use a lease, that is, renew it, attach a key to
 * it, or see it listed.
 *
 * These users may use a lease:
 * - its owner, who is the user who requested it;
 * - users who may write every key in the store;
 * - if the lease has keys, users who may write all of those keys.
 *
 * A lease without an owner follows etcd's rule: any user who may write all of its keys may use it
 * and revoke it. While such a lease has no keys, every user may do so.
 *
 * To renew or revoke a lease, even its owner needs write permission for all of its keys. If another
 * user attached a key that the owner may not write, the owner could no longer renew the lease.
 * Attaching such a key is therefore rejected, except for users who may write every key, and so
 * could revoke the lease anyway.
 *
 * There is an exception for an owner who is defined in the users file, and not in the store. Such
 * an owner needs no permission for the lease's keys, and so cannot be locked out. Write permission
 * for any key at all is sufficient.
 *
 * The check is a separate read that precedes the use of the lease, so the two are not atomic. */
#ifndef ETCD_LEASE_LEASE_PERMISSIONS_H
#define ETCD_LEASE_LEASE_PERMISSIONS_H

#include <stdint.h>

#include "etcd/rpc/rpc.h"
#include "wire/record.h"

/* Returns whether etcd's rule for a lease without an owner applies to this lease. A lease has no
 * owner if it was granted while authentication was disabled, or was imported from etcd. The rule
 * applies only after AuthEnable has enabled authentication. If only a users file controls access,
 * the result is false, and such a lease counts as another user's lease, as in release 0.3.0. */
bool lease_permissions_is_ownerless(const struct rpc *r, const struct record *lease);

/* The three lease_permissions_require functions must be called in the event loop. If the RPC's user
 * may use the lease, or the lease does not exist, they call `next`, immediately or after waiting.
 * Otherwise they fail the RPC. */

/* Checks that the user may renew the lease `id`. The lease could expire during a slow check. The
 * function therefore first checks the user's permission for the published keys of the lease, which
 * can be read without waiting for the applier. That check may miss a key that was attached very
 * recently. If it does not grant access, the function checks the lease's current keys. */
void lease_permissions_require_for_renewal(struct rpc *r, uint64_t id, rpc_callback *next);
/* Checks the user's permission for the keys of the lease `id`, before a revocation. If the user
 * owns the lease, permission for its published keys suffices. Another user who may write all of the
 * lease's keys also passes this check. The caller must therefore still check who owns the lease. */
void lease_permissions_require_for_revocation(struct rpc *r, uint64_t id, rpc_callback *next);
/* Checks that the user may attach keys to the leases that a request names. These are the leases of
 * all puts in the request's transaction (r->txn_steps), in any of its branches. */
void lease_permissions_require_for_txn(struct rpc *r, rpc_callback *next);

/* Sets *may_use to whether the user may use the lease whose record is `lease`. It reads the store,
 * so call it in a pool thread (rpc/offload.h). If it returns false, the caller must return
 * immediately. In that case either the RPC has failed, or the read must be repeated and the calling
 * function will be run again (rpc/rpc_reads.h). */
bool lease_permissions_read(struct rpc *r, const struct record *lease, bool *may_use);

#endif

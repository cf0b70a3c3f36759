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
 * To renew or revoke a lease, even its owner needs write permission for all of its keys. Another
 * user could therefore lock the owner out, by attaching a key that the owner may not write. Only
 * users who may revoke the lease anyway are allowed to do that. An owner who is defined in the
 * users file is an exception, and needs only write permission for some key.
 *
 * The permission is checked before the lease is used, not atomically in the same log entry. */
#ifndef ETCD_LEASE_LEASE_PERMISSIONS_H
#define ETCD_LEASE_LEASE_PERMISSIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "etcd/rpc/rpc.h"
#include "wire/record.h"

/* Returns whether the lease has no owner, because it was granted while authentication was disabled
 * or was imported from etcd. The result is always false unless authentication is enabled in the
 * store (AuthEnable). If only a users file controls access, such a lease is therefore treated as
 * another user's lease, as in release 0.3.0. */
bool lease_permissions_is_ownerless(const struct rpc *r, const struct record *lease);

/* The next three functions must be called in the event loop. Each runs `next`, immediately or after
 * waiting, if the user may use the lease or the lease does not exist. Otherwise it fails the
 * RPC. */

/* Checks a renewal. The check must be quick, because the lease can still expire until the renewal
 * reaches the service layer. It therefore first tries the lease's keys as of the last LMDB commit
 * (the published keys), which can be read without waiting for a busy applier. As a result, it may
 * miss a key that was attached very recently. */
void lease_permissions_require_for_renewal(struct rpc *r, uint64_t id, rpc_step *next);
/* Checks a revocation. For the lease's owner, it first tries the published keys, as for a renewal.
 * The caller must still check who owns the lease. */
void lease_permissions_require_for_revocation(struct rpc *r, uint64_t id, rpc_step *next);
/* Checks each lease that a PUT in r->txn_steps refers to, in any branch. */
void lease_permissions_require_for_steps(struct rpc *r, rpc_step *next);

/* Sets *may_use to whether the user may use the lease with this record. Call it in a pool thread
 * (rpc/offload.h). Returns false if the RPC has failed or the read must restart, and the caller
 * must then return (see rpc_check_read). */
bool lease_permissions_read(struct rpc *r, const struct record *lease, bool *may_use);

#endif

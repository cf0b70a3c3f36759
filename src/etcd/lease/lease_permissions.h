/* lease_permissions.h -- decides which users may use a lease, that is, renew it, attach a key to
 * it, or see it listed.
 *
 * A lease may be used by its owner (the user who requested it), by users who may write all keys,
 * and, if the lease has keys, by users who may write all of those keys. A lease without an owner
 * follows etcd's rule: users who may write all of its keys may also revoke it, so every user may
 * while it has no keys.
 *
 * To renew or revoke a lease, even its owner needs write permission for all of its keys. A user who
 * may not revoke the lease therefore may not attach a key that would lock the owner out. For an
 * owner from the users file, any write permission is enough.
 *
 * The permission is checked before the lease is used, not atomically in the same log entry. */
#ifndef ETCD_LEASE_LEASE_PERMISSIONS_H
#define ETCD_LEASE_LEASE_PERMISSIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "etcd/rpc/rpc.h"
#include "wire/record.h"

/* Returns whether the lease has no owner, because it was granted while authentication was disabled
 * or was imported from etcd. Until authentication is enabled in the store, the result is false, so
 * a users file protects such a lease as if it were another user's, as in release 0.3.0. */
bool lease_permissions_is_ownerless(const struct rpc *r, const struct record *lease);

/* The next three functions must be called in the event loop. Each runs `next`, immediately or after
 * waiting, if the user may use the lease or the lease does not exist. Otherwise it fails the
 * RPC. */

/* Checks a renewal. A renewal keeps its lease from expiring only once it has reached the service
 * layer, so the check first uses the store's published keys, which it can read without waiting for
 * a busy applier. It may therefore miss a key that was attached very recently. */
void lease_permissions_require_for_renewal(struct rpc *r, uint64_t id, rpc_step *next);
/* Checks a revocation. For the lease's owner, checking the published keys is sufficient. The caller
 * must still check who owns the lease. */
void lease_permissions_require_for_revocation(struct rpc *r, uint64_t id, rpc_step *next);
/* Checks each lease that a PUT in r->txn_steps refers to, in any branch. */
void lease_permissions_require_for_steps(struct rpc *r, rpc_step *next);

/* Sets *may_use to whether the user may use the lease with this record. Call it in an offloaded
 * step. Returns false in the same cases as rpc_check_read. */
bool lease_permissions_read(struct rpc *r, const struct record *lease, bool *may_use);

#endif

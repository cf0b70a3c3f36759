/* lease_rights.h -- the users who may use a lease: renew it, attach a key to it, or see it listed.
 *
 * These are its owner, who asked for it; the users who may write all keys; and, if it has keys, the
 * users who may write all of those. A lease without an owner follows etcd's rule: those who may
 * write all of its keys may also revoke it, and so every user may while it has none.
 *
 * To renew or revoke a lease, its owner too needs write permission for all of its keys. So a user
 * who may not revoke it may not attach a key that would lock the owner out. For an owner from the
 * users file, any write permission is enough.
 *
 * The right is checked before the use, not in the same entry. */
#ifndef ETCD_LEASE_LEASE_RIGHTS_H
#define ETCD_LEASE_LEASE_RIGHTS_H

#include <stdbool.h>
#include <stdint.h>

#include "etcd/rpc/rpc.h"
#include "wire/record.h"

/* Whether it was granted while nobody was checked, or has come from etcd. Until authentication is
 * enabled, a file of users guards such a lease as that of another user, as in release 0.3.0. */
bool lease_rights_is_ownerless(const struct rpc *r, const struct record *lease);

/* In the event loop. These three run `next`, at once or after waits, if the user may use the lease
 * or it does not exist. Otherwise the rpc fails. */

/* A renewal keeps its lease only once it has reached the service. So this first tries the keys that
 * the store has published, for which it need not wait however busy the applier is. A key that got
 * the lease a moment ago may then not count. */
void lease_rights_require_for_renewal(struct rpc *r, uint64_t id, rpc_step *next);
/* For the owner the published keys suffice here, too. The caller must still check who owns it. */
void lease_rights_require_for_revocation(struct rpc *r, uint64_t id, rpc_step *next);
/* For each lease that a PUT in r->txn_steps names, in whichever branch. */
void lease_rights_require_for_steps(struct rpc *r, rpc_step *next);

/* In an offloaded step: sets *may_use for the record of a lease. False: as for rpc_check_read. */
bool lease_rights_read(struct rpc *r, const struct record *lease, bool *may_use);

#endif

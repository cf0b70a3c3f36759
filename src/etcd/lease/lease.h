/* lease.h -- handlers for etcd's Lease service. A lease is one TTL that many keys share.
 *
 * A client obtains a lease, puts keys with the lease's ID, and keeps renewing the lease. When the
 * lease is revoked or expires, all its keys are deleted in one revision. */
#ifndef ETCD_LEASE_LEASE_H
#define ETCD_LEASE_LEASE_H

#include "etcd/rpc/rpc.h"

#define LEASE_NOT_FOUND "requested lease not found" /* clients compare the whole message */

void lease_handle_grant(struct rpc *r);
void lease_handle_revoke(struct rpc *r);
void lease_handle_keep_alive(struct rpc *r); /* called for each renewal on the stream */
void lease_handle_time_to_live(struct rpc *r);
void lease_handle_leases(struct rpc *r);

#endif

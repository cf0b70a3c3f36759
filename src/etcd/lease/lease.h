/* lease.h -- etcd's service Lease: one time to live for many keys.
 *
 * A client has a lease granted, puts keys with its id, and renews it for as long as it lives. When
 * the lease is revoked or its time is over, all its keys are deleted in one revision. */
#ifndef ETCD_LEASE_LEASE_H
#define ETCD_LEASE_LEASE_H

#include "etcd/rpc/rpc.h"

#define LEASE_NOT_FOUND "requested lease not found" /* clients compare the whole text */

void lease_handle_grant(struct rpc *r);
void lease_handle_revoke(struct rpc *r);
void lease_handle_keep_alive(struct rpc *r); /* once for each renewal on the stream */
void lease_handle_time_to_live(struct rpc *r);
void lease_handle_leases(struct rpc *r);

#endif

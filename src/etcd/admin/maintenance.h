/* maintenance.h -- handlers for etcd's Maintenance service, which covers the state of this member
 * and of its store as a whole. */
#ifndef ETCD_ADMIN_MAINTENANCE_H
#define ETCD_ADMIN_MAINTENANCE_H

#include "etcd/rpc/rpc.h"

void maintenance_handle_status(struct rpc *r);
void maintenance_handle_alarm(struct rpc *r);
void maintenance_handle_defragment(struct rpc *r);
void maintenance_handle_hash(struct rpc *r);
void maintenance_handle_hash_kv(struct rpc *r);
/* Sends a backup as a stream of responses. Despite its name, the call is unrelated to Raft
 * snapshots. */
void maintenance_handle_snapshot(struct rpc *r);

#endif

/* maintenance.h -- etcd's service Maintenance: the state of this member, and of its whole store. */
#ifndef ETCD_ADMIN_MAINTENANCE_H
#define ETCD_ADMIN_MAINTENANCE_H

#include "etcd/rpc/rpc.h"

void maintenance_handle_status(struct rpc *r);
void maintenance_handle_alarm(struct rpc *r);
void maintenance_handle_defragment(struct rpc *r);
void maintenance_handle_hash(struct rpc *r);
void maintenance_handle_hash_kv(struct rpc *r);
/* Sends a backup, as a stream of responses. It has nothing to do with the snapshots of Raft. */
void maintenance_handle_snapshot(struct rpc *r);

#endif

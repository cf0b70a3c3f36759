/* cluster.h -- handlers for etcd's Cluster service, and for MoveLeader of the Maintenance
 * service. */
#ifndef ETCD_ADMIN_CLUSTER_H
#define ETCD_ADMIN_CLUSTER_H

#include "etcd/rpc/rpc.h"

void cluster_handle_member_list(struct rpc *r);
/* The following calls require the admin permission. */
void cluster_handle_member_add(struct rpc *r);
void cluster_handle_member_update(struct rpc *r);
void cluster_handle_member_remove(struct rpc *r);
void cluster_handle_member_promote(struct rpc *r);
void cluster_handle_move_leader(struct rpc *r);

#endif

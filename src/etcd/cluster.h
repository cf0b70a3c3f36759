/* cluster.h -- etcd's service Cluster. raftd lists its members here; raftctl reconfigures them. */
#ifndef ETCD_CLUSTER_H
#define ETCD_CLUSTER_H

#include "etcd/rpc.h"

void cluster_handle_member_list(struct rpc *r);

#endif

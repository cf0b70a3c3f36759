/* lock.h -- handlers for etcd's Lock service (recipe.h). */
#ifndef ETCD_LOCK_LOCK_H
#define ETCD_LOCK_LOCK_H

#include "etcd/rpc/rpc.h"

void lock_handle_lock(struct rpc *r);
void lock_handle_unlock(struct rpc *r);

#endif

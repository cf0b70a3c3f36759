/* methods.h -- the methods of etcd's API that raftd serves, with their handlers.
 *
 * Only etcd.c names this table. All others find it in their struct etcd, so none of them depends on
 * the handlers. */
#ifndef ETCD_METHODS_H
#define ETCD_METHODS_H

#include "etcd/rpc/method_table.h"

extern const struct method_table etcd_methods;

#endif

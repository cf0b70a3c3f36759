/* methods.h -- lists the methods of the etcd API that raftd serves, with their handlers.
 *
 * Only etcd.c refers to this table by name. Other files use the pointer in struct etcd, so that
 * they have no link-time dependency on the handlers. */
#ifndef ETCD_METHODS_H
#define ETCD_METHODS_H

#include "etcd/rpc/method_table.h"

extern const struct method_table etcd_methods;

#endif

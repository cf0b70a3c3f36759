/* kv_list.h -- answers a Range of many keys that needs no sorting, while it reads them. */
#ifndef ETCD_KV_KV_LIST_H
#define ETCD_KV_KV_LIST_H

#include <stdbool.h>

#include "etcd/rpc/rpc.h"

/* Both are for a Range that kv_plan.h has accepted. */
bool kv_list_serves(const struct rpc *r);
/* In the event loop, after a barrier that has succeeded. */
void kv_list_begin(struct rpc *r);

#endif

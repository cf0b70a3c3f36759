/* auth.h -- etcd's service Auth. A client logs in here; the users are in the file of -users. */
#ifndef ETCD_ADMIN_AUTH_H
#define ETCD_ADMIN_AUTH_H

#include "etcd/rpc/rpc.h"

void auth_handle_authenticate(struct rpc *r);

#endif

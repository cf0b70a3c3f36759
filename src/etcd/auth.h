/* auth.h -- etcd's service Auth. A client logs in here; the users are in the file of -users. */
#ifndef ETCD_AUTH_H
#define ETCD_AUTH_H

#include "etcd/rpc.h"

void auth_handle_authenticate(struct rpc *r);

#endif

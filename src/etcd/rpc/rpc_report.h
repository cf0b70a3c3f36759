/* rpc_report.h -- describes an rpc for api_common/request_end.h when it is closed.
 *
 * Each rpc of a client is reported, at the member that the client has asked. Of a pipelined stream
 * each request is reported in its place. */
#ifndef ETCD_RPC_RPC_REPORT_H
#define ETCD_RPC_RPC_REPORT_H

#include "etcd/rpc/rpc.h"

/* For an rpc that has ended, and is not offloaded. */
void rpc_report_end(struct rpc *r);
/* For /activity alone: a watch of `key` is refused, and its stream goes on. */
void rpc_report_refused_watch(const struct rpc *r, struct view key);

#endif

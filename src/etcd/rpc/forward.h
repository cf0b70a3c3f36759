/* forward.h -- takes requests that only the leader can serve to the leader, and its answers back.
 * Only the event loop's thread may call these functions. */
#ifndef ETCD_RPC_FORWARD_H
#define ETCD_RPC_FORWARD_H

#include <stdint.h>

#include "etcd/rpc/rpc.h"

/* Sends the present request of an idle rpc to that member. The rpc is then RPC_FORWARDED, or
 * RPC_AWAITING_LEADER if the message could not be sent. */
void forward_request(struct rpc *r, uint64_t leader);
/* For an rpc that is to leave RPC_FORWARDED: an answer that still comes is dropped. */
void forward_cancel(struct rpc *r);
/* Milliseconds until a request that has been forwarded must end, with all further tries and waits.
 * UINT64_MAX: the present request has not been forwarded. */
uint64_t forward_time_left(const struct rpc *r);
/* For any rpc: gives up on a leader that does not answer, and tries again if that is safe. Call
 * rpc_advance after it. */
void forward_tick(struct rpc *r);
/* Takes the requests and the answers that other members have sent. */
void forward_receive(struct etcd *e);

#endif

/* forward.h -- takes requests that only the leader can serve to the leader, and its answers back.
 * Only the event loop's thread may call these functions. */
#ifndef ETCD_RPC_FORWARD_H
#define ETCD_RPC_FORWARD_H

#include <stdint.h>

#include "etcd/rpc/rpc.h"

/* Sends the present request of an idle rpc to that member. The rpc then waits. Its ticks give up on
 * a leader that does not answer, and try again if that is safe. */
void forward_request(struct rpc *r, uint64_t leader);
/* For a read that this member serves even without the leader. Sends the request to the leader once,
 * and runs `next` with the response in r->fetched. That is empty if no other member leads, or if
 * the leader has failed the request or has not responded within FORWARD_CONSULT_MS. */
void forward_consult_leader(struct rpc *r, rpc_step *next);
/* Takes the requests and the answers that other members have sent. */
void forward_receive(struct etcd *e);

#endif

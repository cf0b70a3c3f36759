/* forward.h -- forwards to the leader the requests that only it can serve, and relays its
 * responses. Only the event loop's thread may call these functions. */
#ifndef ETCD_RPC_FORWARD_H
#define ETCD_RPC_FORWARD_H

#include <stdint.h>

#include "etcd/rpc/rpc.h"

/* Sends the current request of an idle RPC to `leader`, and makes the RPC wait. If the leader does
 * not respond, a later tick abandons the attempt, and retries if that is safe. */
void forward_request(struct rpc *r, uint64_t leader);
/* Consults the leader for a read that this member can also serve without it. Sends the request to
 * the leader once, and runs `next` with the response in r->fetched. r->fetched is empty if no other
 * member leads, or if the leader fails the request or does not respond within
 * FORWARD_CONSULT_MS. */
void forward_consult_leader(struct rpc *r, rpc_step *next);
/* Processes the forwarded requests and the responses that have arrived from other members. */
void forward_receive(struct etcd *e);

#endif

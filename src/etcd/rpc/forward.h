/* forward.h -- forwards a request to the leader if this member cannot serve it, and passes the
 * leader's response to the client. Only the event loop's thread may call these functions. */
#ifndef ETCD_RPC_FORWARD_H
#define ETCD_RPC_FORWARD_H

#include <stdint.h>

#include "etcd/rpc/rpc.h"

/* Sends the RPC's current request to `leader`, and makes the RPC wait for the response. The RPC
 * must be in the state RPC_IDLE, as it is while its handler runs in the event loop. If no response
 * arrives, a read or a lease renewal is sent again. A write is sent again only if it is certain
 * that the first attempt was not applied. Otherwise it fails with a timeout. */
void forward_request(struct rpc *r, uint64_t leader);
/* Asks the leader for its response to a read that this member could also serve alone. The request
 * is sent once. Afterwards the function `next` is called, and finds the leader's response in
 * r->fetched. r->fetched is empty in these cases:
 * - There is no leader, or this member is the leader.
 * - The leader fails the request.
 * - The leader does not respond within FORWARD_CONSULT_MS. */
void forward_consult_leader(struct rpc *r, rpc_callback *next);
/* Processes the forwarded requests and the responses that have arrived from other members. */
void forward_receive(struct etcd *e);

#endif

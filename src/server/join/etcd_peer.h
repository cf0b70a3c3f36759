/* etcd_peer.h -- recognizes etcd at the other end of a peer connection, in both directions.
 *
 * All functions are called without the lock. */
#ifndef SERVER_JOIN_ETCD_PEER_H
#define SERVER_JOIN_ETCD_PEER_H

#include "base/address.h"
#include "net/http_message.h"
#include "server/join/join.h"

/* Whether the server at `to` is etcd. Only for a server that lacks /cluster/identity, since
 * raftd's client port poses as etcd. */
bool etcd_peer_probe(struct address to, enum join_port port, raft_time until);
/* Logs that a listed server is etcd, and shows it as a condition for a while. */
void etcd_peer_report(struct node *n, const char *address);

/* Whether an etcd member may request this path from a peer. */
bool etcd_peer_has_route(struct view target);
/* Records such a request as a call (state/split_brain.h). May query the sender, for JOIN_ASK_MS. */
void etcd_peer_note_request(struct node *n, const struct http_peer_request *q);

#endif

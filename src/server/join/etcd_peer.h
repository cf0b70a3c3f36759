/* etcd_peer.h -- recognizes etcd at the other end of an incoming or outgoing peer connection.
 *
 * Call these functions without the mutex. */
#ifndef SERVER_JOIN_ETCD_PEER_H
#define SERVER_JOIN_ETCD_PEER_H

#include "base/address.h"
#include "net/http_message.h"
#include "server/join/join.h"

/* Returns whether the server at `to` is etcd. Call it only after GET /cluster/identity has failed
 * there. raftd's client port also presents itself as etcd, so this test alone would mistake a raftd
 * server for etcd. */
bool etcd_peer_probe(struct address to, enum join_port port, raft_time until);
/* Logs that the server at `address`, which this server was told to contact, is etcd. Also reports
 * that as a condition for a while. */
void etcd_peer_report(struct node *n, const char *address);

/* Returns whether `target` is a path that etcd members request from their peers. */
bool etcd_peer_has_route(struct view target);
/* Records that an etcd cluster expects one of its members at this server's address
 * (state/split_brain.h). `q` is the request that an etcd member has sent. The function may query
 * that member, which takes up to JOIN_QUERY_MS. */
void etcd_peer_record_request(struct node *n, const struct http_peer_request *q);

#endif

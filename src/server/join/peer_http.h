/* peer_http.h -- HTTP at the port for members. It is redirected to the port for clients, unless
 * that speaks another profile than raftd's and so has no routes for these requests:
 *
 *     GET  /cluster/identity      {"cluster":ID,"id":ID,"name":NAME}; cluster 0: member of none yet
 *     POST /cluster/members       a server joins; a follower answers 307 with the leader's port
 *     POST /cluster/invitation    a leader asks this server to join its cluster
 *     DELETE /cluster/members/ID  a member asks the leader to remove that one
 *     PUT /cluster/members/ID     a leader that handed over asks to become a learner
 *
 * POST /cluster/claim is never redirected to the client port. It is like POST /cluster/members, but
 * only takes the place of a member that was added with the server's peer address, or that the
 * leader's --initial-cluster lists (state/join_policy.h). Requests from etcd get 503 (etcd_peer.h).
 *
 * With peer TLS nothing is redirected to the client port, which cannot authenticate a server. */
#ifndef SERVER_JOIN_PEER_HTTP_H
#define SERVER_JOIN_PEER_HTTP_H

#include "net/accept_queue.h"
#include "net/socket.h"
#include "server/node.h"

/* Answers the request whose first line has arrived at `c`, and closes that. Called without the
 * lock. `w` is for the rest of the request; the answer may take SERVICE_DEADLINE_MS more. */
void peer_http_serve(struct node *n, const struct pending_connection *c, struct socket_wait w);

#endif

/* peer_http.h -- serves HTTP on the peer port. A server normally redirects the requests below to
 * its client port. It serves them on the peer port in two cases: if its client port emulates
 * another system (base/profile.h) and therefore lacks these routes, and if members know only each
 * other's peer URLs, as in etcd.
 *
 *   GET /cluster/identity        {"cluster":ID,"id":ID,"name":NAME}; cluster is 0 before joining
 *   POST /cluster/takeover       returns the state of a takeover of etcd (takeover_report.h)
 *   POST /cluster/members        a server joins; a follower responds 307 with the leader's port
 *   POST /cluster/invitation     a leader invites this server to join its cluster
 *   DELETE /cluster/members/ID   a member asks the leader to remove the member with this ID
 *   PUT /cluster/members/ID      a former leader requests to become a learner
 *
 * POST /cluster/claim is never redirected to the client port. It is like POST /cluster/members, but
 * the sender cannot add itself. It can only join as a member that was added with its peer address,
 * or that the leader's --initial-cluster lists (state/join_policy.h). Requests from etcd get status
 * 503 (etcd_peer.h).
 *
 * With peer TLS nothing is redirected to the client port, which cannot authenticate a server. */
#ifndef SERVER_JOIN_PEER_HTTP_H
#define SERVER_JOIN_PEER_HTTP_H

#include "net/accept_queue.h"
#include "net/socket.h"
#include "server/node.h"

/* Responds to the request whose first line has arrived on `c`, and closes the connection. `w`
 * limits the wait for the rest of the request. Producing the response may take another
 * SERVICE_DEADLINE_MS. Call it without the mutex. */
void peer_http_serve(struct node *n, const struct pending_connection *c, struct socket_wait w);

#endif

/* forwarding.h -- the interface through which the HTTP API has a request forwarded to the leader.
 * The etcd API implements it, because its RPCs already travel between members. Neither API may
 * depend on the other, so the entry point is a pointer, api_context.forwarding.begin.
 *
 * The path of a forwarded write:
 *
 *  1. The follower identifies the user, admits the request, and decides to forward it
 *     (api/dispatch.c).
 *  2. It receives the whole body, and encodes the request, without its credentials, as the message
 *     of an RPC (etcd/rpc/forward_http.c).
 *  3. The RPC and its user travel over the peer link (etcd/rpc/forward.c).
 *  4. The leader injects the request into its HTTP server, as a client without a socket
 *     (front/request.h). The usual handler checks, executes and audits it.
 *  5. The response returns whole, as the result of the RPC. The follower makes its serializable
 *     reads wait for the write, and passes the response on (api/exchange/forwarded.c).
 *
 * If the link is down in step 3, or the member in step 4 is no longer the leader, nothing has been
 * written, and the follower tries again. If it has become the leader, it performs step 4 itself.
 * Every other failure ends the path with an enum forwarding_outcome.
 *
 * Both members keep the request and the response in memory, so their sizes are limited (limits.h).
 * Beyond these limits the follower redirects the client, unless the client has asked for
 * forwarding, and therefore may be unable to reach the leader. */
#ifndef API_COMMON_FORWARDING_H
#define API_COMMON_FORWARDING_H

#include "auth/users.h"
#include "base/bytes.h"
#include "front/request.h"

enum forwarding_outcome {
    FORWARDING_RESPONDED, /* the leader's response has arrived, but may be truncated */
    FORWARDING_UNKNOWN,   /* no response has arrived, and the request may have been applied */

    /* With these outcomes, nothing has been written. */
    FORWARDING_BAD_BODY,  /* the body is too large, late or malformed */
    FORWARDING_NO_MEMORY, /* this member or the leader lacks request memory */
    FORWARDING_NO_LEADER, /* no leader has accepted the request */
};

/* The HTTP API owns this struct, and keeps it until the request has ended. */
struct forwarding {
    const struct user *user;
    bool is_large_change; /* true if the leader may need longer than the usual deadline */
    /* Responds to the client. Called once, in the event loop, unless the client has disconnected.
     * With FORWARDING_RESPONDED, `response` is the leader's HTTP response, including its head. */
    void (*respond)(struct http_request *request, enum forwarding_outcome outcome, struct view response);
    void *rpc; /* private to the etcd API */
};

#endif

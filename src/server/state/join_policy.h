/* join_policy.h -- decides which servers may join if the leader was started as etcd, that is, with
 * etcd's flags.
 *
 * In etcd, a server cannot add itself to a cluster. A leader that was started as etcd therefore
 * admits a peer address in only two cases:
 * - An administrator has added a member with that address, or has invited the server at that
 *   address. For an invitation, the leader asks the server to join.
 * - The leader's own --initial-cluster lists the address, and no member with that address has been
 *   removed. */
#ifndef SERVER_STATE_JOIN_POLICY_H
#define SERVER_STATE_JOIN_POLICY_H

#include <sys/queue.h>

struct service_reconfig;
struct shared;

/* An invited server. The request that is waiting for the server owns this struct. */
struct invitee {
    const char *peer; /* HOST:PORT */
    LIST_ENTRY(invitee) link;
};

struct join_policy {
    const char *initial_peers;     /* the peer addresses in --initial-cluster, as HOST:PORT[,...] */
    bool options_need_credentials; /* true if -users or -tls-client-ca is set */
    LIST_HEAD(invitees, invitee) invitees;
};

/* Returns whether the policy applies to this join request. If so, the server may join only if its
 * peer address is that of an existing member, or one for which join_policy_expects is true. */
bool join_policy_applies(const struct shared *s, const struct service_reconfig *join);
/* Returns whether the server at `peer` may join although no member has its address. */
bool join_policy_expects(const struct shared *s, const char *peer);
/* Decides what a server must do if it was started as etcd, and join_policy_expects is false for its
 * address `peer`. Returns true if the server must wait until an administrator adds it. Returns
 * false if the server may add itself, as with -join. */
bool join_policy_requires_add(const struct shared *s, const char *peer);

#endif

/* join_policy.h -- decides which servers may join a leader that was started as etcd.
 *
 * In etcd a server cannot add itself. Such a leader therefore admits a peer address only if an
 * administrator has added or invited it, or if the leader's own --initial-cluster lists it and it
 * has not been removed since. */
#ifndef SERVER_STATE_JOIN_POLICY_H
#define SERVER_STATE_JOIN_POLICY_H

#include <stdbool.h>
#include <sys/queue.h>

struct service_reconfig;
struct shared;

/* An invited server. The request that is waiting for the server owns this struct. */
struct invitee {
    const char *peer; /* HOST:PORT */
    LIST_ENTRY(invitee) link;
};

struct join_policy {
    const char *initial_peers;     /* as in struct options */
    bool options_need_credentials; /* -users or -tls-client-ca is set */
    LIST_HEAD(invitees, invitee) invitees;
};

/* Returns whether the policy restricts this join request to the address of a member or of an
 * expected server. */
bool join_policy_applies(const struct shared *s, const struct service_reconfig *join);
/* Returns whether the server at `peer` may join although no member has its address. */
bool join_policy_expects(const struct shared *s, const char *peer);
/* Returns whether an unexpected server that was started as etcd must wait to be added. Otherwise it
 * may add itself, as with -join. */
bool join_policy_requires_add(const struct shared *s, const char *peer);

#endif

/* election.h -- handlers for etcd's Election service (recipe.h). The leader of such an election is
 * a client, not a member. */
#ifndef ETCD_LOCK_ELECTION_H
#define ETCD_LOCK_ELECTION_H

#include "etcd/rpc/rpc.h"

void election_handle_campaign(struct rpc *r);
void election_handle_proclaim(struct rpc *r);
void election_handle_resign(struct rpc *r);
void election_handle_leader(struct rpc *r);
void election_handle_observe(struct rpc *r); /* defined in observer.c */

#endif

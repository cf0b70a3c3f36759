/* candidate.h -- a call of Lock or Campaign: it puts its key, and waits until that is the first of
 * its name (recipe.h). It waits in the event loop, at the member that was asked. */
#ifndef ETCD_LOCK_CANDIDATE_H
#define ETCD_LOCK_CANDIDATE_H

#include <stdint.h>

#include "base/bytes.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"

/* The views are those of the rpc's request. */
struct candidacy {
    struct view name;
    struct view value;
    int64_t lease; /* 0: a new one of 60 s, which nobody renews */
    /* Answers the rpc when the candidate has won. */
    void (*respond)(struct rpc *r, const struct etcd_leader_key *won);
    const char *error_without_key; /* its lease has ended, or somebody has deleted it */
};

/* A step: it suspends the rpc, or fails it. */
void candidate_begin(struct rpc *r, const struct candidacy *asked);

#endif

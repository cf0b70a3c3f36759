/* candidate.h -- runs a Lock or Campaign call. The caller is a "candidate" for the lock or for
 * leadership. Each candidate puts one key, whose prefix is the name of the lock or election. A
 * candidate has won once its key is the oldest with that prefix (recipe.h). Until then, the call
 * waits in the event loop of the member that received the call. */
#ifndef ETCD_LOCK_CANDIDATE_H
#define ETCD_LOCK_CANDIDATE_H

#include <stdint.h>

#include "base/bytes.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/rpc.h"

/* The parameters of the call. The views point into the RPC's request. */
struct candidacy {
    struct view name;
    struct view value;
    int64_t lease; /* 0 requests a new lease of 60 s, which is never renewed */
    /* Responds to the RPC when the candidate has won. */
    void (*respond)(struct rpc *r, const struct etcd_leader_key *won);
    /* The error message for a candidate whose key was deleted, explicitly or with its lease. */
    const char *error_without_key;
};

/* Starts the candidacy. Call it as the handler's last action. It either fails the RPC, or suspends
 * the RPC until the outcome is known. */
void candidate_begin(struct rpc *r, const struct candidacy *asked);

#endif

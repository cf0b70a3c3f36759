/* join.h -- requests between servers by HTTP: to form a cluster, to join, to invite, to tell an
 * identity; and the task by which members find each other after all of them have moved. */
#ifndef SERVER_JOIN_JOIN_H
#define SERVER_JOIN_JOIN_H

#include <stdbool.h>

#include "base/err.h"
#include "base/text.h"
#include "net/secret.h"
#include "raft/raft.h"
#include "wire/members.h"

/* In each request `secret` is the cluster's, for servers that demand it. */
struct join_request {
    struct secret secret;
    const char *targets; /* HOST:PORT[,...]: ports for clients or members, of any members */
    raft_id id;
    const char *name, *client, *peer;
    enum profile profile;
    bool learner;
    bool waits;       /* until the cluster expects this name; only a CONFLICT is final then */
    raft_id replaces; /* the member whose place this one takes; 0: none */
    raft_time timeout_ms;
    const char *forming;         /* targets without a cluster must have this -cluster; NULL: any */
    bool bootstraps;             /* this server is the first of that list */
    bool (*stop)(void *context); /* called between attempts; true ends with ERR_STOPPED */
    void *stop_context;
};
/* For the first start of members that were all given the same list of themselves. Asks the targets
 * until one answers that it is a member of a cluster (*taken), or, if this server bootstraps, all
 * answer that they are not. ERR_STOPPED; ERR_TIMEOUT: *why names a member that is missing. Called
 * without the lock. */
int join_ask_others(const struct join_request *j, bool *taken, struct why *why);

struct joined {
    uint64_t cluster;
    raft_index index;
};
/* Asks the targets in turn to add this server, with backoff and a log line for each attempt, until
 * a leader has committed it. ERR_INVALID: the targets are malformed; ERR_REFUSED: the cluster has
 * refused for good; ERR_TIMEOUT; ERR_STOPPED. *why is for the operator. Called without the lock;
 * may take timeout_ms. */
int join_run(const struct join_request *j, struct joined *out, struct why *why);

/* The identity of the server at `address`. id 0: it is unknown; the others may be "", the address
 * of a server of an earlier version always. */
struct join_self {
    uint64_t protocol; /* the newest version that it speaks; 0: it does not say */
    uint64_t cluster;  /* 0: none */
    raft_id id;
    char name[MEMBER_NAME_MAX], peer[ADDRESS_MAX];
};
void join_identify(const char *address, int timeout_ms, struct join_self *out);

/* The task that asks the servers of shared.address.seeds in turn: once after the start, to log one
 * of another cluster, and again while there is no leader. If a server is a member of this cluster,
 * it is then tried at the address that it gives. */
struct task_ops;
extern const struct task_ops seeker_ops;

struct join_invitation {
    struct secret secret;
    uint64_t cluster;           /* in: the leader's */
    char leader[ADDRESS_MAX];   /* in: the leader's, for clients or for members */
    char name[MEMBER_NAME_MAX]; /* in: the expected name of the server; "": any */
    bool learner;               /* in */
    raft_id replaces;           /* in: the member whose place it takes; 0: none */
    raft_id id;                 /* out: the server's */
};
/* A request by a leader that handed over to its successor: to remove it, or to make it a
 * learner. */
struct join_change {
    struct secret secret;
    const char *leader; /* the successor's address, for clients or for members */
    raft_id member;
    bool remove;
    const char *client, *peer; /* new addresses; "": unchanged */
    bool force;
};
/* 0: an answer came with *status, and if that is no success with *why. Errors as http_call's. */
int join_change(const struct join_change *c, int timeout_ms, int *status, struct why *why);

/* Asks the pristine server at `address`, its port for clients or members, to join this cluster.
 * ERR_REFUSED: it has data or another name; *why is its answer. */
int join_invite(const char *address, struct join_invitation *i, int timeout_ms, struct why *why);

#endif

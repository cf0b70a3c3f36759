/* join.h -- requests between servers by HTTP: to form a cluster, to join, to invite, to tell an
 * identity; and the task by which members find each other after all of them have moved. */
#ifndef SERVER_JOIN_JOIN_H
#define SERVER_JOIN_JOIN_H

#include "base/address.h"
#include "net/secret.h"
#include "server/service/service.h"
#include "wire/members.h"

/* In each request `secret` is the cluster's, for servers that demand it. With peer TLS,
 * requests go to the peer port instead; a client port is asked only for the peer address. */
struct join_request {
    /* Of this server, for auth_mode_check. */
    const struct options *options;
    struct node *node; /* reports targets that run etcd; NULL: it is not open yet */
    struct secret secret;
    const char *targets;   /* HOST:PORT[,...]: ports for clients or members, of any members */
    bool lists_peer_ports; /* `targets` is known to contain no client port */
    raft_id id;
    const char *name, *client, *peer;
    enum profile profile;
    bool learner;
    bool waits;        /* until the cluster expects this name; only a CONFLICT is final then */
    bool is_invited;   /* it keeps its id, for which the inviting leader waits */
    bool claims;       /* it waits until its peer address is added; `targets` are peer ports */
    bool claims_first; /* it claims, and adds itself only if the leader permits that */
    bool rejoins;      /* it asks for the place of the member with its name */
    raft_id replaces;  /* the member whose place this one takes; 0: none */
    raft_time timeout_ms;
    uint32_t cluster_token; /* join_ask_others disregards targets with a different value */
    const char *forming;    /* targets without a cluster must have this -cluster; NULL: any */
    bool bootstraps;        /* this server is the first of that list */
    bool (*stop)(void);     /* called between attempts; true ends with ERR_STOPPED */
};
/* For the first start of members that were all given the same list of themselves. Asks the targets
 * until one answers that it is a member of a cluster (*taken), or, if this server bootstraps, all
 * answer that they are not, each for itself. ERR_STOPPED; ERR_TIMEOUT: *why names a member that is
 * missing. Called without the lock. */
int join_ask_others(const struct join_request *j, bool *taken, struct why *why);

/* Asks the targets until one is a member of `cluster`, and not this server. ERR_STOPPED;
 * ERR_TIMEOUT. Called without the lock. */
int join_await_member(const struct join_request *j, uint64_t cluster);

struct joined {
    uint64_t cluster;
    raft_index index;
    enum auth_mode backup_auth; /* for struct identity */
    raft_id id;                 /* differs from the request's id after a claim */
};
/* Asks the targets in turn to add this server, with backoff and a log line for each attempt, until
 * a leader has committed it. ERR_INVALID: the targets are malformed; ERR_REFUSED: the cluster has
 * refused for good; ERR_TIMEOUT; ERR_STOPPED. *why is for the operator. Called without the lock;
 * may take timeout_ms from the last time that a leader has told a server that rejoins to wait. */
int join_run(const struct join_request *j, struct joined *out, struct why *why);

/* The identity of the server at `to`. id 0: it is unknown (*why); the others may be "", the
 * address of a server of an earlier version always. */
struct join_self {
    uint64_t protocol;      /* the newest version that it speaks; 0: it does not say */
    uint64_t cluster;       /* 0: none */
    uint64_t cluster_token; /* as in struct options */
    raft_id id;
    char name[MEMBER_NAME_MAX], peer[ADDRESS_MAX];
    struct address at; /* that answered; with peer TLS, its peer port */
    bool free;         /* in no cluster, and has the -cluster `forming` (NULL: any); or *why */
    bool refuses;      /* it says that it would take no invitation; earlier versions do not say */
    bool failed_peer_tls;
    bool is_etcd;    /* `id` is 0 then */
    bool is_serving; /* it has a leader; releases before 0.6.0 do not say */
    enum auth_mode backup_auth;
};
enum join_port { JOIN_PEER_PORT, JOIN_ANY_PORT };
void join_identify(struct address to, enum join_port port, raft_time until, const char *forming, struct join_self *out,
                   struct why *why);

/* Takes the first address of a list HOST:PORT[,...], which moves on. ERR_INVALID. */
int join_next_target(struct view *rest, struct address *out);

/* The task that asks the servers of shared.seeds in turn: once after the start, and again while one
 * belongs to another cluster, while that would stop this member (state/seeds.h), or while there is
 * no leader. A member of this cluster is then tried at the address that it gives. */
struct task_ops;
extern const struct task_ops seeker_ops;

/* Asks the pristine server at `to`, its peer port or (without peer TLS) its client port, to join.
 * Returns its id. 0: it is unreachable, has data, or has another name than `name` ("": any); see
 * *why. */
raft_id join_invite(const struct secret *secret, struct address to, const char *name,
                    const struct service_invitation *i, raft_time until, struct why *why);
/* Asks the leader, which r->stamp names, to remove member c->id or to make it a learner, as one
 * that has handed over does for itself. Sets r->code and r->text if that fails. */
void join_reconfigure(const struct secret *secret, const struct service_reconfig *c, raft_time until,
                      struct service_result *r);

#endif

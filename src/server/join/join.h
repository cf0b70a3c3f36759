/* join.h -- sends the HTTP requests with which servers form a cluster, join it, invite an empty
 * server to join, and ask a server for its name, ID and cluster. It also declares the seeker, the
 * task by which members find each other after all their addresses have changed. */
#ifndef SERVER_JOIN_JOIN_H
#define SERVER_JOIN_JOIN_H

#include "base/address.h"
#include "base/err.h"
#include "net/secret.h"
#include "server/service/service.h"
#include "store/datadir.h"
#include "wire/members.h"

/* The parameters of a join. Here and in the functions below, `secret` is the cluster secret, for
 * servers that require it. A server has a client port, and a peer port for other members. If the
 * peer ports use TLS, all requests go to them. A client port is then contacted only to learn the
 * server's peer address. */
struct join_request {
    const struct options *options;
    /* This server's node (server/node.h), or NULL if it is not open yet. If one of `targets` turns
     * out to run etcd, a condition is raised on this node. */
    struct node *node;
    struct secret secret;
    const char *targets; /* HOST:PORT[,...]: client ports or peer ports of any members */
    raft_id id;
    const char *name;
    enum join_mode {
        JOIN_ADD,         /* the server adds itself; raftexample's waits until its name is added */
        JOIN_INVITED,     /* it keeps its ID, for which the inviting leader is waiting */
        JOIN_CLAIM,       /* it waits until a member with its peer address has been added */
        JOIN_CLAIM_OR_ADD /* without such a member, it adds itself if the leader permits that */
    } mode;
    bool learner;
    raft_id replaces; /* the member that this server replaces, or 0 */
};

struct join_poll {
    bool is_taken;    /* true if a target belongs to a cluster; the other fields are then unused */
    unsigned present; /* the number of servers that are in no cluster, including this one */
    char absent[RAFT_MEMBERS_MAX * ADDRESS_MAX]; /* the silent targets: HOST:PORT[,...] */
    enum auth_mode required_auth;                /* the strongest mode that a target requires */
};
/* Finds out whether the cluster already exists, when servers with the same -cluster list start for
 * the first time. It polls the targets, and returns 0 as soon as one of them is a member of a
 * cluster. For the first member, it also returns 0 once all servers are present, or `quorum` of
 * them have been for JOIN_ABSENT_MS. Fails with ERR_STOPPED, or with ERR_TIMEOUT, in which case
 * *why names a missing member. Fails with ERR_REFUSED if a target requires stronger credentials of
 * its clients than this server. Call it without the mutex. */
enum err join_poll_others(const struct join_request *j, unsigned quorum, struct join_poll *out, struct why *why);

/* Polls the targets until it finds a member of `cluster` other than this server. Fails with
 * ERR_STOPPED or ERR_TIMEOUT. Call it without the mutex. */
enum err join_await_member(const struct join_request *j, uint64_t cluster);

/* Asks each target in turn to add this server to the cluster, until a leader has committed the
 * addition. It backs off between attempts, and logs each attempt. Returns ERR_INVALID if the
 * targets are malformed, ERR_REFUSED if the cluster has rejected this server permanently,
 * ERR_TIMEOUT or ERR_STOPPED; *why is then a message for the operator. With -rejoin, the
 * timeout restarts whenever a leader tells this server to wait. Call it without the mutex. *out has
 * the fields for datadir_record_join; a claim gives the server another ID. */
enum err join_run(const struct join_request *j, struct identity *out, struct why *why);

/* The identity of another server, as join_identify obtains it. If the identity is unknown, `id` is
 * 0, and join_identify reports the reason in its argument `why`. `name` and `peer` may be "". */
struct join_self {
    /* The newest protocol version that the server supports; 0 if not reported. */
    uint64_t protocol;
    uint64_t cluster;       /* 0 if the server is in no cluster */
    uint64_t cluster_token; /* a checksum of the server's --initial-cluster-token, or 0 */
    raft_id id;
    char name[MEMBER_NAME_MAX], peer[ADDRESS_MAX];
    struct address at; /* the address that responded; with peer TLS, the server's peer port */
    /* True if the server is in no cluster, and has the expected -cluster list. The expected list is
     * join_identify's argument `forming`, where NULL matches any list. If this field is false,
     * join_identify reports the reason in its argument `why`. */
    bool free;
    /* True if the server would reject an invitation to join another cluster. */
    bool refuses;
    bool failed_peer_tls;
    bool is_silent;  /* true if nothing responded */
    bool is_etcd;    /* true if the server is etcd; `id` is then 0 */
    bool is_serving; /* true if the server has a leader */
    enum auth_mode required_auth;
};
enum join_port { JOIN_PEER_PORT, JOIN_ANY_PORT };
void join_identify(struct address to, enum join_port port, raft_time until, const char *forming, struct join_self *out,
                   struct why *why);

/* Parses the first address of the list HOST:PORT[,...] in *rest, and advances *rest past it. Fails
 * with ERR_INVALID. */
enum err join_next_target(struct view *rest, struct address *out);

/* The seeker task queries the seeds, which are the servers in -cluster or -join, one at a time. It
 * asks each seed for its identity once after startup, and repeats the queries while any of the
 * following holds:
 * - A seed belongs to another cluster.
 * - This member was restored and is still alone in its cluster (state/seeds.h).
 * - There is no leader.
 * If a seed turns out to be a member of this cluster, it is from then on contacted at the address
 * that it reports. */
struct task_ops;
extern const struct task_ops seeker_ops;

/* Invites the server at `to`, which must have no data, to join this cluster. `to` is its peer port
 * or, without peer TLS, its client port. Returns the server's ID. Returns 0 and sets *why if the
 * server is unreachable, has data, or is not named `name`. An empty `name` matches any server. */
raft_id join_invite(const struct secret *secret, struct address to, const char *name,
                    const struct service_invitation *i, raft_time until, struct why *why);
/* Asks the leader, whose address is in r->stamp, to remove the member c->id or to demote it to a
 * learner. For example, a former leader asks for its own removal after it has transferred
 * leadership. Sets r->code and r->text on failure. */
void join_reconfigure(const struct secret *secret, const struct service_reconfig *c, raft_time until,
                      struct service_result *r);

#endif

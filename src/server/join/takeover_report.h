/* takeover_report.h -- what a server tells the other members of an etcd cluster while they replace
 * etcd with raftd. It is the response to POST /cluster/takeover on the peer port.
 * cmd/as_etcd/takeover_rules.h describes the protocol.
 *
 * All IDs are raftd's, and are derived from etcd's. All positions are in etcd's Raft log. Call
 * these functions without the mutex. */
#ifndef SERVER_JOIN_TAKEOVER_REPORT_H
#define SERVER_JOIN_TAKEOVER_REPORT_H

#include "base/address.h"
#include "base/err.h"
#include "raft/raft.h"

struct node;
struct json_t;

/* A member, and the last entry of its etcd log. */
struct takeover_log {
    raft_id member;
    struct raft_pos last;
};

struct takeover_report {
    /* These fields are 0 once the server has left the election, to found or join raftd's
     * cluster. `etcd_cluster` alone is 0 while the server abstains. */
    uint64_t etcd_cluster;
    struct takeover_log log;
    bool is_voter;     /* true if the member is a voter by its own log, and can import that */
    bool is_supported; /* true if it is in contact with a majority that could vote for it */
    bool is_importing;
    bool has_failed_check; /* true if its data or its disk has failed a check of its rehearsal */
    uint64_t needed_mib;   /* the disk space that its data needs on each member, or 0 */
    /* The members to which it has opened a peer link. */
    unsigned linked_count;
    raft_id linked[RAFT_MEMBERS_MAX];
    /* Set by the receiver, unless links have been opened in both directions. */
    bool lacks_link;

    /* The candidate that this member has voted for. The member ID is 0 if it has not voted. */
    struct takeover_log vote;
    /* Whether this server is a member of a raftd cluster, and the members of that cluster that have
     * not joined yet. takeover_report_publish ignores these fields, because the server knows them
     * itself. */
    bool has_cluster;
    unsigned unstarted_count;
    raft_id unstarted[RAFT_MEMBERS_MAX];
};

/* Sets the report that this server gives from now on. */
void takeover_report_publish(struct node *n, const struct takeover_report *report);
/* Returns this server's report as a JSON object, which the caller owns. */
struct json_t *takeover_report_json(struct node *n);
/* Requests the report of the server whose peer port is `to`, on behalf of the server `n`. Returns
 * ERR_PERMISSION if that server would also reject a request to join. Returns ERR_NOT_FOUND if it
 * responds without a report, as etcd does. The other errors are those of http_call_peer. */
enum err takeover_report_fetch(struct node *n, struct address to, struct takeover_report *out, struct why *why);
/* Opens a peer link to that server, and closes it. An HTTP proxy passes reports, but no links. */
enum err takeover_report_try_link(struct node *n, struct address to, struct why *why);

#endif

/* split_brain.h -- prevents a server from serving clients as a new cluster while it is still a
 * member of an old cluster.
 *
 * A member that is wiped and restarted without a list of other servers bootstraps a new cluster,
 * and so does every raftd restore. Clients still treat the server as a member of the old cluster,
 * which may be raftd or etcd. The old cluster keeps connecting to the server's peer port. Such a
 * connection is a "call".
 *
 * To "yield" is to stop serving keys because of a call. Only a provisional cluster yields. A
 * cluster is provisional if it has never had a second member, and either was restored, or was
 * bootstrapped or imported less than PROVISIONAL_MS ago. A provisional cluster listens for calls at
 * each start, before it serves clients. Any other cluster is established: it continues to serve,
 * and reports calls as a warning.
 *
 * A call may also result from a reused or mistyped address, so the caller describes the member that
 * it expects. The evidence that it means this very server is:
 * - strong, if that member has this server's peer address, and predates this server's cluster;
 * - weak, if it was added later, has only the same client address, or cannot be described. Weak
 *   evidence counts only while the server listens, so it never stops a server that is serving;
 * - none otherwise, and always if the two sides have different cluster tokens.
 *
 * The details depend on how the provisional cluster was created:
 * - A bootstrapped cluster yields to calls from leaders and candidates, because even a minority of
 *   the old cluster has better data than an empty server. The member is then "fenced": it serves no
 *   keys until an operator replaces or recovers its data directory. If no client has written to it,
 *   its next start is a first start again (cmd/start/plan.h).
 * - A restored cluster yields only to calls from a leader, because an old cluster without a leader
 *   may be the very reason for the restore. The member rejects key requests until it restarts or
 *   another member joins it. It also polls the servers in -cluster or -join (seeds.h).
 *
 * A cluster that has yielded does not resume when the calls stop, because they may have stopped
 * only because of a network partition. */
#ifndef SERVER_STATE_SPLIT_BRAIN_H
#define SERVER_STATE_SPLIT_BRAIN_H

#include "base/err.h"
#include "server/service/condition.h"
#include "server/service/service_types.h"
#include "wire/frame.h"

struct shared;

enum listening { LISTENING_NO, LISTENING_AFTER_BOOTSTRAP, LISTENING_AFTER_RESTART };

struct foreign_call {
    bool is_etcd;
    bool is_vague;          /* true if the caller cannot describe the member that it expects */
    char from[ADDRESS_MAX]; /* an address of the caller, for the operator */
    raft_id member;         /* the ID of the member that the caller expects here; 0 for etcd */
    /* The caller's description of the member that it expects here. It is zeroed if the caller has
     * sent none. */
    struct expectation expected;
};

struct split_brain {
    enum listening listening;
    uint32_t cluster_token; /* as in struct options */
    /* True if this member is fenced. The main thread (node_news) saves the flag in the data
     * directory. */
    bool is_fenced;
    bool restore_has_yielded; /* true if this restored member has yielded since startup */
    /* The call that fenced this member or made it yield. cause.from is "" if that call came before
     * the member last started. */
    struct foreign_call cause;
    struct foreign_call last;
    raft_time recent_ms;       /* how long a call counts as recent */
    raft_time called_until;    /* `last` is recent until then */
    raft_time contested_until; /* `cause` is recent until then */
    /* The earliest time at which an etcd caller is next queried for its members. */
    raft_time verify_at;
    /* The peer address of a member that still runs etcd after a takeover, and the time until which
     * its last call is recent. */
    char remaining_etcd[ADDRESS_MAX];
    raft_time remaining_etcd_until;
};

/* Sets *out to this cluster's description of the member `id`. A server of another cluster may now
 * be running at that member's address. Such a server uses the description to decide whether to
 * yield. */
void split_brain_expect(const struct shared *s, raft_id id, struct expectation *out);

bool split_brain_is_provisional(const struct shared *s);
/* Returns whether it is normal that the server at the address `peer` runs etcd, because a takeover
 * of etcd's cluster is in progress. */
bool split_brain_expects_etcd(const struct shared *s, const char *peer);
/* Records a call from such a server, so that the operator is reminded to restart it. */
void split_brain_record_remaining_etcd(struct shared *s, raft_time now, const char *peer);
void split_brain_record_call(struct shared *s, raft_time now, const struct foreign_call *call);

/* Returns SERVICE_OK if keys may be served, and otherwise SERVICE_FENCED or
 * SERVICE_RESTORED_APART. */
enum service_code split_brain_check_keys(const struct shared *s);
/* Returns whether this member is fenced, or has yielded to a cluster that is still serving. */
bool split_brain_is_contested(const struct shared *s, raft_time now);
/* Returns the cause and the remedy. Call it only if split_brain_check_keys has failed. */
struct why split_brain_explain(const struct shared *s);
void split_brain_add_conditions(const struct shared *s, raft_time now, struct conditions *out);

#endif

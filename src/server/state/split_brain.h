/* split_brain.h -- prevents a new cluster from serving clients alongside the cluster that its
 * server belongs to.
 *
 * A member that is wiped and restarted without a list of other servers bootstraps a new cluster,
 * and so does every raftd restore. Clients still treat the server as a member of the old cluster,
 * which may be raftd or etcd. The old cluster keeps connecting to the server's peer port. Such a
 * connection is a "call".
 *
 * Only a provisional cluster yields to a call. A cluster is provisional if it has never had a
 * second member, and was either restored, or bootstrapped or imported within PROVISIONAL_MS. It
 * listens for calls at each start, before it serves clients. Any other cluster is established: it
 * continues to serve, and reports calls as a warning.
 *
 * A call may result from a mistyped address. Once a cluster has served clients, it therefore yields
 * only if the member that the caller expects at this address was running before this cluster was
 * created.
 *
 *   bootstrapped   Yields to leaders and candidates, since even a minority has better data. The
 *                  member is fenced until an operator empties or recovers its data directory.
 *   restored       Yields only to a leader, since a restore is the remedy for a lost quorum. The
 *                  member rejects key requests until it restarts or another member joins it. It
 *                  also polls its seeds (seeds.h).
 *
 * Nothing changes when the calls stop, because the cause may be a network partition. */
#ifndef SERVER_STATE_SPLIT_BRAIN_H
#define SERVER_STATE_SPLIT_BRAIN_H

#include <stdbool.h>

#include "base/err.h"
#include "server/service/service.h"
#include "wire/frame.h"

struct shared;

enum listening { LISTENING_NO, LISTENING_AFTER_BOOTSTRAP, LISTENING_AFTER_RESTART };

struct foreign_call {
    bool is_etcd;
    char from[ADDRESS_MAX];      /* an address of the caller, for the operator */
    raft_id member;              /* the ID of the expected member; 0 for etcd */
    struct expectation expected; /* zeroed if the caller has not described the member */
};

struct split_brain {
    enum listening listening;
    bool is_fenced;           /* node_news saves this flag in the identity */
    bool restore_has_yielded; /* this restored member has yielded since startup */
    /* The call that fenced this member or made it yield. Its `from` is "" if it preceded this
     * start. */
    struct foreign_call cause;
    struct foreign_call last;
    raft_time recent_ms;       /* how long a call counts as recent */
    raft_time called_until;    /* `last` is recent until then */
    raft_time contested_until; /* `cause` is recent until then */
    /* The earliest time at which an etcd caller is next queried for its members. */
    raft_time verify_at;
};

/* Describes the member `id` in *out, in case another cluster's server responds at its address. */
void split_brain_expect(const struct shared *s, raft_id id, struct expectation *out);

bool split_brain_is_provisional(const struct shared *s);
void split_brain_record_call(struct shared *s, raft_time now, const struct foreign_call *call);

/* Returns SERVICE_OK if keys may be served, and otherwise SERVICE_FENCED or
 * SERVICE_RESTORED_APART. */
enum service_code split_brain_check_keys(const struct shared *s);
/* Returns whether this member rejects key requests and must not gain a member either, because that
 * would establish its cluster. This is the case if it is fenced, or if the other cluster is still
 * serving. */
bool split_brain_is_contested(const struct shared *s, raft_time now);
/* Returns the cause and the remedy. Call it only if split_brain_check_keys has failed. */
struct why split_brain_explain(const struct shared *s);
void split_brain_add_conditions(const struct shared *s, raft_time now, struct conditions *out);

#endif

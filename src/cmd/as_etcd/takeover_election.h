/* takeover_election.h -- runs this member's part in the takeover of an etcd cluster with several
 * members: it polls the other members, and carries out the decisions of takeover_rules.h. */
#ifndef CMD_AS_ETCD_TAKEOVER_ELECTION_H
#define CMD_AS_ETCD_TAKEOVER_ELECTION_H

#include "base/err.h"
#include "cmd/as_etcd/etcd_takeover.h"
#include "etcd_files/etcd_dir.h"

/* Returns once this member has founded a cluster or is to join one. It has then made a draft
 * (takeover_draft.h), which the caller publishes. Meanwhile a server without data responds on the
 * member's ports, from the temporary directory DATADIR.waiting. Returns ERR_STOPPED after SIGTERM
 * or SIGINT. */
enum err takeover_election_run(struct options *o, const struct etcd_dir *etcd, struct why *why);
/* Makes the server join through the other members of etcd's cluster, by setting o->join.
 * `first` is the peer address to try first, and may be "". */
void takeover_election_set_join(struct options *o, const struct etcd_dir *etcd, const char *first);
/* Returns ERR_REFUSED if raftd cannot keep the members of etcd's cluster. Such a fault would
 * otherwise appear only after the guard has stopped etcd. takeover_election_run calls it first. */
enum err takeover_election_check(const struct options *o, const struct etcd_dir *etcd, struct why *why);

#endif

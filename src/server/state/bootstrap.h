/* bootstrap.h -- ensures that a new cluster of several members accepts no writes until a majority
 * of them are voters. The members come from a -cluster list, or from etcd in a takeover.
 *
 * The first member creates the cluster alone, and the others join it. A join can still fail, for
 * example because of a duplicate name or a wrong secret. The first member promotes no learner until
 * a majority has caught up. Until then it is the only voter, and hence the leader, so any later
 * leader can serve clients at once.
 *
 * A takeover lists all members from the start (identity.is_taking_over). A -cluster list has no
 * peer addresses, so the number of members that must join is saved instead
 * (identity.bootstrap_size). If that is only a majority, the first member still waits
 * BOOTSTRAP_OVERDUE_MS for the other servers that were present, so that a cluster normally has all
 * its members when it becomes ready. */
#ifndef SERVER_STATE_BOOTSTRAP_H
#define SERVER_STATE_BOOTSTRAP_H

#include "base/err.h"

struct member;
struct shared;

bool bootstrap_is_forming(const struct shared *s);
bool bootstrap_lacks_members(const struct shared *s);
bool bootstrap_is_complete(const struct shared *s);
/* Returns whether `m` was a member of etcd, and has not joined since the takeover. */
bool bootstrap_is_from_etcd(const struct shared *s, const struct member *m);
/* Returns a message with the progress of an incomplete bootstrap, and the remedy. */
struct why bootstrap_explain(const struct shared *s);

#endif

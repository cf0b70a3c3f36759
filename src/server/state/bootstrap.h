/* bootstrap.h -- ensures that a new cluster that is created from a -cluster list (a bootstrap)
 * either forms completely or accepts no writes.
 *
 * The first member creates the cluster alone, and the others join it. A join can still fail, for
 * example because of a duplicate name or a wrong secret. The first member therefore promotes no
 * learner until all members have joined. Until then it is the only voter, and hence the leader. The
 * first member also accepts no write until a majority of the future voters have been promoted. The
 * expected number of members is saved on disk (identity.bootstrap_size), so these rules still apply
 * after a restart.
 *
 * The takeover of an etcd cluster is a bootstrap in which the first member begins with data, and
 * the others are listed from the start. Some of them may still run etcd, so only a majority has to
 * join (identity.is_taking_over). The first member promotes no learner until that many members
 * have the data. Any later leader can therefore serve clients at once. */
#ifndef SERVER_STATE_BOOTSTRAP_H
#define SERVER_STATE_BOOTSTRAP_H

#include <stdbool.h>

#include "base/err.h"

struct member;
struct shared;

bool bootstrap_lacks_members(const struct shared *s);
bool bootstrap_is_complete(const struct shared *s);
/* Returns whether `m` was a member of etcd, and has not joined since the takeover. */
bool bootstrap_is_from_etcd(const struct shared *s, const struct member *m);
/* Returns a message with the progress of an incomplete bootstrap, and the remedy. */
struct why bootstrap_explain(const struct shared *s);

#endif

/* rejoin.h -- decides whether a server with -rejoin may replace the member of the same name.
 *
 * A member that has lost its disk has forgotten its vote and the entries that it acknowledged, so
 * it must never resume its old identity [thesis 3.8]. It returns with a new ID. One entry removes
 * the old ID and adds the new one as a learner. The set of voters changes by only one member, so
 * the entry is as safe as any removal [thesis 4.1]. This module is not needed for Raft's safety. It
 * only prevents a running member from being replaced.
 *
 * A member that an operator has removed may not rejoin. Its name is among the removed members, and
 * not in the configuration. An interrupted rejoin cannot cause that state, because the replacement
 * is atomic. */
#ifndef SERVER_STATE_REJOIN_H
#define SERVER_STATE_REJOIN_H

#include "server/state/reconfig.h"

/* Checks the join request in `c`, which comes from a server with -rejoin. Call it only on the
 * leader. For a rejection, it sets the message in c->r. Returns:
 * - SERVICE_OK if the server is to be added, replacing any member of the same name.
 * - SERVICE_NOT_FOUND if the old member cannot be replaced yet, so the server should try again.
 * - SERVICE_BUSY if it is too early to tell whether the old member is still running.
 * - SERVICE_CONFLICT if the server may not join. */
enum service_code rejoin_judge(const struct shared *s, raft_time now, struct reconfig *c);

#endif

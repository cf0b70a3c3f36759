/* rejoin.h -- decides whether a server with -rejoin may take the place of the member with its name.
 *
 * A member that has lost its disk has forgotten its vote and the entries that it acknowledged, so
 * it must never be that member again [thesis 3.8]. It comes back with a new id. One entry removes
 * the old id and adds the new one as a learner. That changes one voter, so it is as safe as any
 * removal [thesis 4.1]: no write depends on the rules here, which only spare members that run.
 *
 * The name is in every configuration on the way. So no crash leaves it removed, and a name that is
 * among the removed members alone was removed on purpose. */
#ifndef SERVER_STATE_REJOIN_H
#define SERVER_STATE_REJOIN_H

#include "server/state/reconfig.h"

/* For a leader, and an addition with c->asked->rejoins. A refusal has its text in c->r.
 * OK: the server is added, in the place of the member with its name if there is one.
 * NOT_FOUND: the place is not free yet; the server is to ask again.
 * BUSY: that member was heard a moment ago, and may or may not have ended since.
 * CONFLICT: the server stays out. */
enum service_code rejoin_judge(const struct shared *s, raft_time now, struct reconfig *c);

#endif

/* rejoin.h -- decides whether a server with -rejoin may replace the member of the same name.
 *
 * A member that has lost its disk has forgotten its vote and the entries that it acknowledged, so
 * it must never resume its old identity [thesis 3.8]. It returns with a new ID. One entry removes
 * the old ID and adds the new one as a learner. That changes one voter, so it is as safe as any
 * removal [thesis 4.1]. The safety of writes does not depend on the rules here, which only protect
 * running members from being replaced.
 *
 * A single entry replaces the ID, so a rejoin never leaves a configuration without the member's
 * name, even after a crash. If a name appears only among the removed members, that member must
 * therefore have been removed on purpose, and may not rejoin. */
#ifndef SERVER_STATE_REJOIN_H
#define SERVER_STATE_REJOIN_H

#include "server/state/reconfig.h"

/* Decides on the request in `c`, by which a server with -rejoin asks to be added. Call it only on
 * the leader. For a rejection, it sets the message in c->r. Returns:
 * - SERVICE_OK if the server is to be added, replacing any member of the same name.
 * - SERVICE_NOT_FOUND if that member cannot be replaced yet, so the server should try again.
 * - SERVICE_BUSY if that member was heard from very recently, and may or may not have stopped
 *   since.
 * - SERVICE_CONFLICT if the server may not join. */
enum service_code rejoin_judge(const struct shared *s, raft_time now, struct reconfig *c);

#endif

/* bootstrap.h -- makes the bootstrap from a -cluster list all or nothing.
 *
 * The first member creates the cluster alone, and the others join it. A join can still fail, for
 * example because of a duplicate name or a wrong secret. So the first member promotes no learner
 * until all have joined, and therefore remains the leader. It accepts no write until a majority of
 * the future voters have been promoted. identity.bootstrap_size keeps this across restarts. */
#ifndef SERVER_STATE_BOOTSTRAP_H
#define SERVER_STATE_BOOTSTRAP_H

#include <stdbool.h>

#include "base/err.h"

struct shared;

bool bootstrap_lacks_members(const struct shared *s);
bool bootstrap_is_complete(const struct shared *s);
/* The progress and the remedy, for an incomplete bootstrap. */
struct why bootstrap_explain(const struct shared *s);

#endif

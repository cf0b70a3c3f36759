/* conditions.h -- the list of this member's conditions (server/service/condition.h).
 *
 * A condition gets there in one of two ways. One that follows from the shared state is worked out
 * by conditions_now or service_conditions, so it cannot be left behind. Any other is raised and
 * cleared in s->conditions by the code that finds it, without the lock by node_set_condition.
 * None of these functions logs.
 *
 * Operators read the messages of all members together. So a message states a consequence for the
 * cluster, or advises deleting keys, only if the cause is not confined to one follower. */
#ifndef SERVER_STATE_CONDITIONS_H
#define SERVER_STATE_CONDITIONS_H

#include <stdbool.h>

#include "server/service/condition.h"

struct shared;

/* The message is "CAUSE; NEXT STEP", about "this member", without a full stop. It replaces an
 * earlier one. Returns whether the condition is new, for a caller that logs it once. */
bool conditions_raise(struct conditions *all, enum condition c, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
bool conditions_clear(struct conditions *all, enum condition c); /* whether it held */

/* The next step for a store that nears -max-db-size. */
const char *conditions_quota_remedy(const struct shared *s);

/* Those that were raised, and those of the state. Call space_note before. */
void conditions_now(const struct shared *s, struct conditions *out);

#endif

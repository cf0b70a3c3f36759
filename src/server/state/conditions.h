/* conditions.h -- maintains the list of this member's conditions (server/service/condition.h).
 *
 * A condition enters the list in one of two ways. If it follows from the shared state,
 * conditions_now or service_conditions computes it, so the condition cannot become stale. Any other
 * condition is raised and cleared in s->conditions, by the code that detects the problem. Code that
 * does not hold the mutex uses node_set_condition for that. None of these functions logs.
 *
 * Operators read the messages of all members together. If a problem affects only one follower, its
 * message must therefore not claim a consequence for the whole cluster, or advise deleting keys. */
#ifndef SERVER_STATE_CONDITIONS_H
#define SERVER_STATE_CONDITIONS_H

#include "server/service/condition.h"

struct shared;

/* Raises a condition, and replaces any earlier message. The message must have the form "CAUSE;
 * REMEDY", call the member "this member", and end without a full stop. Returns whether the
 * condition is new, so that the caller can log it once. */
[[gnu::format(printf, 3, 4)]]
bool conditions_raise(struct conditions *all, enum condition c, const char *format, ...);
/* Clears a condition, and returns whether it was raised. */
bool conditions_clear(struct conditions *all, enum condition c);

/* Returns the remedy for a store that is approaching -max-db-size. */
const char *conditions_quota_remedy(const struct shared *s);

/* Sets *out to the raised conditions and the conditions that follow from the shared state. First
 * record a fresh measurement of the free disk space, with space_record_measurement. */
void conditions_now(const struct shared *s, struct conditions *out);

#endif

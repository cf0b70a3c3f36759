/* past.h -- the parameters that name a moment of the past, and the header that answers them.
 *
 * A function that returns false has answered with an error. */
#ifndef API_HISTORY_PAST_H
#define API_HISTORY_PAST_H

#include <stdbool.h>

#include "api/exchange/exchange.h"
#include "server/service/service_history.h"

/* A revision, or a time by RFC 3339. Without the parameter it is MOMENT_PRESENT. */
bool past_take_moment(struct exchange *x, const char *name, struct service_moment *out);
/* A revision from 1. Without the parameter *out is unchanged. */
bool past_take_revision(struct exchange *x, const char *name, uint64_t *out);
/* Adds Raftd-At, if the read or the plan in x->scratch->result has found its revision. */
void past_add_header(struct exchange *x);

#endif

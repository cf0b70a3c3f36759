/* past.h -- parses the query parameters that specify a past revision or time, and reports the
 * resulting revision in a response header.
 *
 * A function that returns false has already sent an error response. */
#ifndef API_HISTORY_PAST_H
#define API_HISTORY_PAST_H

#include "api/exchange/exchange.h"
#include "server/service/service_history.h"

/* Parses the parameter `name` as a revision or an RFC 3339 time. If the parameter is absent, the
 * result is AS_OF_CURRENT. */
bool past_take_as_of(struct exchange *x, const char *name, struct service_as_of *out);
/* Parses the parameter `name` as a revision of at least 1. Leaves *out unchanged if the parameter
 * is absent. */
bool past_take_revision(struct exchange *x, const char *name, uint64_t *out);
/* Adds the Raftd-At header, whose value is the revision x->scratch->result.at. For a read, that is
 * the revision at which the keys were read. For an undo, it is the revision whose state is
 * restored. The function adds nothing unless the result is SERVICE_OK or SERVICE_NOT_FOUND. */
void past_add_header(struct exchange *x);

#endif

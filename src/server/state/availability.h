/* availability.h -- decides whether this member serves a kind of request. availability.c has the
 * ordered list of reasons not to, and what each forbids. Space, permissions and the format of a
 * single command are checked later.
 *
 * Code behind this gate may assume that the store has a history, that commands carry their time and
 * user, and that the store is recent enough to show whether authentication is enabled. */
#ifndef SERVER_STATE_AVAILABILITY_H
#define SERVER_STATE_AVAILABILITY_H

#include "server/service/service_types.h"

struct shared;

/* Returns SERVICE_OK, or the code of the first reason that forbids `use`. `why` may be NULL. */
enum service_code availability_explain(const struct shared *s, enum service_use use, raft_time now, struct why *why);
/* The same, except for the membership, /readyz and connections, which depend on the time. */
enum service_code availability_for(const struct shared *s, enum service_use use);

/* Returns whether the entry that added this member is published. Until then, a scan could find the
 * store as it was at any earlier time, and even empty. */
bool availability_has_published_join(const struct shared *s);
/* If true, this member has applied everything that any earlier leader has acknowledged. */
bool availability_has_applied_own_term(const struct shared *s);

#endif

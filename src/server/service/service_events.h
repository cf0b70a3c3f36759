/* service_events.h -- this member's recent elections, outages, membership changes and
 * conditions. */
#ifndef SERVER_SERVICE_SERVICE_EVENTS_H
#define SERVER_SERVICE_SERVICE_EVENTS_H

#include <stdint.h>

#include "base/err.h"
#include "server/service/condition.h"
#include "wire/limits.h"

struct node;

/* One event. raftd-http(7), EVENTS, lists the types and causes. `type` and `cause` point to static
 * strings. */
struct service_event {
    uint64_t uptime_ms, term;
    const char *type;
    const char *cause;            /* NULL if there is none */
    char member[MEMBER_NAME_MAX]; /* the member that the event concerns */
    uint64_t index;               /* the index of a membership change, or else 0 */
    /* The condition that the event concerns. Other events have the out-of-range value
     * CONDITIONS. */
    enum condition condition;
    struct why message; /* empty for a cleared condition */
};

struct service_events {
    uint64_t uptime_ms;
    uint64_t dropped; /* the number of older events that are no longer kept */
    unsigned count;
    struct service_event list[]; /* oldest first */
};

/* Returns a copy of the events, which the caller frees. Does not block. */
struct service_events *service_events(struct node *n);

#endif

/* service_events.h -- this member's recent elections, membership changes and conditions. */
#ifndef SERVER_SERVICE_SERVICE_EVENTS_H
#define SERVER_SERVICE_SERVICE_EVENTS_H

#include <stdint.h>

#include "base/err.h"
#include "server/service/condition.h"
#include "wire/limits.h"

struct node;

/* raftd-http(7), EVENTS, lists the types and causes. All strings that are pointers are static. */
struct service_event {
    uint64_t uptime_ms, term;
    const char *type;
    const char *cause;            /* NULL: none */
    char member[MEMBER_NAME_MAX]; /* the subject */
    uint64_t index;               /* of a membership change; otherwise 0 */
    enum condition condition;     /* CONDITIONS: the event is not about a condition */
    struct why message;           /* empty for a cleared condition */
};

struct service_events {
    uint64_t uptime_ms;
    uint64_t dropped; /* older events that are no longer kept */
    unsigned count;
    struct service_event list[]; /* oldest first */
};

struct service_events *service_events(struct node *n); /* does not block; the caller frees it */

#endif

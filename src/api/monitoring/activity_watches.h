/* activity_watches.h -- reports the watches of this member's clients, for /activity. */
#ifndef API_MONITORING_ACTIVITY_WATCHES_H
#define API_MONITORING_ACTIVITY_WATCHES_H

#include <jansson.h>

#include "api_common/feed.h"

/* Adds two fields to `response`: "watch_count", and "watches", which lists the watches with the
 * greatest lag. Call it in the event loop, which owns the feed. */
void activity_add_watches(json_t *response, const struct feed *feed);

#endif

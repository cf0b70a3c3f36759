/* activity_watches.h -- the watches of this member's clients, for /activity. */
#ifndef API_MONITORING_ACTIVITY_WATCHES_H
#define API_MONITORING_ACTIVITY_WATCHES_H

#include <jansson.h>

#include "api_common/feed.h"

/* Adds "watch_count", and as "watches" those with the greatest lag. In the thread of the feed. */
void activity_add_watches(json_t *reply, const struct feed *feed);

#endif

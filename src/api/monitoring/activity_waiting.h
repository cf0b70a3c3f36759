/* activity_waiting.h -- counts the connections on which a request waits, for /activity. The other
 * counts of a client or user include a request only when it has ended. */
#ifndef API_MONITORING_ACTIVITY_WAITING_H
#define API_MONITORING_ACTIVITY_WAITING_H

#include <jansson.h>
#include <stdint.h>

#include "front/http.h"

struct waiting_counts {
    uint64_t total;
    json_t *by_client, *by_user; /* objects with a number for each name */
};

/* Counts the waiting requests. Only the event loop may call this function. */
void waiting_counts_init(struct waiting_counts *counts, struct http *h);
void waiting_counts_clear(struct waiting_counts *counts);

/* Adds each count of `by_name` to the row that has the name in `field`, or else to a new row.
 * Removes the counts of existing rows from `by_name`. */
void waiting_add_to_rows(json_t *by_name, json_t *rows, const char *field);

#endif

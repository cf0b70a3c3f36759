/* activity_rows.h -- builds and reads the lists in the JSON of /activity. Each member responds to
 * an "activity survey" with its own activity, and the member that serves the request merges the
 * responses. Both forms use the same lists. A list is an array of objects, called rows. */
#ifndef API_MONITORING_ACTIVITY_ROWS_H
#define API_MONITORING_ACTIVITY_ROWS_H

#include <jansson.h>
#include <stdint.h>

#include "api_common/tally.h"
#include "base/bytes.h"

struct service_response;
/* Returns the JSON object in a response to the activity survey, or NULL if it has none. */
json_t *rows_of_response(const struct service_response *response);

/* These functions add a field to a row. A key is percent-encoded. A name is cut where it stops
 * being valid UTF-8. */
void row_add_key(json_t *row, const char *field, struct view key);
void row_add_name(json_t *row, const char *field, struct view name);
void row_add_load(json_t *row, const struct load *load);
/* Increases the row's count of waiting requests. */
void row_add_waiting(json_t *row, uint64_t count);

uint64_t row_number(const json_t *row, const char *field); /* returns 0 if the field is missing */
struct load row_load(const json_t *row);

/* Returns the sort key of a row. The row with the greatest rank comes first. */
typedef int64_t row_rank(const json_t *row);
/* Sorts the rows by `rank`, and returns a list of at most `max` of them. Rows of equal rank keep
 * their order. Consumes the reference to `rows`. */
json_t *rows_keep_first(json_t *rows, row_rank *rank, size_t max);
/* Returns the top rows by requests, by bytes, by time and by waiting requests, as one list in
 * descending order of requests. Consumes the reference to `rows`. */
json_t *rows_keep_heaviest(json_t *rows);

#endif

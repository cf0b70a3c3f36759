/* activity_rows.h -- the lists in the JSON of /activity, which the reply of one member and the
 * answer for all have alike. A list is an array of objects, its rows. */
#ifndef API_MONITORING_ACTIVITY_ROWS_H
#define API_MONITORING_ACTIVITY_ROWS_H

#include <jansson.h>
#include <stdint.h>

#include "api_common/tally.h"
#include "base/bytes.h"

struct service_reply;
/* The object in a member's reply to a survey. NULL: there is none that can be read. */
json_t *rows_of_reply(const struct service_reply *reply);

/* Keys are percent-encoded. Of a name only the beginning that is UTF-8 is taken. */
void row_add_key(json_t *row, const char *field, struct view key);
void row_add_name(json_t *row, const char *field, struct view name);
void row_add_load(json_t *row, const struct load *load);

uint64_t row_number(const json_t *row, const char *field); /* 0 unless it has one */
struct load row_load(const json_t *row);

/* The rank of a row in an order: the greatest comes first. */
typedef int64_t row_rank(const json_t *row);
/* These two take the reference to `rows`, and return another list. Rows of one rank stay in their
 * order. */
json_t *rows_keep_first(json_t *rows, row_rank *rank, size_t most);
json_t *rows_keep_heaviest(json_t *rows); /* those with the most requests come first */

#endif

/* top_cells.h -- formats the table cells of raftctl top. The output is escaped for a terminal
 * (visible.h), and contains no tabs. */
#ifndef CTL_TOP_TOP_CELLS_H
#define CTL_TOP_TOP_CELLS_H

#include <jansson.h>

#include "base/bytes.h"

struct cell {
    const json_t *row; /* an item of a list in the GET /activity response */
    const char *field;
    long window_ms; /* the period that the response's counts cover; never 0 */
};
typedef void cell_writer(struct bytes *out, struct cell c);

/* These writers format the cell's `field`, or write "-" if it is missing or empty. */
cell_writer cell_name, cell_key, cell_count, cell_count_or_zero, cell_rate, cell_bytes, cell_time_us, cell_time_ms;
/* These writers choose their own fields from the row. */
cell_writer cell_member, cell_member_note, cell_mean_time, cell_keys, cell_leased_key, cell_holder, cell_longest_wait;
cell_writer cell_failures;

/* Returns the number of failed or rejected requests in `load`, an object with the request counts
 * from the GET /activity response. */
long load_failures(const json_t *load);

#endif

/* top_cells.h -- the text of the cells in the tables of raftctl top. All of it is harmless on a
 * terminal (visible.h), and has no tab. */
#ifndef CTL_TOP_TOP_CELLS_H
#define CTL_TOP_TOP_CELLS_H

#include <jansson.h>

#include "base/bytes.h"

struct cell {
    const json_t *row; /* of a list in the answer of GET /activity */
    const char *field;
    long window_ms; /* of that answer; not 0 */
};
typedef void cell_writer(struct bytes *out, struct cell c);

/* These show their field, or "-" if it is missing or empty. */
cell_writer cell_name, cell_key, cell_count, cell_rate, cell_bytes, cell_time_us, cell_time_ms;
/* These take what they need from the row. */
cell_writer cell_member, cell_member_note, cell_mean_time, cell_keys, cell_leased_key, cell_holder, cell_longest_wait;
cell_writer cell_failures;

long load_failures(const json_t *load); /* its requests that failed or were refused */

#endif

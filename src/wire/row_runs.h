/* row_runs.h -- the list of history rows (changes of keys) that an undo reverses, as encoded in its
 * log entry.
 *
 * Consecutive rows form a run, so the rows that deleted a million keys take only a few bytes. */
#ifndef WIRE_ROW_RUNS_H
#define WIRE_ROW_RUNS_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/history.h"

/* A run of `count` consecutive rows from the position `begin` on. It may span several revisions. */
struct row_run {
    struct history_position begin;
    uint64_t count;
};

struct row_runs_writer {
    struct bytes *out;   /* the caller sets this field, and zeroes the others */
    raft_index revision; /* the revision of the last run written to `out` */
    struct row_run run;  /* the current run, which has not been written yet */
    uint64_t ordinal;    /* the argument `ordinal` of the last row_runs_add */
};
/* Adds a row. Rows must be added in history order. `ordinal` is the row's sequence number in the
 * caller's scan of the history; rows that the caller skips are numbered too. If `ordinal` is 1 more
 * than in the previous call, the row extends the current run. */
void row_runs_add(struct row_runs_writer *w, struct history_position position, uint64_t ordinal);
void row_runs_finish(struct row_runs_writer *w);

/* Replaces *run, which must initially be all zeros, with the next run, and advances *rest. Returns
 * false if no valid run is left. */
bool row_runs_take(struct view *rest, struct row_run *run);
bool row_runs_are_valid(struct view runs);

#endif

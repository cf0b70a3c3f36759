/* row_runs.h -- a list of rows of the history, as the entry of an undo has it.
 *
 * Neighbours make a run, so the deletion of a million keys takes a few bytes. */
#ifndef WIRE_ROW_RUNS_H
#define WIRE_ROW_RUNS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/history.h"

/* So many rows from that place on, which may be of several revisions. */
struct row_run {
    struct history_place begin;
    uint64_t count;
};

struct row_runs_writer {
    struct bytes *out;   /* the rest is zero at first */
    raft_index revision; /* of the last run in it */
    struct row_run run;  /* that is not in it yet */
    uint64_t ordinal;    /* of the last row */
};
/* Rows come in their order. The ordinals of neighbours differ by 1. */
void row_runs_add(struct row_runs_writer *w, struct history_place place, uint64_t ordinal);
void row_runs_finish(struct row_runs_writer *w);

/* Replaces *run, which is all zero at first, by the next one; *rest moves on. False: no valid one
 * is left. */
bool row_runs_take(struct view *rest, struct row_run *run);
bool row_runs_are_valid(struct view runs);

#endif

/* kv_walk.h -- scans selected history rows forwards, and looks up information about their keys in
 * other rows. Undo uses it. */
#ifndef STORE_KV_HISTORY_KV_WALK_H
#define STORE_KV_HISTORY_KV_WALK_H

#include <stdbool.h>
#include <stdint.h>

#include "store/kv/history/key_notes.h"
#include "store/kv/kv_tables.h"
#include "wire/history_filter.h"
#include "wire/row_runs.h"

enum kv_walk_kind {
    WALK_OF_KEYS, /* the rows of the filter's keys */
    WALK_OF_USER, /* the rows of the filter's keys that the filter's user has written */
    WALK_OF_RUNS  /* the rows that `runs` lists */
};

/* A forward scan. A copy of this struct continues from the same position. */
struct kv_walk {
    const struct kv_rows *rows;
    const struct history_filter *filter;
    enum kv_walk_kind kind;
    /* The next position to read; initially the beginning of a revision. */
    struct history_position next;
    raft_index last; /* the last revision to read */
    struct view runs;

    /* The following fields are initially zero. */
    struct row_run run; /* the current run; its count is the number of rows left in it */
    uint64_t ordinal;   /* the number of rows read so far, of any key */
    bool is_of_user;    /* the filter's user wrote the last row read; not set in a WALK_OF_RUNS */
};

/* Reads the next selected row. Returns ERR_NOT_FOUND at the end. */
int kv_walk_take(struct kv_walk *w, struct history_row *out);

/* Computes a note (key_notes.h) for each key of a scan, from the rows of a second scan, `evidence`.
 * The keys may not fit in memory, so the lookup holds notes only for a window of them, and repeats
 * the second scan for each window. It does no work until the first kv_lookup_get. */
struct kv_lookup {
    struct kv_walk evidence;
    /* Called for each row of `evidence`, to update the note of that row's key. */
    void (*note)(const void *context, const struct kv_walk *w, const struct history_row *row, struct key_note *note);
    const void *context;
    struct key_notes notes; /* the caller sets notes.seed */

    struct history_position window_end; /* initially zero */
};

/* Sets *out to the note for the next row of *from, which has the position `position` and the key
 * `key`. Later calls must be for the same row or later rows. The call invalidates the views of
 * rows. */
int kv_lookup_get(struct kv_lookup *q, const struct kv_walk *from, struct history_position position, struct view key,
                  struct key_note *out);
void kv_lookup_clear(struct kv_lookup *q);

#endif

/* kv_walk.h -- scans selected rows of the history forwards, for an undo. Each row is one change of
 * a key. For the key of a selected row, the module can also look up other changes of that key
 * (struct kv_lookup). */
#ifndef STORE_KV_HISTORY_KV_WALK_H
#define STORE_KV_HISTORY_KV_WALK_H

#include <stdint.h>

#include "base/err.h"
#include "store/kv/history/key_notes.h"
#include "store/kv/kv_tables.h"
#include "wire/history_filter.h"
#include "wire/row_runs.h"

enum kv_walk_kind {
    WALK_OF_KEYS, /* the rows of the filter's keys */
    WALK_OF_USER, /* the rows of the filter's keys that the filter's user has written */
    WALK_OF_RUNS  /* the rows in kv_walk.runs, a list of runs of consecutive rows */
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
    uint64_t ordinal;   /* rows read so far, selected or not */
    /* True if the filter's user wrote the last row read. A WALK_OF_RUNS does not set it. */
    bool is_of_user;
};

/* Reads the next selected row. Returns ERR_NOT_FOUND at the end. */
enum err kv_walk_take(struct kv_walk *w, struct history_row *out);

/* A lookup of information about keys, for example whether another user has changed a key. The keys
 * come from the caller's own kv_walk, called the "main scan". The result for a key is a struct
 * key_note (key_notes.h), which is computed from the rows of a second scan, `evidence`.
 *
 * The notes of all keys may not fit in memory. The lookup therefore holds notes only for a
 * "window", the next KV_LOOKUP_KEYS_MAX keys of the main scan, and repeats the second scan for each
 * window. It does no work until the first kv_lookup_get. */
struct kv_lookup {
    struct kv_walk evidence;
    /* Called for each row of `evidence`, to update the note of that row's key. */
    void (*note)(const void *context, const struct kv_walk *w, const struct history_row *row, struct key_note *note);
    const void *context;
    struct key_notes notes; /* the caller sets notes.seed */

    struct history_position window_end; /* initially zero */
};

/* Sets *out to the note for the key of one row of the main scan. *from is the state of that scan
 * just before the row, and `position` and `key` are those of the row. Later calls must be for the
 * same row or for later rows. The call may read other rows, which invalidates the views in any row
 * that was read before. */
enum err kv_lookup_get(struct kv_lookup *q, const struct kv_walk *from, struct history_position position,
                       struct view key, struct key_note *out);
void kv_lookup_clear(struct kv_lookup *q);

#endif

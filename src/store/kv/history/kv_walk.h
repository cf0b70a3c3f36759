/* kv_walk.h -- walks forwards over some rows of the history, and answers questions about their keys
 * that only other rows can tell. For the undo. */
#ifndef STORE_KV_KV_WALK_H
#define STORE_KV_KV_WALK_H

#include <stdbool.h>
#include <stdint.h>

#include "store/kv/history/key_notes.h"
#include "store/kv/kv_tables.h"
#include "wire/history_filter.h"
#include "wire/row_runs.h"

enum kv_walk_kind {
    WALK_OF_KEYS, /* the rows of the filter's keys */
    WALK_OF_USER, /* those of them that its user has made */
    WALK_OF_RUNS  /* the rows that `runs` lists */
};

/* A copy goes on from the same place. */
struct kv_walk {
    const struct kv_rows *rows;
    const struct history_filter *filter;
    enum kv_walk_kind kind;
    struct history_place next; /* at first the beginning of a revision; no row before it is read */
    raft_index last;           /* nor one after this revision */
    struct view runs;

    /* Zero at first. */
    struct row_run run; /* its count is that of the rows which are left */
    uint64_t ordinal;   /* how many rows it has read, of any key */
    bool is_of_user;    /* the filter's user has made the last of them; not in a WALK_OF_RUNS */
};

/* ERR_NOT_FOUND at the end. */
int kv_walk_take(struct kv_walk *w, struct history_row *out);

/* A question about each key of a walk. The keys may be too many for memory. So it has notes only
 * for a window of them, and reads the evidence once for each window. Until it is asked it costs
 * nothing. */
struct kv_lookup {
    struct kv_walk evidence;
    /* Changes the note of the row's key, for each row of the evidence. */
    void (*note)(const void *context, const struct kv_walk *w, const struct history_row *row, struct key_note *note);
    const void *context;
    struct key_notes notes; /* set its seed */

    struct history_place window_end; /* zero at first */
};

/* The note for the next row of *from, which has that place and key. Later calls must be for the
 * same row or later ones. It ends the validity of rows. */
int kv_lookup_ask(struct kv_lookup *q, const struct kv_walk *from, struct history_place place, struct view key,
                  struct key_note *out);
void kv_lookup_clear(struct kv_lookup *q);

#endif

/* search_rows.h -- selects the rows of a search of an archive in batches, the newest first. A row
 * has only the places of its lines, so the memory does not depend on the sizes of the values. */
#ifndef CTL_HISTORY_SEARCH_ROWS_H
#define CTL_HISTORY_SEARCH_ROWS_H

#include <stddef.h>
#include <stdint.h>

#include "ctl/history/search_query.h"
#include "ctl/history/timeline.h"
#include "ctl/io/spool.h"

enum row_unit { ROW_OF_CHANGE, ROW_OF_REVISION };

/* The location of the record that a change has replaced. */
enum previous_source {
    PREVIOUS_NONE,    /* the change has created the key */
    PREVIOUS_UNKNOWN, /* the archive lacks the record */
    PREVIOUS_IN_CHANGES,
    PREVIOUS_IN_SPOOL /* it was copied from a base backup, in the form of a change */
};

struct search_row {
    uint64_t revision;
    uint64_t number;         /* the matching changes of the revision before this one */
    struct line_place place; /* for a revision, that of its first matching change */

    /* For a revision: */
    uint32_t counts[CHANGE_KINDS];

    /* For a change: */
    uint64_t key_hash;
    enum previous_source source;
    struct line_place previous;
};

struct search_rows {
    struct timeline *timeline;
    const struct search_query *query;
    enum row_unit unit;

    /* The next batch has older changes than this one. */
    struct {
        size_t segment;
        uint64_t revision, number;
    } end;

    /* The batch. The timeline has no gap between its rows. */
    struct search_row *all;
    size_t count;
    size_t first_segment; /* that of its newest row */
};

void search_rows_init(struct search_rows *r, struct timeline *t, const struct search_query *q, enum row_unit unit);
/* Replaces the batch by the next one, of at most `wanted` rows. It is empty only at the end. */
void search_rows_select(struct search_rows *r, size_t wanted);
/* Finds the previous record for each change of the batch, in the earlier changes or in a base
 * backup. It appends those from a base backup to the spool. */
void search_rows_find_previous(struct search_rows *r, struct spool *spool);
void search_rows_clear(struct search_rows *r);

uint64_t search_rows_hash_key(struct view key);

#endif

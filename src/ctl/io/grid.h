/* grid.h -- lays out the cells of a table in columns, within the width of a terminal. */
#ifndef CTL_IO_GRID_H
#define CTL_IO_GRID_H

#include <limits.h>
#include <stddef.h>

#include "base/bytes.h"

#define GRID_COLUMNS_MAX 10
#define GRID_ANY_WIDTH   UINT_MAX

enum alignment {
    ALIGN_TEXT,  /* left-aligned, and truncated if the table is too wide */
    ALIGN_NUMBER /* right-aligned */
};

struct grid_column {
    enum alignment alignment;
    unsigned min_width; /* the minimum width, unless the table would then be too wide */
};

struct grid {
    unsigned column_count;
    struct grid_column columns[GRID_COLUMNS_MAX];
    /* The cells, row by row. Each is UTF-8 without control characters (visible.h), and ends with a
     * tab. */
    struct bytes cells;
};

/* Appends a line for each row, at most `width` terminal columns wide. */
void grid_append(struct bytes *out, const struct grid *grid, unsigned width);
/* Appends one line of UTF-8 without control characters, at most `width` terminal columns wide. */
void grid_append_line(struct bytes *out, struct view text, unsigned width);

#endif

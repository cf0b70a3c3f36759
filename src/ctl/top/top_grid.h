/* top_grid.h -- lays the cells of a table out in columns, within the width of a terminal. */
#ifndef CTL_TOP_TOP_GRID_H
#define CTL_TOP_TOP_GRID_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"

#define GRID_COLUMNS_MAX 10
#define GRID_ANY_WIDTH   UINT_MAX

enum alignment {
    ALIGN_TEXT,  /* to the left; it is cut if the table is too wide */
    ALIGN_NUMBER /* to the right */
};

struct grid_column {
    enum alignment alignment;
    unsigned least_width; /* as long as there is room */
};

struct grid {
    unsigned column_count;
    struct grid_column columns[GRID_COLUMNS_MAX];
    /* Row after row. A tab ends each cell, which has UTF-8 without controls (visible.h). */
    struct bytes cells;
};

/* Appends a line for each row, of at most `width` columns of a terminal. */
void grid_append(struct bytes *out, const struct grid *grid, unsigned width);
/* The same for one line of such text. */
void grid_append_line(struct bytes *out, struct view text, unsigned width);

#endif

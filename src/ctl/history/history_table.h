/* history_table.h -- the table that the subcommand history prints. A row is a line of /history in
 * raftd-http(7): one change, or the summary of a revision. */
#ifndef CTL_HISTORY_HISTORY_TABLE_H
#define CTL_HISTORY_HISTORY_TABLE_H

#include <jansson.h>
#include <stdbool.h>

#include "ctl/args/command_line.h"

enum history_rows {
    HISTORY_OF_KEY,   /* changes of one key, with "previous" */
    HISTORY_OF_KEYS,  /* the same of many keys, so each row names its key */
    HISTORY_SUMMARIES /* one row for each revision */
};

struct history_table {
    enum history_rows rows;
    bool with_diffs; /* below each change, in place of the beginning of its value */
    /* Zero at first. A later page may widen a column. */
    int revision_width, user_width, client_width;
};

/* Prints an array of rows, and before the first of all the headings. */
void history_table_print(struct history_table *table, const json_t *rows);
/* Prints a change that is yet to be made, from the "diff" of an undo's dry run. */
void history_table_print_planned(const struct arguments *args, const json_t *change);

#endif

/* history_table.h -- prints the table of raftctl history. Each row is a line from /history
 * (raftd-http(7)), which is either one change or the summary of a revision. */
#ifndef CTL_HISTORY_HISTORY_TABLE_H
#define CTL_HISTORY_HISTORY_TABLE_H

#include <jansson.h>

#include "ctl/args/arguments.h"

enum history_rows {
    HISTORY_OF_KEY,   /* changes of one key; each line also has the "previous" record */
    HISTORY_OF_KEYS,  /* changes of many keys, so each row also names its key */
    HISTORY_SUMMARIES /* one row for each revision */
};

struct history_table {
    const struct arguments *args; /* for -diff and -show-secrets */
    enum history_rows rows;
    /* The column widths, initially zero. Each call of history_table_print may widen them. */
    int revision_width, user_width, client_width;
};

/* Prints an array of rows. The headings are printed before the table's first row. */
void history_table_print(struct history_table *table, const json_t *rows);
/* Prints one change that an undo would make. `change` comes from the "diff" field in the response
 * to the undo's dry run. */
void history_table_print_planned(const struct arguments *args, const json_t *change);

#endif

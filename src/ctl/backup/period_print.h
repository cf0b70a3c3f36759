/* period_print.h -- prints the periods of an archive, for -list and -verify. */
#ifndef CTL_BACKUP_PERIOD_PRINT_H
#define CTL_BACKUP_PERIOD_PRINT_H

#include "ctl/archive_files/catalogue.h"

const char *period_explain_gap(enum gap_cause cause);

/* These print a part of a period's JSON object or of its table, to which -verify adds a result.
 * `width` is that of a column of revisions. */
void period_print_fields(const struct period *p);
void period_print_heading(int width);
void period_print_gap(const struct period *p);
void period_print_row(const struct period *p, int width);

void period_print_json(const struct period *p);
void period_print_table(const struct periods *periods);

#endif

/* from_archive.h -- raftctl backup with -archive, which contacts no server. The functions return
 * the exit status. */
#ifndef CTL_BACKUP_FROM_ARCHIVE_H
#define CTL_BACKUP_FROM_ARCHIVE_H

#include "ctl/archive_files/catalogue.h"
#include "ctl/args/arguments.h"

int from_archive_save(const struct arguments *args);
int from_archive_list(const struct arguments *args);

/* These print a period as -list does: the fields of its JSON object, or its lines of the table.
 * `width` is that of a column of revisions. */
void from_archive_print_fields(const struct period *p);
void from_archive_print_heading(int width);
void from_archive_print_gap(const struct period *p);
void from_archive_print_row(const struct period *p, int width);

#endif

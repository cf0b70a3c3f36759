/* from_archive.h -- raftctl backup with -archive, which contacts no server. The functions return
 * the exit status. */
#ifndef CTL_BACKUP_FROM_ARCHIVE_H
#define CTL_BACKUP_FROM_ARCHIVE_H

#include "ctl/args/arguments.h"

int from_archive_save(const struct arguments *args);
int from_archive_list(const struct arguments *args);

#endif

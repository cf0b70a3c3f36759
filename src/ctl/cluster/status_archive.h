/* status_archive.h -- prints a line of raftctl status for each archiver that has reported to a
 * member. Members are JSON objects, as described in status_table.h. */
#ifndef CTL_CLUSTER_STATUS_ARCHIVE_H
#define CTL_CLUSTER_STATUS_ARCHIVE_H

#include <jansson.h>

void status_print_archives(const json_t *members);

#endif

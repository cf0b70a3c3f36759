/* scheduled.h -- finds the scheduled backups that the members have made. */
#ifndef CTL_BACKUP_SCHEDULED_H
#define CTL_BACKUP_SCHEDULED_H

#include <jansson.h>

#include "ctl/ctl.h"

/* Returns the backups that match -before and -revision, newest first, in an array that the caller
 * releases. Each element is an item of GET /backups. Two added fields, "client" and "tls", say how
 * to reach a member that has the backup. If members share a backup directory, a file may appear
 * once for each of them. If a member does not list all its backups, it warns and sets *is_partial.
 * It exits if no member responds. */
json_t *scheduled_find(struct ctl *ctl, bool *is_partial);
/* Returns the backups of revisions below `revision` in the same form, each once. It only warns of
 * gaps. */
json_t *scheduled_find_older(struct ctl *ctl, uint64_t revision);
struct member_address scheduled_server(const json_t *backup);

#endif

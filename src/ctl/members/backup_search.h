/* backup_search.h -- finds the scheduled backups that the members have made. */
#ifndef CTL_MEMBERS_BACKUP_SEARCH_H
#define CTL_MEMBERS_BACKUP_SEARCH_H

#include <jansson.h>

#include "ctl/ctl.h"

/* Returns the backups that match -before and -revision, newest first, in an array that the caller
 * releases. Each element is an item of GET /backups. Two added fields, "client" and "tls", say how
 * to reach a member that has the backup. If members share a backup directory, a file may appear
 * once for each of them. If a member does not list all its backups, it warns and sets *is_partial.
 * It exits if no member responds. */
json_t *backup_search_all(struct ctl *ctl, bool *is_partial);
/* Returns the backups of revisions below `revision` in the same form, each once. It only warns of
 * gaps. */
json_t *backup_search_older(struct ctl *ctl, uint64_t revision);
/* Returns whether element `i` of such an array is the same file as the one before it. */
bool backup_search_repeats(const json_t *backups, size_t i);
struct member_address backup_search_server(const json_t *backup);

#endif

/* scheduled.h -- finds the backups that the members have made by schedule. */
#ifndef CTL_BACKUP_SCHEDULED_H
#define CTL_BACKUP_SCHEDULED_H

#include <jansson.h>

#include "ctl/ctl.h"

/* Those that -before and -revision allow, the newest first, for the caller to release. Each is an
 * item of GET /backups, with the "client" and "tls" of a server that has it; a file in a shared
 * directory may come several times. It warns of members that do not answer, and ends the process if
 * none does. */
json_t *scheduled_find(struct ctl *ctl);
struct member_address scheduled_server(const json_t *backup);

#endif

/* member_progress.h -- shows on a terminal how far a member has got with a backup or a restore,
 * while no bytes are being transferred. The functions serve as http_request.while_waiting. */
#ifndef CTL_BACKUP_MEMBER_PROGRESS_H
#define CTL_BACKUP_MEMBER_PROGRESS_H

#include "ctl/client/http.h"

void member_progress_of_backup(const struct http_server *server, struct progress *line);
void member_progress_of_restore(const struct http_server *server, struct progress *line);

#endif

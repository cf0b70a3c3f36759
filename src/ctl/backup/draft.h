/* draft.h -- a backup that is being written beside the user's file. It gets that file's name only
 * when it is whole and on the disk, so an older backup survives every failure. After an error,
 * these functions remove the draft, and exit with EXIT_LOCAL_ERROR. */
#ifndef CTL_BACKUP_DRAFT_H
#define CTL_BACKUP_DRAFT_H

#include <limits.h>
#include <stdio.h>

#include "base/bytes.h"
#include "ctl/io/progress.h"

struct backup_draft {
    char path[PATH_MAX];
    FILE *file;
    struct progress progress;
};

void backup_draft_open(struct backup_draft *draft, const char *target);
/* It can be the callback that receives a streamed HTTP response (client/http.h). */
void backup_draft_append(void *draft, struct view piece);
void backup_draft_commit(struct backup_draft *draft, const char *target);
void backup_draft_discard(struct backup_draft *draft);
/* Ends the process after a system call on the file `name` has failed. */
_Noreturn void backup_draft_fail(struct backup_draft *draft, const char *name);

#endif

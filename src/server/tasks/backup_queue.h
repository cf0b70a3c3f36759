/* backup_queue.h -- the backups that -backup-command has yet to upload, and their order.
 *
 * New files come first, the oldest of them first. Files that have failed take turns after them, so
 * that none blocks another. Only `sent` survives a restart: files above it are uploaded again. */
#ifndef SERVER_TASKS_BACKUP_QUEUE_H
#define SERVER_TASKS_BACKUP_QUEUE_H

#include "store/backup_directory.h"

struct backup_upload {
    struct backup_name name;
    bool is_done;
    uint64_t failure; /* the number of its last failure among those of all files; 0: none */
};

struct backup_queue {
    struct backup_upload *all; /* free it */
    size_t count;
    uint64_t failures;
    /* Serial numbers. */
    uint64_t sent; /* no file up to this one is waiting; 0 before the first upload */
    uint64_t highest_done, highest_failed;
};

/* Adds the new files of `own`, and drops those that are gone. It omits the empty backups from
 * before the first with data: after a reinstall they would pass for the newest in the bucket. */
void backup_queue_update(struct backup_queue *q, const struct backup_directory *f, const struct backup_files *own);
/* NULL: none is waiting. The pointer is valid until the next update. */
struct backup_upload *backup_queue_next(struct backup_queue *q);
void backup_queue_succeeded(struct backup_queue *q, struct backup_upload *upload);
void backup_queue_failed(struct backup_queue *q, struct backup_upload *upload);
/* A failure lasts until its file is uploaded or, if the file is gone, a later one. */
bool backup_queue_has_failure(const struct backup_queue *q);

#endif

/* backup_queue.h -- the queue of backups that -backup-command has yet to upload.
 *
 * A requested or urgent file is uploaded first, and the others as base/upload_retries.h decides.
 * Each file has an increasing serial number. Only one number survives a restart: backup_queue.sent,
 * up to which all files are done. After a restart, every file with a higher number is uploaded,
 * even if it was uploaded before. */
#ifndef SERVER_TASKS_BACKUP_QUEUE_H
#define SERVER_TASKS_BACKUP_QUEUE_H

#include "base/upload_retries.h"
#include "store/backup_directory.h"

struct backup_upload {
    struct backup_name name;
    bool is_done;
    bool precedes_data; /* an empty backup that is queued only because it was requested */
    struct upload_failures failures;
};

struct backup_queue {
    struct backup_upload *all; /* the queue's owner frees this array */
    size_t count;
    struct upload_retries retries;
    bool has_had_data; /* some backup has had keys or users, as of the last update */
    /* The fields of this group are serial numbers of files. */
    /* An uploaded file, before which no file awaits upload. It is 0 until a backup with data has
     * been uploaded. */
    uint64_t sent;
    uint64_t requested, urgent; /* set by the queue's owner; 0: none */
    uint64_t highest_done, highest_failed;
};

/* Updates the queue from `own`, the list of this member's backup files: adds new files, and drops
 * those that no longer exist. Until there has been a backup with data, an empty backup is queued
 * only if it is requested. Otherwise a reinstalled member would upload an empty backup, which would
 * appear to be the newest at the destination. */
void backup_queue_update(struct backup_queue *q, const struct backup_directory *f, const struct backup_files *own);
/* Returns the next file to upload, or NULL if none is waiting. The pointer is valid until the next
 * update. *due_ms is the time from which the file may be uploaded, or UINT64_MAX without one. */
struct backup_upload *backup_queue_next(const struct backup_queue *q, uint64_t *due_ms);
bool backup_queue_contains(const struct backup_queue *q, uint64_t serial);
void backup_queue_succeeded(struct backup_queue *q, struct backup_upload *upload);
void backup_queue_failed(struct backup_queue *q, struct backup_upload *upload, uint64_t pause_max_ms);
/* Returns whether a failure is unresolved. A failure is resolved when its file is uploaded or, if
 * the file no longer exists, when a later file is uploaded. */
bool backup_queue_has_failure(const struct backup_queue *q);

#endif

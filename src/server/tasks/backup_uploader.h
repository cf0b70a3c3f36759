/* backup_uploader.h -- the backup task's part that keeps a copy off site. It runs -backup-command
 * for one file after the other (backup_queue.h), and decides when the destination needs a new file
 * although the store is unchanged.
 *
 * Without -backup-command it never has work. Its functions may block, so they must be called
 * without the mutex, except for those that take a const pointer. */
#ifndef SERVER_TASKS_BACKUP_UPLOADER_H
#define SERVER_TASKS_BACKUP_UPLOADER_H

#include "base/backup_command.h"
#include "base/err.h"
#include "base/upload_destination.h"
#include "raft/raft.h"
#include "server/state/backup_schedule.h"
#include "server/tasks/backup_queue.h"
#include "store/backup_directory.h"

struct options;

/* One moment on both clocks. */
struct backup_clocks {
    raft_time now;
    uint64_t wall_ms;
};

struct backup_uploader {
    const struct backup_directory *directory;
    struct backup_command command;
    struct upload_destination watch;
    raft_time every_ms; /* -backup-every */
    struct backup_queue queue;
    bool is_queue_stale;           /* the directory may have a file that the queue lacks */
    struct backup_upload *sending; /* in the queue; NULL: the last step found none */
    raft_time due_at;              /* if it found none, when to look again */
    struct backup_name newest;     /* the newest upload; its serial is 0 if there is none */

    uint64_t destination, elsewhere, written_ms; /* as in struct backup_sent */
    bool needs_new_file;                         /* the next backup must not be skipped */
    raft_time refresh_at;                        /* when the newest file is UPLOAD_REFRESH_MS old */
    /* After a refresh, the wall clock is ignored for a while, so that a clock that jumps back and
     * forth causes no flood. */
    raft_time trusts_wall_at;
};

void backup_uploader_init(struct backup_uploader *u, const struct backup_directory *f, const struct options *o);
void backup_uploader_clear(struct backup_uploader *u); /* also kills the command */
/* Loads the state from before the start. `own` has this member's files. */
void backup_uploader_resume(struct backup_uploader *u, const struct backup_files *own, struct backup_clocks at);

/* Sets `needs_new_file` if the destination has changed, or if the weekly refresh is due. */
void backup_uploader_review(struct backup_uploader *u, struct backup_clocks at);
/* Notes a new backup, which ends the pause after a failure. If it was needed, it is uploaded before
 * the files that are waiting. */
void backup_uploader_add(struct backup_uploader *u, const struct backup_name *name, struct backup_clocks at);

/* Starts the command for the next file of `own`. Returns 0 if none is due, and ERR_AGAIN if the
 * command runs. */
enum err backup_uploader_start(struct backup_uploader *u, const struct backup_files *own, struct why *why);
/* Returns ERR_AGAIN while the command runs, and then its result. */
enum err backup_uploader_poll(struct backup_uploader *u, struct why *why);

bool backup_uploader_has_command(const struct backup_uploader *u);
/* Returns the serial number of the file for which the command is running, or 0. */
uint64_t backup_uploader_running(const struct backup_uploader *u);
/* Returns whether there is a command, and all backups so far have been empty. */
bool backup_uploader_awaits_data(const struct backup_uploader *u);
struct service_uploads backup_uploader_status(const struct backup_uploader *u);

#endif

/* backup_schedule.h -- when this member makes its next backup, and how the last ones went.
 *
 * The schedule is on the monotonic clock. The wall clock only tells, once after a start, how old
 * the newest file is. The backup task does the work (tasks/backup_task.c). */
#ifndef SERVER_STATE_BACKUP_SCHEDULE_H
#define SERVER_STATE_BACKUP_SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "raft/raft.h"
#include "server/service/service.h"

struct shared;

/* A time that may lie before the start of the monotonic clock. */
struct backup_age {
    uint64_t ms;
    raft_time as_of;
};

/* Work that is repeated after a failure, with pauses that double. */
struct backup_attempts {
    raft_time next_at;
    raft_time pause_ms; /* after the last failure; 0: the last attempt has succeeded */
    uint64_t failures;  /* since the start */
};

/* All zero without -backup-dir. The backup task writes it. */
struct backup_schedule {
    raft_time every_ms;
    raft_time owed_from; /* when the next backup is or was due, whatever has failed since */
    struct backup_attempts writing, sending;

    uint64_t count; /* of this member's files */
    uint64_t newest_time_ms, newest_revision;
    uint64_t oldest_time_ms, oldest_revision;
    struct backup_age made;    /* of the newest */
    struct backup_age checked; /* since it was made, or found to be current; else since the start */
};

void backup_schedule_init(struct backup_schedule *b, raft_time now, raft_time every_ms);
/* After a start the newest file has that age. */
void backup_schedule_resume(struct backup_schedule *b, raft_time now, uint64_t age_ms);
/* The newest file has what the store had at `began`. */
void backup_schedule_met(struct backup_schedule *b, raft_time began);
void backup_schedule_failed(const struct backup_schedule *b, raft_time now, struct backup_attempts *attempts);

/* Why a backup of this member's store would not show the cluster's present; NULL: it would. */
const char *backup_schedule_obstacle(const struct shared *s);

struct service_backups backup_schedule_status(const struct backup_schedule *b, raft_time now);
void backup_schedule_add_condition(const struct shared *s, raft_time now, struct conditions *out);

#endif

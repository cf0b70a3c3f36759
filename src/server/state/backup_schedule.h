/* backup_schedule.h -- tracks when this member's next backup is due, and the results of the last
 * ones.
 *
 * The schedule uses the monotonic clock. The wall clock is used only once after startup, to
 * determine the age of the newest file. The backup task does the work (tasks/backup_task.c). */
#ifndef SERVER_STATE_BACKUP_SCHEDULE_H
#define SERVER_STATE_BACKUP_SCHEDULE_H

#include <stdint.h>

#include "base/err.h"
#include "raft/raft.h"
#include "server/service/condition.h"
#include "server/service/service_types.h"

struct shared;

/* The time of a past event, which happened `ms` milliseconds before `as_of`. A raft_time cannot
 * represent it, because the event may precede the start of the monotonic clock. */
struct backup_age {
    uint64_t ms;
    raft_time as_of;
};

/* The state of work that is retried after a failure, with exponential backoff. */
struct backup_attempts {
    raft_time next_at;
    raft_time pause_ms; /* the pause after the last failure; 0 if the last attempt succeeded */
    uint64_t failures;  /* since the member started */
};

/* The schedule, which the backup task updates. All fields are 0 if -backup-dir is not set. */
struct backup_schedule {
    raft_time every_ms;
    /* When the next backup is or was due. Failed attempts and extra backups do not move it. */
    raft_time owed_from;
    struct backup_attempts writing, sending;
    raft_time review_at; /* when the task next checks whether the uploads need a new backup */

    uint64_t count; /* the number of this member's backup files */
    uint64_t newest_time_ms, newest_revision;
    uint64_t oldest_time_ms, oldest_revision;
    struct service_uploads uploads;
    struct backup_age made; /* the age of the newest file */
    /* The time since the newest file was written, or since a check last found that it still has the
     * same data as the store. If there is no file, this is the time since the member started. */
    struct backup_age checked;

    /* Clients' requests have the ids after `base_id`, up to `last_id`. The base is random, so that
     * an id from before a restart is not mistaken for a new one. The task serves one request at a
     * time, always the last. Its backup is recent enough for all earlier requests too. */
    uint64_t base_id, last_id;
    struct backup_request active; /* its id is 0 if there is none */
    struct backup_request ended;  /* the last that has ended */
};

void backup_schedule_init(struct backup_schedule *b, raft_time now, raft_time every_ms, uint64_t random);
/* Resumes the status after startup. `age_ms` is the age of the newest file. */
void backup_schedule_resume(struct backup_schedule *b, raft_time now, uint64_t age_ms);
/* Resumes the schedule. `age_ms` is the age of the newest file that is not an extra backup. */
void backup_schedule_resume_interval(struct backup_schedule *b, raft_time now, uint64_t age_ms);
bool backup_schedule_is_due(const struct backup_schedule *b, raft_time now);
/* Records that the newest file is up to date. If a backup was due, the next interval begins.
 * `began` is the time at which the store had the same content as that file. */
void backup_schedule_met(struct backup_schedule *b, raft_time began);
void backup_schedule_failed(const struct backup_schedule *b, raft_time now, struct backup_attempts *attempts);

/* Makes a backup due at once, even during the pause after a failure. Returns the request's id. */
uint64_t backup_schedule_request(struct backup_schedule *b, raft_time now);
/* Returns whether there is a request that the task can take up. */
bool backup_schedule_has_request(const struct backup_schedule *b);
/* Makes that request the active one. */
void backup_schedule_begin_request(struct backup_schedule *b);
/* Ends the active request. `failure` is NULL if it has succeeded. */
void backup_schedule_end_request(struct backup_schedule *b, const struct why *failure);
struct backup_request backup_schedule_find_request(const struct backup_schedule *b, uint64_t id);

struct service_backups backup_schedule_status(const struct backup_schedule *b, raft_time now);
void backup_schedule_add_condition(const struct shared *s, raft_time now, struct conditions *out);

#endif

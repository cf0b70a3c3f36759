/* backup_task.c -- the task that makes scheduled backups (state/backup_schedule.h), removes the
 * expired, and hands each to -backup-command.
 *
 * The directory is its only memory across a start, and is reread for each step: an operator or
 * the command may remove files. The command runs beside the steps (backup_uploader.h). */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/logger.h"
#include "base/options.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/backup_uploader.h"
#include "server/tasks/limits.h"
#include "store/backup_directory.h"
#include "store/kv/kv_store.h"

enum backup_task_step {
    BACKUP_TASK_WAIT,   /* for a cluster, or for the end of an obstacle */
    BACKUP_TASK_RESUME, /* finds the backups from before the start */
    BACKUP_TASK_REVIEW, /* checks whether the uploads need a backup ahead of the schedule */
    BACKUP_TASK_WRITE,
    BACKUP_TASK_SEND /* starts the command, or looks at it */
};

struct backup_task_job {
    struct task_context c;
    struct backup_directory directory;
    bool has_resumed;
    uint64_t last_serial; /* the highest that was seen */
    struct backup_retention retention;
    raft_time may_make_room_at, may_make_extra_room_at;
    struct backup_uploader uploader;
    raft_index empty_at; /* the last index at which a review has found the store empty */

    enum backup_task_step step;
    struct backup_clocks began;
    bool is_requested; /* the step serves the active request of the schedule */
    bool is_due;       /* the interval has passed */
    raft_index applied;
    bool has_users;             /* as of `applied` */
    bool has_first_data;        /* the review has found data, and all backups are empty */
    struct backup_files own;    /* as of the last step that could list them */
    struct backup_name written; /* its serial is 0 if the step has written none */
    bool is_current;            /* the newest has what the store had at `began` */
    enum err err;
    struct why why;
};

static void backup_task_init(void *job)
{
    struct backup_task_job *j = job;
    const struct options *o = j->c.options;

    j->directory = (struct backup_directory){.path = o->backup_dir, .cancel = j->c.cancel};
    j->retention = (struct backup_retention){.recent = o->backup_keep,
                                             .days = o->backup_keep_daily,
                                             .weeks = o->backup_keep_weekly,
                                             .every_ms = o->backup_every_ms,
                                             .revision = UINT64_MAX};
    backup_uploader_init(&j->uploader, &j->directory, o);
}

static void backup_task_clear(void *job)
{
    struct backup_task_job *j = job;

    backup_uploader_clear(&j->uploader);
    free(j->own.all);
}

/* A backup waits for a deferred commit, which is due at the same time (commit_policy.c). */
static raft_time writing_due(const struct shared *s)
{
    return s->store.deferred > s->store.published ? RAFT_NEVER : s->backups.writing.next_at;
}

static raft_time backup_task_due(const struct shared *s, unsigned)
{
    if (shared_is_ending(s))
        return RAFT_NEVER;
    return MIN(writing_due(s), MIN(s->backups.sending.next_at, s->backups.review_at));
}

static enum backup_task_step choose_step(const struct shared *s, raft_time now, const struct backup_task_job *j)
{
    if (s->self.cluster == 0)
        return BACKUP_TASK_WAIT;
    if (!j->has_resumed)
        return BACKUP_TASK_RESUME;
    if (s->backups.review_at <= now)
        return BACKUP_TASK_REVIEW;
    /* The one that has waited longer, so that neither keeps the other from its turn. */
    if (s->backups.sending.next_at <= MIN(now, writing_due(s)))
        return BACKUP_TASK_SEND;
    return availability_for(s, USE_BACKUP) == SERVICE_OK ? BACKUP_TASK_WRITE : BACKUP_TASK_WAIT;
}

static void backup_task_take(struct shared *s, raft_time now, void *job)
{
    struct backup_task_job *j = job;

    j->step = choose_step(s, now, j);
    j->began.now = now;
    j->is_requested = j->step == BACKUP_TASK_WRITE && backup_schedule_has_request(&s->backups);
    if (j->is_requested)
        backup_schedule_begin_request(&s->backups);
    j->is_due = backup_schedule_is_due(&s->backups, now);
    j->applied = s->store.applied;
    j->has_users = auth_metadata_is_used(&s->store.metadata.auth);
    j->retention.requested = s->backups.active.name.serial;
    j->directory.cluster = s->self.cluster;
    memcpy(j->directory.member, s->self.name, sizeof j->directory.member);
}

/* ---- work ---- */

/* NULL: there is none. */
static struct backup_file *newest_file_of(const struct backup_task_job *j)
{
    const size_t end = backup_retention_end(&j->own, j->retention.revision);

    if (j->own.count == 0)
        return NULL;
    return &j->own.all[(end > 0 ? end : j->own.count) - 1];
}

static const struct backup_name *newest_of(const struct backup_task_job *j)
{
    const struct backup_file *newest = newest_file_of(j);

    return newest != NULL ? &newest->name : NULL;
}

static const struct backup_name *newest_scheduled_of(const struct backup_task_job *j)
{
    for (size_t i = backup_retention_end(&j->own, j->retention.revision); i-- > 0;)
        if (!j->own.all[i].is_extra)
            return &j->own.all[i].name;
    return NULL;
}

/* The oldest with keys, or else the newest. */
static const struct backup_name *oldest_of(const struct backup_task_job *j)
{
    for (size_t i = 0; i < j->own.count; i++)
        if (j->own.all[i].name.keys > 0)
            return &j->own.all[i].name;
    return newest_of(j);
}

static enum err list(struct backup_task_job *j)
{
    struct backup_files own;
    const enum err err = backup_directory_list_own(&j->directory, &own, &j->why);

    if (err != 0)
        return err;
    free(j->own.all);
    j->own = own;
    for (size_t i = 0; i < own.count; i++)
        j->last_serial = MAX(j->last_serial, own.all[i].name.serial);
    return 0;
}

static enum err resume(struct backup_task_job *j)
{
    enum err err = backup_directory_prepare(&j->directory, &j->why);

    if (err == 0)
        err = list(j);
    if (err != 0)
        return err;
    backup_uploader_resume(&j->uploader, &j->own, j->began);
    j->last_serial = MAX(j->last_serial, MAX(j->uploader.queue.sent, j->uploader.elsewhere));
    return 0;
}

static void review(struct backup_task_job *j)
{
    struct kv_stats stats;

    backup_uploader_review(&j->uploader, j->began);
    if (!backup_uploader_awaits_data(&j->uploader) || j->applied == j->empty_at)
        return;
    if (kv_store_stats(j->c.kv, &stats) != 0)
        return;
    j->has_first_data = stats.applied_keys > 0 || j->has_users;
    if (!j->has_first_data)
        j->empty_at = j->applied;
}

/* Once in an interval: if snapshots of the file system keep the space, or another program takes it,
 * the retries must not use up the backups. */
static bool make_room(struct backup_task_job *j, const struct backup_order *order)
{
    raft_time *allowed_at = order->is_extra ? &j->may_make_extra_room_at : &j->may_make_room_at;
    size_t removed = 0;

    if (j->began.now < *allowed_at)
        return false;
    removed = backup_directory_free_space(&j->directory, order, &j->retention, &j->own);
    if (removed == 0)
        return false;
    *allowed_at = j->began.now + j->c.options->backup_every_ms;
    log_warn("backups removed early, since the disk of -backup-dir is full: removed=%zu left=%zu", removed,
             j->own.count);
    return true;
}

static bool has_current_content(const struct backup_task_job *j, const struct backup_name *name)
{
    if (name == NULL)
        return false;
    return backup_directory_is_current(&j->directory, name, j->c.kv, auth_mode_of_options(j->c.options));
}

static bool is_owed_to_schedule(const struct backup_task_job *j)
{
    return j->is_due && !has_current_content(j, newest_scheduled_of(j));
}

static enum err add_backup(struct backup_task_job *j)
{
    const struct options *o = j->c.options;
    struct backup_order order = {
        .kv = j->c.kv,
        .datadir = o->datadir,
        .auth = auth_mode_of_options(o),
        .to_grow = o->log_max_size + o->history_size,
        .serial = j->last_serial + 1,
        .wall_ms = j->began.wall_ms,
        .is_extra = !is_owed_to_schedule(j),
    };
    struct backup_name name;
    enum err err = backup_directory_add(&j->directory, &order, &name, &j->why);

    if (err == ERR_NO_SPACE && make_room(j, &order))
        err = backup_directory_add(&j->directory, &order, &name, &j->why);
    if (err != 0)
        return err;
    j->last_serial = name.serial;
    j->retention.revision = name.revision;
    j->written = name;
    if (j->is_requested)
        j->uploader.queue.requested = name.serial;
    backup_uploader_add(&j->uploader, &name, j->began);
    log_info("backup written: revision=%" PRIu64 " keys=%" PRIu64 " file=%s", name.revision, name.keys,
             backup_name_format(&name).text);
    return list(j);
}

static bool needs_backup(const struct backup_task_job *j)
{
    const struct backup_name *newest = newest_of(j);

    if (newest == NULL)
        return true;
    /* An old directory was copied back, and its saved number would mark this backup as uploaded. */
    if (backup_uploader_has_command(&j->uploader) && newest->serial < j->uploader.queue.sent)
        return true;
    return !has_current_content(j, newest);
}

static enum err write_if_needed(struct backup_task_job *j)
{
    struct kv_position store;
    enum err err = backup_directory_prepare(&j->directory, &j->why);

    if (err == 0)
        err = list(j);
    if (err != 0)
        return err;
    if (kv_store_position(j->c.kv, &store) == 0) /* else add_backup reports the error */
        j->retention.revision = store.metadata.store_revision;
    j->retention.in_use = backup_uploader_running(&j->uploader);
    backup_uploader_review(&j->uploader, j->began); /* so that one file serves all purposes */

    const bool is_forced = j->is_requested || j->uploader.needs_new_file;
    if (is_forced || needs_backup(j))
        err = add_backup(j);
    else if (newest_file_of(j)->is_extra && is_owed_to_schedule(j))
        err = backup_directory_promote(&j->directory, newest_file_of(j), &j->why);
    if (err != 0)
        return err;
    j->is_current = true;
    if (is_forced)
        backup_directory_drop_repeat(&j->directory, &j->retention, j->c.kv, auth_mode_of_options(j->c.options),
                                     &j->own);
    return backup_directory_prune(&j->directory, &j->retention, &j->own, &j->why);
}

/* 0: the command has succeeded, or no file is due. ERR_AGAIN: the command runs. */
static enum err run_command(struct backup_task_job *j)
{
    enum err err = 0;

    if (backup_uploader_running(&j->uploader) != 0)
        return backup_uploader_poll(&j->uploader, &j->why);
    j->uploader.sending = NULL;
    err = list(j);
    return err == 0 ? backup_uploader_start(&j->uploader, &j->own, &j->why) : err;
}

static void backup_task_work(void *job)
{
    struct backup_task_job *j = job;

    j->began.wall_ms = clock_wall_ms();
    j->written.serial = 0;
    j->is_current = false;
    j->has_first_data = false;
    switch (j->step) {
    case BACKUP_TASK_WAIT:
        break;
    case BACKUP_TASK_RESUME:
        j->err = resume(j);
        break;
    case BACKUP_TASK_REVIEW:
        review(j);
        break;
    case BACKUP_TASK_WRITE:
        j->err = write_if_needed(j);
        break;
    case BACKUP_TASK_SEND:
        j->err = run_command(j);
        break;
    }
}

/* ---- results ---- */

static void note_files(struct backup_schedule *b, const struct backup_task_job *j)
{
    const struct backup_name *newest = newest_of(j), *oldest = oldest_of(j);

    b->count = j->own.count;
    b->newest_time_ms = newest != NULL ? newest->time_ms : 0;
    b->newest_revision = newest != NULL ? newest->revision : 0;
    b->oldest_time_ms = oldest != NULL ? oldest->time_ms : 0;
    b->oldest_revision = oldest != NULL ? oldest->revision : 0;
    b->uploads = backup_uploader_status(&j->uploader);
}

static void wake_command(struct backup_schedule *b, raft_time now, const struct backup_task_job *j)
{
    if (backup_uploader_has_command(&j->uploader))
        b->sending.next_at = MIN(b->sending.next_at, now);
}

static const char *remedy_for(enum err err)
{
    if (err == ERR_NO_SPACE)
        return advice("free space there, or move -backup-dir to a larger, separate disk");
    if (err == ERR_CORRUPT)
        return "see raftd-recovery(7), DATA CORRUPTION";
    return advice("check -backup-dir and its disk");
}

static void note_failure(struct shared *s, raft_time now, const struct backup_task_job *j)
{
    struct backup_schedule *b = &s->backups;

    backup_schedule_failed(b, now, &b->writing);
    if (!backup_schedule_is_due(b, now)) /* an extra backup must not delay the schedule */
        b->writing.next_at = MIN(b->writing.next_at, b->owed_from);
    conditions_raise(&s->conditions, CONDITION_BACKUP_FAILS, "%.300s; %s", j->why.text, remedy_for(j->err));
    log_warn("a scheduled backup has failed: error=\"%s\"", j->why.text);
}

static void note_success(struct shared *s)
{
    s->backups.writing.pause_ms = 0;
    conditions_clear(&s->conditions, CONDITION_BACKUP_FAILS);
}

static void backup_task_resumed(struct shared *s, raft_time now, struct backup_task_job *j)
{
    const struct backup_name *newest = newest_of(j), *scheduled = newest_scheduled_of(j);
    const uint64_t wall_ms = roundup(j->began.wall_ms, 1000); /* as in names */

    if (j->err != 0) {
        note_failure(s, now, j);
        return;
    }
    j->has_resumed = true;
    if (backup_uploader_has_command(&j->uploader))
        s->backups.review_at = now + BACKUP_REVIEW_MS;
    note_success(s);
    wake_command(&s->backups, now, j);
    /* A file from the future tells nothing: one of the two clocks was wrong. */
    if (newest != NULL && newest->time_ms <= wall_ms)
        backup_schedule_resume(&s->backups, now, wall_ms - newest->time_ms);
    if (scheduled != NULL && scheduled->time_ms <= wall_ms)
        backup_schedule_resume_interval(&s->backups, now, wall_ms - scheduled->time_ms);
}

static void backup_task_wrote(struct shared *s, raft_time now, const struct backup_task_job *j)
{
    char reason[KV_REASON_MAX];

    if (j->written.serial != 0) {
        s->backups.made = (struct backup_age){.as_of = j->began.now};
        wake_command(&s->backups, now, j);
    }
    if (j->is_current)
        backup_schedule_met(&s->backups, j->began.now);
    if (j->err == ERR_CORRUPT)
        integrity_found_corruption(s, view_of(NULL, 0), reason, sizeof reason);
    if (j->err == 0)
        note_success(s);
    else if (j->err != ERR_STOPPED)
        note_failure(s, now, j);
}

static void backup_task_sent(struct shared *s, raft_time now, const struct backup_task_job *j)
{
    const struct backup_upload *upload = j->uploader.sending;
    struct backup_attempts *sending = &s->backups.sending;

    if (j->err == ERR_AGAIN) {
        sending->next_at = now + BACKUP_COMMAND_POLL_MS;
    } else if (j->err != 0) {
        backup_schedule_failed(&s->backups, now, sending);
        if (upload != NULL) /* the uploader has its own pauses */
            sending->next_at = now;
        conditions_raise(&s->conditions, CONDITION_BACKUP_COMMAND_FAILS,
                         "-backup-command %.320s; fix it, and it will be run for the missed backups", j->why.text);
        log_warn("-backup-command has failed: error=\"%s\" file=%s", j->why.text,
                 upload != NULL ? backup_name_format(&upload->name).text : "-");
    } else {
        sending->next_at = upload != NULL ? now : j->uploader.due_at;
        sending->pause_ms = 0;
        if (!backup_queue_has_failure(&j->uploader.queue))
            conditions_clear(&s->conditions, CONDITION_BACKUP_COMMAND_FAILS);
    }
}

/* ---- the results for a client's request ---- */

static void request_note_resume(struct shared *s, const struct backup_task_job *j)
{
    if (j->err == 0 || !backup_schedule_has_request(&s->backups))
        return;
    backup_schedule_begin_request(&s->backups);
    backup_schedule_end_request(&s->backups, &s->conditions.messages[CONDITION_BACKUP_FAILS]);
}

static void request_note_write(struct shared *s, const struct backup_task_job *j)
{
    struct backup_schedule *b = &s->backups;

    if (!j->is_requested)
        return;
    b->active.name = j->written;
    if (j->written.serial == 0 && j->err == ERR_STOPPED)
        backup_schedule_end_request(b, &(struct why){"the member is stopping"});
    else if (j->written.serial == 0)
        backup_schedule_end_request(b, &s->conditions.messages[CONDITION_BACKUP_FAILS]);
    else if (backup_uploader_has_command(&j->uploader))
        b->active.state = BACKUP_REQUEST_UPLOADING;
    else
        backup_schedule_end_request(b, NULL);
}

static void request_note_upload(struct shared *s, const struct backup_task_job *j)
{
    const struct backup_uploader *u = &j->uploader;
    struct backup_schedule *b = &s->backups;

    if (b->active.state != BACKUP_REQUEST_UPLOADING)
        return;

    const bool is_its_file = u->sending != NULL && u->sending->name.serial == b->active.name.serial;
    const bool is_listing_failed = u->sending == NULL && j->err != 0;
    if (is_its_file && j->err == ERR_AGAIN)
        return;
    if (is_its_file && j->err == 0)
        backup_schedule_end_request(b, NULL);
    else if (is_its_file || is_listing_failed)
        backup_schedule_end_request(b, &s->conditions.messages[CONDITION_BACKUP_COMMAND_FAILS]);
    else if (!u->is_queue_stale && !backup_queue_contains(&u->queue, b->active.name.serial))
        backup_schedule_end_request(b, &(struct why){"the file was removed before its upload"});
}

/* ---- after each step ---- */

/* Only a request ends the pause after a failure. */
static bool is_backup_wanted_early(const struct backup_schedule *b, const struct backup_task_job *j)
{
    if (backup_schedule_has_request(b))
        return true;
    if (b->writing.pause_ms != 0)
        return false;
    return j->uploader.needs_new_file || j->has_first_data;
}

static void backup_task_done(struct shared *s, raft_time now, void *job)
{
    struct backup_task_job *j = job;

    note_files(&s->backups, j);
    switch (j->step) {
    case BACKUP_TASK_WAIT:
        s->backups.writing.next_at = now + BACKUP_TASK_WAIT_MS;
        return;
    case BACKUP_TASK_RESUME:
        backup_task_resumed(s, now, j);
        request_note_resume(s, j);
        break;
    case BACKUP_TASK_REVIEW:
        s->backups.review_at = now + BACKUP_REVIEW_MS;
        break;
    case BACKUP_TASK_WRITE:
        backup_task_wrote(s, now, j);
        request_note_write(s, j);
        break;
    case BACKUP_TASK_SEND:
        backup_task_sent(s, now, j);
        request_note_upload(s, j);
        break;
    }
    if (is_backup_wanted_early(&s->backups, j))
        s->backups.writing.next_at = MIN(s->backups.writing.next_at, now);
}

const struct task_ops backup_task_ops = {
    .name = "backup",
    .job_size = sizeof(struct backup_task_job),
    .init = backup_task_init,
    .clear = backup_task_clear,
    .due = backup_task_due,
    .take = backup_task_take,
    .work = backup_task_work,
    .done = backup_task_done,
};

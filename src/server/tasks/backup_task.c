/* backup_task.c -- the task that makes scheduled backups (state/backup_schedule.h), removes the
 * expired, and hands each to -backup-command.
 *
 * The directory is its only memory across a start, and is reread for each step: an operator or
 * the command may remove files. The command runs beside the steps, for one file after the other
 * (backup_queue.h). */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/advice.h"
#include "base/backup_command.h"
#include "base/clock.h"
#include "base/logger.h"
#include "base/options.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/backup_queue.h"
#include "server/tasks/limits.h"
#include "store/backup_directory.h"
#include "store/kv/kv_store.h"

enum backup_task_step {
    BACKUP_TASK_WAIT,   /* for a cluster, or for the end of an obstacle */
    BACKUP_TASK_RESUME, /* finds the backups from before the start */
    BACKUP_TASK_WRITE,
    BACKUP_TASK_SEND /* starts the command, or looks at it */
};

struct backup_task_job {
    struct task_context c;
    struct backup_directory directory;
    bool has_resumed;
    uint64_t last_serial; /* the highest that was seen */
    struct backup_retention retention;
    raft_time may_make_room_at;
    struct backup_queue queue;
    bool has_new_file; /* which the queue does not know yet */
    struct backup_command command;
    struct backup_upload *sending; /* in the queue; NULL: the last step found none */
    struct backup_name uploaded;   /* the newest; its serial is 0 if there is none */

    enum backup_task_step step;
    raft_time began;
    uint64_t wall_ms;        /* at that moment */
    struct backup_files own; /* as of the last step that could list them */
    bool has_written;
    bool is_current; /* the newest has what the store had at `began` */
    int err;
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
    j->command.program = o->backup_command;
    j->command.limit_ms = MAX(o->backup_every_ms, BACKUP_COMMAND_LIMIT_MIN_MS);
}

static void backup_task_clear(void *job)
{
    struct backup_task_job *j = job;

    backup_command_stop(&j->command);
    free(j->queue.all);
    free(j->own.all);
}

/* A backup waits for a deferred commit, which is due at the same time (commit_policy.c). */
static raft_time writing_due(const struct shared *s)
{
    return s->store.deferred > s->store.published ? RAFT_NEVER : s->backups.writing.next_at;
}

static raft_time backup_task_due(const struct shared *s, unsigned which)
{
    (void)which;
    if (shared_is_ending(s))
        return RAFT_NEVER;
    return MIN(writing_due(s), s->backups.sending.next_at);
}

static enum backup_task_step choose_step(const struct shared *s, raft_time now, const struct backup_task_job *j)
{
    if (s->self.cluster == 0)
        return BACKUP_TASK_WAIT;
    if (!j->has_resumed)
        return BACKUP_TASK_RESUME;
    /* The one that has waited longer, so that neither keeps the other from its turn. */
    if (s->backups.sending.next_at <= MIN(now, writing_due(s)))
        return BACKUP_TASK_SEND;
    return availability_for(s, USE_BACKUP) == SERVICE_OK ? BACKUP_TASK_WRITE : BACKUP_TASK_WAIT;
}

static void backup_task_take(struct shared *s, raft_time now, void *job)
{
    struct backup_task_job *j = job;

    j->step = choose_step(s, now, j);
    j->began = now;
    j->directory.cluster = s->self.cluster;
    memcpy(j->directory.member, s->self.name, sizeof j->directory.member);
}

/* ---- work ---- */

/* NULL: there is none. */
static const struct backup_name *newest_of(const struct backup_task_job *j)
{
    const size_t end = backup_retention_end(&j->own, j->retention.revision);

    if (j->own.count == 0)
        return NULL;
    return &j->own.all[(end > 0 ? end : j->own.count) - 1].name;
}

/* The oldest with keys, or else the newest. */
static const struct backup_name *oldest_of(const struct backup_task_job *j)
{
    for (size_t i = 0; i < j->own.count; i++)
        if (j->own.all[i].name.keys > 0)
            return &j->own.all[i].name;
    return newest_of(j);
}

static int list(struct backup_task_job *j)
{
    struct backup_files own;
    const int err = backup_directory_list_own(&j->directory, &own, &j->why);

    if (err != 0)
        return err;
    free(j->own.all);
    j->own = own;
    for (size_t i = 0; i < own.count; i++)
        j->last_serial = MAX(j->last_serial, own.all[i].name.serial);
    return 0;
}

static struct service_uploads uploads_of(const struct backup_task_job *j)
{
    return (struct service_uploads){
        .has_command = j->command.program != NULL, .sent = j->queue.sent, .newest = j->uploaded};
}

static void find_newest_upload(struct backup_task_job *j)
{
    const struct service_uploads uploads = uploads_of(j);

    for (size_t i = 0; i < j->own.count; i++) {
        const struct backup_name *name = &j->own.all[i].name;

        if (service_uploads_include(&uploads, name) && name->serial > j->uploaded.serial)
            j->uploaded = *name;
    }
}

static int resume(struct backup_task_job *j)
{
    int err = backup_directory_prepare(&j->directory, &j->why);

    if (err != 0)
        return err;
    j->queue.sent = backup_directory_sent(&j->directory);
    j->last_serial = j->queue.sent;
    err = list(j);
    find_newest_upload(j);
    return err;
}

/* Once in an interval: if snapshots of the file system keep the space, or another program takes it,
 * the retries must not use up the backups. */
static bool make_room(struct backup_task_job *j, const struct backup_order *order)
{
    size_t removed = 0;

    if (j->began < j->may_make_room_at)
        return false;
    removed = backup_directory_free_space(&j->directory, order, &j->retention, &j->own);
    if (removed == 0)
        return false;
    j->may_make_room_at = j->began + j->c.options->backup_every_ms;
    log_warn("backups removed early, since the disk of -backup-dir is full: removed=%zu left=%zu", removed,
             j->own.count);
    return true;
}

static int add_backup(struct backup_task_job *j)
{
    const struct options *o = j->c.options;
    struct backup_order order = {
        .kv = j->c.kv,
        .datadir = o->datadir,
        .auth = auth_mode_of_options(o),
        .to_grow = o->log_max_size + o->history_size,
        .serial = j->last_serial + 1,
        .wall_ms = j->wall_ms,
    };
    struct backup_name name;
    int err = backup_directory_add(&j->directory, &order, &name, &j->why);

    if (err == ERR_NO_SPACE && make_room(j, &order))
        err = backup_directory_add(&j->directory, &order, &name, &j->why);
    if (err != 0)
        return err;
    j->last_serial = name.serial;
    j->retention.revision = name.revision;
    j->has_written = true;
    j->has_new_file = true;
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
    if (j->command.program != NULL && newest->serial < j->queue.sent)
        return true;
    return !backup_directory_is_current(&j->directory, newest, j->c.kv, auth_mode_of_options(j->c.options));
}

static int write_if_changed(struct backup_task_job *j)
{
    struct kv_position store;
    int err = backup_directory_prepare(&j->directory, &j->why);

    if (err == 0)
        err = list(j);
    if (err != 0)
        return err;
    if (kv_store_position(j->c.kv, &store) == 0) /* else add_backup reports the error */
        j->retention.revision = store.metadata.store_revision;
    j->retention.in_use = j->command.pid != 0 ? j->sending->name.serial : 0;
    if (needs_backup(j))
        err = add_backup(j);
    if (err != 0)
        return err;
    j->is_current = true;
    return backup_directory_prune(&j->directory, &j->retention, &j->own, &j->why);
}

/* 0: all are sent. ERR_AGAIN: the command runs. */
static int start_command(struct backup_task_job *j)
{
    int err = list(j);

    j->sending = NULL;
    if (err != 0)
        return err;
    backup_queue_update(&j->queue, &j->directory, &j->own);
    j->has_new_file = false;
    j->sending = backup_queue_next(&j->queue);
    if (j->sending == NULL)
        return 0;
    err = backup_command_start(&j->command, backup_directory_path(j->directory.path, &j->sending->name).text, &j->why);
    return err == 0 ? ERR_AGAIN : err;
}

static int run_command(struct backup_task_job *j)
{
    const int err = j->command.pid != 0 ? backup_command_poll(&j->command, &j->why) : start_command(j);

    if (err == ERR_AGAIN || j->sending == NULL)
        return err;
    if (err != 0) {
        backup_queue_failed(&j->queue, j->sending);
        return err;
    }
    backup_queue_succeeded(&j->queue, j->sending);
    if (j->sending->name.serial > j->uploaded.serial)
        j->uploaded = j->sending->name;
    log_info("-backup-command has taken a backup: file=%s", backup_name_format(&j->sending->name).text);
    if (backup_directory_record_sent(&j->directory, j->queue.sent, &j->why) != 0)
        log_warn("-backup-command will get that backup again after a restart: error=\"%s\"", j->why.text);
    return 0;
}

static void backup_task_work(void *job)
{
    struct backup_task_job *j = job;

    j->wall_ms = clock_wall_ms();
    j->has_written = false;
    j->is_current = false;
    switch (j->step) {
    case BACKUP_TASK_WAIT:
        break;
    case BACKUP_TASK_RESUME:
        j->err = resume(j);
        break;
    case BACKUP_TASK_WRITE:
        j->err = write_if_changed(j);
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
    b->uploads = uploads_of(j);
}

static void wake_command(struct backup_schedule *b, raft_time now, const struct backup_task_job *j)
{
    if (j->command.program != NULL)
        b->sending.next_at = MIN(b->sending.next_at, now);
}

static const char *remedy_for(int err)
{
    if (err == ERR_NO_SPACE)
        return advice("free space there, or move -backup-dir to a larger, separate disk");
    if (err == ERR_CORRUPT)
        return "see raftd-recovery(7), DATA CORRUPTION";
    return advice("check -backup-dir and its disk");
}

static void note_failure(struct shared *s, raft_time now, const struct backup_task_job *j)
{
    backup_schedule_failed(&s->backups, now, &s->backups.writing);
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
    const struct backup_name *newest = newest_of(j);
    const uint64_t wall_ms = roundup(j->wall_ms, 1000); /* as in names */

    if (j->err != 0) {
        note_failure(s, now, j);
        return;
    }
    j->has_resumed = true;
    note_success(s);
    wake_command(&s->backups, now, j);
    /* A file from the future tells nothing: one of the two clocks was wrong. */
    if (newest != NULL && newest->time_ms <= wall_ms)
        backup_schedule_resume(&s->backups, now, wall_ms - newest->time_ms);
}

static void backup_task_wrote(struct shared *s, raft_time now, const struct backup_task_job *j)
{
    char reason[KV_REASON_MAX];

    if (j->has_written) {
        s->backups.made = (struct backup_age){.as_of = j->began};
        wake_command(&s->backups, now, j);
    }
    if (j->is_current)
        backup_schedule_met(&s->backups, j->began);
    if (j->err == ERR_CORRUPT)
        integrity_found_corruption(s, view_of(NULL, 0), reason, sizeof reason);
    if (j->err == 0)
        note_success(s);
    else if (j->err != ERR_STOPPED)
        note_failure(s, now, j);
}

static bool has_untried_file(struct backup_task_job *j)
{
    const struct backup_upload *next = backup_queue_next(&j->queue);

    return j->has_new_file || (next != NULL && next->failure == 0);
}

static void backup_task_sent(struct shared *s, raft_time now, struct backup_task_job *j)
{
    struct backup_attempts *sending = &s->backups.sending;

    if (j->err == ERR_AGAIN) {
        sending->next_at = now + BACKUP_COMMAND_POLL_MS;
    } else if (j->err != 0) {
        backup_schedule_failed(&s->backups, now, sending);
        if (j->sending != NULL && has_untried_file(j))
            sending->next_at = now;
        conditions_raise(&s->conditions, CONDITION_BACKUP_COMMAND_FAILS,
                         "-backup-command %.320s; fix it, and it will be run for the missed backups", j->why.text);
        log_warn("-backup-command has failed: error=\"%s\" file=%s", j->why.text,
                 j->sending != NULL ? backup_name_format(&j->sending->name).text : "-");
    } else {
        sending->next_at = j->sending != NULL ? now : RAFT_NEVER;
        sending->pause_ms = 0;
        if (!backup_queue_has_failure(&j->queue))
            conditions_clear(&s->conditions, CONDITION_BACKUP_COMMAND_FAILS);
    }
}

static void backup_task_done(struct shared *s, raft_time now, void *job)
{
    struct backup_task_job *j = job;

    note_files(&s->backups, j);
    switch (j->step) {
    case BACKUP_TASK_WAIT:
        s->backups.writing.next_at = now + BACKUP_TASK_WAIT_MS;
        break;
    case BACKUP_TASK_RESUME:
        backup_task_resumed(s, now, j);
        break;
    case BACKUP_TASK_WRITE:
        backup_task_wrote(s, now, j);
        break;
    case BACKUP_TASK_SEND:
        backup_task_sent(s, now, j);
        break;
    }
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

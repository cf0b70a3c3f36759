/* archiver.c -- the task that makes backups by schedule (state/backup_schedule.h), removes the
 * oldest, and hands each to -backup-command.
 *
 * The folder is its only memory across a start, and is listed anew for each step: an operator or
 * the command may remove files. The command runs beside the steps, for one file after the other,
 * the oldest first. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/logger.h"
#include "base/options.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/backup_command.h"
#include "server/tasks/limits.h"
#include "store/backup_folder.h"

enum archiver_step {
    ARCHIVER_WAIT,   /* for a cluster, or for the end of an obstacle */
    ARCHIVER_RESUME, /* finds the backups from before the start */
    ARCHIVER_WRITE,
    ARCHIVER_SEND /* starts the command, or looks at it */
};

struct archiver_job {
    struct task_context c;
    struct backup_folder folder;
    bool has_resumed;
    uint64_t sent;        /* the serial number of the last file that the command has taken */
    uint64_t last_serial; /* the highest that was seen */
    struct backup_command command;
    struct backup_name sending; /* while the command runs */

    enum archiver_step step;
    raft_time began;
    uint64_t wall_ms;        /* at that moment */
    struct backup_files own; /* as of the last step that could list them */
    bool has_written;
    bool is_current; /* the newest has what the store had at `began` */
    bool has_sent;
    int err;
    struct why why;
};

static void archiver_init(void *job)
{
    struct archiver_job *j = job;
    const struct options *o = j->c.options;

    j->folder = (struct backup_folder){.path = o->backup_dir, .cancel = j->c.cancel};
    j->command.program = o->backup_command;
    j->command.limit_ms = MAX(o->backup_every_ms, BACKUP_COMMAND_LIMIT_MIN_MS);
}

static void archiver_clear(void *job)
{
    struct archiver_job *j = job;

    backup_command_stop(&j->command);
    free(j->own.all);
}

static raft_time archiver_due(const struct shared *s, unsigned which)
{
    (void)which;
    if (shared_is_ending(s))
        return RAFT_NEVER;
    return MIN(s->backups.writing.next_at, s->backups.sending.next_at);
}

static enum archiver_step choose_step(const struct shared *s, raft_time now, const struct archiver_job *j)
{
    if (s->self.cluster == 0)
        return ARCHIVER_WAIT;
    if (!j->has_resumed)
        return ARCHIVER_RESUME;
    /* The one that has waited longer, so that neither keeps the other from its turn. */
    if (s->backups.sending.next_at <= MIN(now, s->backups.writing.next_at))
        return ARCHIVER_SEND;
    return backup_schedule_obstacle(s) == NULL ? ARCHIVER_WRITE : ARCHIVER_WAIT;
}

static void archiver_take(struct shared *s, raft_time now, void *job)
{
    struct archiver_job *j = job;

    j->step = choose_step(s, now, j);
    j->began = now;
    j->folder.cluster = s->self.cluster;
    memcpy(j->folder.member, s->self.name, sizeof j->folder.member);
}

/* ---- work ---- */

/* NULL: there is none. */
static const struct backup_name *newest_of(const struct archiver_job *j)
{
    return j->own.count > 0 ? &j->own.all[j->own.count - 1].name : NULL;
}

static int list(struct archiver_job *j)
{
    struct backup_files own;
    const int err = backup_folder_list_own(&j->folder, &own, &j->why);

    if (err != 0)
        return err;
    free(j->own.all);
    j->own = own;
    if (own.count > 0)
        j->last_serial = MAX(j->last_serial, own.all[own.count - 1].name.serial);
    return 0;
}

static int resume(struct archiver_job *j)
{
    const int err = backup_folder_prepare(&j->folder, &j->why);

    if (err != 0)
        return err;
    j->sent = backup_folder_sent(&j->folder);
    j->last_serial = j->sent;
    return list(j);
}

static int add_backup(struct archiver_job *j)
{
    const struct options *o = j->c.options;
    const struct backup_order order = {
        .kv = j->c.kv,
        .datadir = o->datadir,
        .auth = auth_mode_of_options(o),
        .to_grow = o->log_max_size + o->history_size,
        .serial = j->last_serial + 1,
        .wall_ms = j->wall_ms,
    };
    struct backup_name name;
    const int err = backup_folder_add(&j->folder, &order, &name, &j->why);

    if (err != 0)
        return err;
    j->last_serial = name.serial;
    j->has_written = true;
    log_info("backup written: revision=%" PRIu64 " keys=%" PRIu64 " file=%s", name.revision, name.keys,
             backup_name_format(&name).text);
    return list(j);
}

static int write_if_changed(struct archiver_job *j)
{
    const struct backup_pruning pruning = {
        .keep = j->c.options->backup_keep,
        .in_use = j->command.pid != 0 ? j->sending.serial : 0,
    };
    int err = backup_folder_prepare(&j->folder, &j->why);

    if (err == 0)
        err = list(j);
    if (err != 0)
        return err;
    if (j->own.count == 0 ||
        !backup_folder_is_current(&j->folder, newest_of(j), j->c.kv, auth_mode_of_options(j->c.options)))
        err = add_backup(j);
    if (err != 0)
        return err;
    j->is_current = true;
    return backup_folder_prune(&j->folder, pruning, &j->own, &j->why);
}

/* 0: all are sent. ERR_AGAIN: the command runs. */
static int start_command(struct archiver_job *j)
{
    int err = list(j);
    size_t next = 0;

    while (next < j->own.count && j->own.all[next].name.serial <= j->sent)
        next++;
    if (err != 0 || next == j->own.count)
        return err;
    j->sending = j->own.all[next].name;
    err = backup_command_start(&j->command, backup_folder_path(j->folder.path, &j->sending).text, &j->why);
    return err == 0 ? ERR_AGAIN : err;
}

static int look_at_command(struct archiver_job *j)
{
    const int err = backup_command_look(&j->command, &j->why);

    if (err != 0)
        return err;
    j->sent = j->sending.serial;
    j->has_sent = true;
    log_info("-backup-command has taken a backup: file=%s", backup_name_format(&j->sending).text);
    if (backup_folder_note_sent(&j->folder, j->sent, &j->why) != 0)
        log_warn("-backup-command will get that backup again after a restart: error=\"%s\"", j->why.text);
    return 0;
}

static void archiver_work(void *job)
{
    struct archiver_job *j = job;

    j->wall_ms = clock_wall_ns() / 1000000;
    j->has_written = false;
    j->is_current = false;
    j->has_sent = false;
    switch (j->step) {
    case ARCHIVER_WAIT:
        break;
    case ARCHIVER_RESUME:
        j->err = resume(j);
        break;
    case ARCHIVER_WRITE:
        j->err = write_if_changed(j);
        break;
    case ARCHIVER_SEND:
        j->err = j->command.pid != 0 ? look_at_command(j) : start_command(j);
        break;
    }
}

/* ---- results ---- */

static void note_files(struct backup_schedule *b, const struct archiver_job *j)
{
    const struct backup_name *newest = newest_of(j);

    b->count = j->own.count;
    b->newest_time_ms = newest != NULL ? newest->time_ms : 0;
    b->newest_revision = newest != NULL ? newest->revision : 0;
}

/* A command that has failed keeps its pause. */
static void wake_command(struct backup_schedule *b, raft_time now, const struct archiver_job *j)
{
    if (j->command.program != NULL && b->sending.next_at == RAFT_NEVER)
        b->sending.next_at = now;
}

static const char *remedy_for(int err)
{
    if (err == ERR_NO_SPACE)
        return "make room there, or give -backup-dir a larger disk of its own";
    if (err == ERR_CORRUPT)
        return "see raftd-operations(7), DAMAGED AND DIVERGED STORES";
    return "check -backup-dir and its disk";
}

static void note_failure(struct shared *s, raft_time now, const struct archiver_job *j)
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

static void archiver_resumed(struct shared *s, raft_time now, struct archiver_job *j)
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

static void archiver_wrote(struct shared *s, raft_time now, const struct archiver_job *j)
{
    char reason[KV_REASON_MAX];

    if (j->has_written) {
        s->backups.made = (struct backup_age){.as_of = j->began};
        wake_command(&s->backups, now, j);
    }
    if (j->is_current)
        backup_schedule_met(&s->backups, j->began);
    if (j->err == ERR_CORRUPT)
        integrity_found_damage(s, view_of(NULL, 0), reason, sizeof reason);
    if (j->err == 0)
        note_success(s);
    else if (j->err != ERR_STOPPED)
        note_failure(s, now, j);
}

static void archiver_sent(struct shared *s, raft_time now, const struct archiver_job *j)
{
    struct backup_attempts *sending = &s->backups.sending;

    if (j->err == ERR_AGAIN) {
        sending->next_at = now + BACKUP_COMMAND_LOOK_MS;
    } else if (j->err != 0) {
        backup_schedule_failed(&s->backups, now, sending);
        conditions_raise(&s->conditions, CONDITION_BACKUP_COMMAND_FAILS,
                         "-backup-command %.320s; correct that, and it gets the backups that it has missed",
                         j->why.text);
        log_warn("-backup-command has failed: error=\"%s\"", j->why.text);
    } else {
        sending->next_at = j->has_sent ? now : RAFT_NEVER;
        sending->pause_ms = 0;
        conditions_clear(&s->conditions, CONDITION_BACKUP_COMMAND_FAILS);
    }
}

static void archiver_done(struct shared *s, raft_time now, void *job)
{
    struct archiver_job *j = job;

    note_files(&s->backups, j);
    switch (j->step) {
    case ARCHIVER_WAIT:
        s->backups.writing.next_at = now + ARCHIVER_WAIT_MS;
        break;
    case ARCHIVER_RESUME:
        archiver_resumed(s, now, j);
        break;
    case ARCHIVER_WRITE:
        archiver_wrote(s, now, j);
        break;
    case ARCHIVER_SEND:
        archiver_sent(s, now, j);
        break;
    }
}

const struct task_ops archiver_ops = {
    .name = "archiver",
    .job_size = sizeof(struct archiver_job),
    .init = archiver_init,
    .clear = archiver_clear,
    .due = archiver_due,
    .take = archiver_take,
    .work = archiver_work,
    .done = archiver_done,
};

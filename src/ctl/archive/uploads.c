/* Runs -command for the files that the queue selects, and watches the destination. */
#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "base/upload_destination.h"
#include "ctl/archive/archiver.h"
#include "ctl/archive/upload_record.h"
#include "ctl/limits.h"
#include "store/disk/file.h"

/* ---- archive.uploaded ---- */

static struct path path_of_record(const struct uploads *u)
{
    return path_add(u->catalogue->directory, "/archive.uploaded");
}

static void load_record(struct uploads *u)
{
    char *text = xmalloc(ARCHIVE_UPLOADED_BYTES_MAX);
    const int size = file_load(path_of_record(u).text, text, ARCHIVE_UPLOADED_BYTES_MAX);

    upload_record_apply(&u->queue, view_of(text, size > 0 ? (size_t)size : 0));
    free(text);
}

/* After a failure, the next new or uploaded file causes another attempt. */
static void save_record(struct uploads *u)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    upload_record_format(&u->queue, &text);

    const uint64_t sum = checksum(text.data, text.size, 0);
    if (sum != u->saved_sum)
        u->saved_sum = file_replace(path_of_record(u).text, text.data, text.size) == 0 ? sum : 0;
}

/* ---- the files and the destination ---- */

void uploads_init(struct uploads *u, const struct catalogue *catalogue, const char *program)
{
    *u = (struct uploads){.catalogue = catalogue, .program = program};
    for (unsigned kind = 0; kind < UPLOAD_KINDS; kind++)
        u->lanes[kind].command = (struct backup_command){.program = program, .limit_ms = ARCHIVE_COMMAND_MS};
}

static void stop_commands(struct uploads *u)
{
    for (unsigned kind = 0; kind < UPLOAD_KINDS; kind++)
        backup_command_stop(&u->lanes[kind].command);
}

static bool has_uploaded_file(const struct upload_queue *q)
{
    for (size_t i = 0; i < q->count; i++) {
        if (q->all[i].state == UPLOAD_DONE)
            return true;
    }
    return false;
}

/* A running command may have read the former settings, so its file goes again. */
static void redirect(struct uploads *u, uint64_t destination)
{
    if (has_uploaded_file(&u->queue))
        warnx("the destination or its keys are new, so only uploads from now on count, beginning with a base");
    stop_commands(u);
    upload_queue_redirect(&u->queue, destination);
    save_record(u);
    u->redirect_ms = 0;
}

/* A file that is being rewritten looks like a new destination for a moment. */
static void watch_destination(struct uploads *u)
{
    const uint64_t destination = upload_destination();

    if (destination == u->queue.destination)
        u->redirect_ms = 0;
    else if (u->redirect_ms == 0)
        u->redirect_ms = clock_now_ms() + ARCHIVE_REDIRECT_MS;
    else if (clock_now_ms() >= u->redirect_ms)
        redirect(u, destination);
}

static void resume(struct uploads *u)
{
    const uint64_t destination = upload_destination();

    (void)upload_queue_update(&u->queue, u->catalogue);
    load_record(u);
    if (destination != u->queue.destination)
        redirect(u, destination);
    u->has_resumed = true;
}

/* A new file can have a name within a recorded range, which must then be split. */
void uploads_update(struct uploads *u)
{
    if (u->program == NULL)
        return;
    if (!u->has_resumed)
        resume(u);
    if (upload_queue_update(&u->queue, u->catalogue))
        save_record(u);
    watch_destination(u);
}

/* ---- the commands ---- */

static void note_success(struct uploads *u, struct upload *file)
{
    struct upload_lane *lane = &u->lanes[file->name.kind];

    if (lane->problem.text[0] != '\0' && file->failure != 0) {
        warnx("%s has succeeded", u->program);
        lane->problem.text[0] = '\0';
    }
    upload_queue_succeeded(&u->queue, file);
    save_record(u);
}

static void note_failure(struct uploads *u, struct upload *file, const struct why *cause)
{
    struct why message;

    why_printf(&message, "cannot upload %s, and will try again: %s", archive_name_format(&file->name).text,
               cause->text);
    archiver_report(&u->lanes[file->name.kind].problem, message.text);
    upload_queue_failed(&u->queue, file);
}

static void collect(struct uploads *u, struct upload_lane *lane)
{
    struct why why;

    if (lane->command.pid == 0)
        return;

    const enum err err = backup_command_poll(&lane->command, &why);
    if (err == ERR_AGAIN)
        return;

    struct upload *file = upload_queue_find(&u->queue, &lane->running);
    if (file == NULL) /* it has expired meanwhile */
        return;
    if (err == 0)
        note_success(u, file);
    else
        note_failure(u, file, &why);
}

/* Release 0.8.0 ran one command at a time, so two overlap only if the first is slow. */
static bool holds_up_other_lane(const struct upload_lane *lane, uint64_t now_ms)
{
    return lane->command.pid != 0 && now_ms < lane->command.started_ms + ARCHIVE_OVERLAP_MS;
}

/* Returns the oldest file that is due and whose lane is free, or NULL. */
static struct upload *find_next(const struct uploads *u)
{
    const uint64_t now_ms = clock_now_ms();
    struct upload *next = NULL;

    for (unsigned kind = 0; kind < UPLOAD_KINDS; kind++) {
        if (holds_up_other_lane(&u->lanes[kind], now_ms))
            return NULL;
        if (u->lanes[kind].command.pid != 0)
            continue;

        struct upload *file = upload_queue_next(&u->queue, kind, now_ms);
        if (file == NULL)
            continue;
        if (next == NULL || archive_name_compare(&file->name, &next->name) < 0)
            next = file;
    }
    return next;
}

static void start(struct uploads *u, struct upload *file)
{
    const struct path path = archive_name_path(u->catalogue->directory, &file->name);
    struct upload_lane *lane = &u->lanes[file->name.kind];
    struct stat status;
    struct why why;

    if (lstat(path.text, &status) != 0 && errno == ENOENT) {
        why_printf(&why, "%s was removed before it was uploaded", path.text);
        archiver_report(&lane->problem, why.text);
        u->has_missed_file = true;
        return;
    }
    lane->running = file->name;
    if (backup_command_start(&lane->command, path.text, &why) != 0)
        note_failure(u, file, &why);
}

/* While the destination is in doubt, so is the meaning of a command's success. */
void uploads_tend(struct uploads *u)
{
    if (u->redirect_ms != 0)
        return;
    for (unsigned kind = 0; kind < UPLOAD_KINDS; kind++)
        collect(u, &u->lanes[kind]);

    struct upload *next = find_next(u);
    if (next != NULL)
        start(u, next);
}

void uploads_stop(struct uploads *u)
{
    stop_commands(u);
    upload_queue_clear(&u->queue);
}

/* ---- the state ---- */

bool uploads_is_waiting(const struct uploads *u, const struct archive_name *name)
{
    const struct upload *file = upload_queue_find(&u->queue, name);

    return file != NULL && file->state == UPLOAD_WAITING;
}

bool uploads_need_base(const struct uploads *u)
{
    return u->has_resumed && upload_queue_needs_base(&u->queue, clock_now_ms());
}

void uploads_describe(const struct uploads *u, struct archive_metrics *m)
{
    for (size_t i = 0; i < u->queue.count; i++) {
        const struct upload *file = &u->queue.all[i];

        if (file->state != UPLOAD_WAITING)
            continue;
        if (m->uploads_waiting == 0)
            m->oldest_waiting_ms = file->name.last.time_ms;
        m->uploads_waiting++;
    }
}

struct upload_progress uploads_progress(const struct uploads *u, uint64_t cluster)
{
    struct upload_progress progress = {};

    CHECK(u->program != NULL);
    if (u->redirect_ms == 0)
        progress.newest = upload_queue_reach(&u->queue, cluster);
    for (size_t i = 0; i < u->queue.count; i++) {
        const struct upload *file = &u->queue.all[i];

        if (file->state != UPLOAD_WAITING)
            continue;
        if (progress.waiting_revision == 0 || file->name.last.revision < progress.waiting_revision)
            progress.waiting_revision = file->name.last.revision;
        if (file->failure != 0)
            progress.is_failing = true;
    }
    return progress;
}

#include "ctl/archive/uploads.h"

#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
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
    for (unsigned lane = 0; lane < UPLOAD_LANES; lane++)
        u->runners[lane].command = (struct backup_command){.program = program, .limit_ms = ARCHIVE_COMMAND_MS};
    if (program != NULL)
        upload_destination_init(&u->destination, program);
}

static void stop_commands(struct uploads *u)
{
    for (unsigned lane = 0; lane < UPLOAD_LANES; lane++)
        backup_command_stop(&u->runners[lane].command);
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
static void watch_destination(struct uploads *u)
{
    struct why why;
    const enum upload_destination_news news = upload_destination_watch(&u->destination, &u->queue.destination, &why);

    if (news == UPLOAD_DESTINATION_UNKNOWN)
        warnx("%s", why.text);
    if (news != UPLOAD_DESTINATION_NEW)
        return;
    if (has_uploaded_file(&u->queue))
        warnx("the destination or its keys are new, so only uploads from now on count, beginning with a base");
    stop_commands(u);
    upload_queue_redirect(&u->queue);
    save_record(u);
}

/* A new file can have a name within a recorded range, which must then be split. */
void uploads_update(struct uploads *u)
{
    if (u->program == NULL)
        return;

    const bool has_new_file = upload_queue_update(&u->queue, u->catalogue);
    if (!u->has_resumed)
        load_record(u);
    else if (has_new_file)
        save_record(u);
    u->has_resumed = true;
    watch_destination(u);
}

/* ---- the commands ---- */

static void note_success(struct uploads *u, struct upload *file)
{
    struct upload_runner *runner = &u->runners[upload_lane_of(file)];

    if (runner->problem.text[0] != '\0' && file->failures.last != 0) {
        warnx("%s has succeeded", u->program);
        runner->problem.text[0] = '\0';
    }
    upload_queue_succeeded(&u->queue, file);
    save_record(u);
}

static void note_failure(struct uploads *u, struct upload *file, const struct why *cause)
{
    struct why message;

    why_printf(&message, "cannot upload %s, and will try again: %s", archive_name_format(&file->name).text,
               cause->text);
    archiver_report(&u->runners[upload_lane_of(file)].problem, message.text);
    upload_queue_failed(&u->queue, file);
}

static void collect(struct uploads *u, struct upload_runner *runner)
{
    struct why why;

    if (runner->command.pid == 0)
        return;

    const enum err err = backup_command_poll(&runner->command, &why);
    if (err == ERR_AGAIN)
        return;

    struct upload *file = upload_queue_find(&u->queue, &runner->file);
    if (file == NULL) /* it has expired meanwhile */
        return;
    if (err == 0)
        note_success(u, file);
    else
        note_failure(u, file, &why);
}

/* Returns the file whose upload may start now, or NULL. */
static struct upload *find_next(const struct uploads *u)
{
    const bool runs_base = u->runners[UPLOAD_BASES].command.pid != 0;
    const bool runs_other = u->runners[UPLOAD_OTHERS].command.pid != 0;

    if (!runs_base && !runs_other)
        return upload_queue_next(&u->queue, clock_now_ms());
    if (!upload_program_is_offsite(u->program) || (runs_base && runs_other))
        return NULL;
    return upload_queue_next_in(&u->queue, runs_base ? UPLOAD_OTHERS : UPLOAD_BASES, clock_now_ms());
}

static void start(struct uploads *u, struct upload *file)
{
    const struct path path = archive_name_path(u->catalogue->directory, &file->name);
    struct upload_runner *runner = &u->runners[upload_lane_of(file)];
    struct stat status;
    struct why why;

    if (lstat(path.text, &status) != 0 && errno == ENOENT) {
        why_printf(&why, "%s was removed before it was uploaded", path.text);
        archiver_report(&runner->problem, why.text);
        u->has_missed_file = true;
        return;
    }
    runner->file = file->name;
    if (backup_command_start(&runner->command, path.text, &why) != 0)
        note_failure(u, file, &why);
}

/* While the destination is in doubt, so is the meaning of a command's success. */
void uploads_tend(struct uploads *u)
{
    if (u->destination.is_in_doubt)
        return;
    for (unsigned lane = 0; lane < UPLOAD_LANES; lane++)
        collect(u, &u->runners[lane]);

    struct upload *next = find_next(u);
    if (next != NULL)
        start(u, next);
}

void uploads_stop(struct uploads *u)
{
    stop_commands(u);
    upload_destination_clear(&u->destination);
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
    if (!u->destination.is_in_doubt)
        progress.newest = upload_queue_reach(&u->queue, cluster);
    for (size_t i = 0; i < u->queue.count; i++) {
        const struct upload *file = &u->queue.all[i];

        if (file->state != UPLOAD_WAITING)
            continue;
        if (progress.waiting_revision == 0 || file->name.last.revision < progress.waiting_revision)
            progress.waiting_revision = file->name.last.revision;
        if (file->failures.last != 0)
            progress.is_failing = true;
    }
    return progress;
}

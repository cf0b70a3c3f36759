/* The file archive.uploaded names the last uploaded base backup and change file, each in a line. If
 * it is lost or outdated, files are only uploaded again. */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "ctl/archive/archiver.h"
#include "ctl/limits.h"
#include "store/disk/file.h"

static struct path path_of_positions(const struct uploads *u)
{
    return path_add(u->catalogue->directory, "/archive.uploaded");
}

static void load_positions(struct uploads *u)
{
    char text[UPLOAD_KINDS * sizeof(struct archive_file_name)];
    const int size = file_load(path_of_positions(u).text, text, sizeof text);
    struct view rest = view_of(text, size > 0 ? (size_t)size : 0);

    while (rest.size > 0) {
        struct archive_file_name line;
        struct archive_name name;

        if (text_copy(line.text, sizeof line.text, text_trim(text_cut(&rest, '\n'), "\r")) != 0)
            continue;
        if (archive_name_parse(line.text, &name) && name.kind != ARCHIVE_OPEN)
            u->done[name.kind] = name;
    }
}

static void save_positions(const struct uploads *u)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    for (unsigned kind = 0; kind < UPLOAD_KINDS; kind++) {
        if (u->done[kind].series_ms != 0)
            bytes_printf(&text, "%s\n", archive_name_format(&u->done[kind]).text);
    }
    (void)file_replace(path_of_positions(u).text, text.data, text.size);
    bytes_clear(&text);
}

void uploads_init(struct uploads *u, const struct catalogue *catalogue, const char *program)
{
    *u = (struct uploads){.catalogue = catalogue, .command = {.program = program, .limit_ms = ARCHIVE_COMMAND_MS}};
    load_positions(u);
}

bool uploads_is_waiting(const struct uploads *u, const struct archive_name *name)
{
    if (u->command.program == NULL || name->kind == ARCHIVE_OPEN)
        return false;
    return archive_name_compare(name, &u->done[name->kind]) > 0;
}

void uploads_describe(const struct uploads *u, struct archive_metrics *m)
{
    for (size_t i = 0; i < u->catalogue->count; i++) {
        const struct archive_name *name = &u->catalogue->entries[i].name;

        if (!uploads_is_waiting(u, name))
            continue;
        if (m->uploads_waiting == 0)
            m->oldest_waiting_ms = name->last.time_ms;
        m->uploads_waiting++;
    }
}

/* The destination has the periods that the uploaded files form on their own. */
static struct archive_point find_uploaded_reach(const struct uploads *u, uint64_t cluster)
{
    struct catalogue uploaded = {.directory = u->catalogue->directory};
    struct archive_point reach = {.revision = 0};

    for (size_t i = 0; i < u->catalogue->count; i++) {
        const struct archive_name *name = &u->catalogue->entries[i].name;

        if (name->cluster == cluster && name->kind != ARCHIVE_OPEN && !uploads_is_waiting(u, name))
            catalogue_add(&uploaded, name);
    }

    const struct periods periods = catalogue_periods(&uploaded);
    if (periods.count > 0)
        reach = periods.all[periods.count - 1].end;
    free(periods.all);
    catalogue_clear(&uploaded);
    return reach;
}

struct upload_progress uploads_progress(const struct uploads *u, uint64_t cluster)
{
    CHECK(u->command.program != NULL);
    struct upload_progress progress = {.newest = find_uploaded_reach(u, cluster)};

    for (size_t i = 0; i < u->catalogue->count; i++) {
        const struct archive_name *name = &u->catalogue->entries[i].name;

        if (!uploads_is_waiting(u, name))
            continue;
        if (progress.waiting_revision == 0 || name->last.revision < progress.waiting_revision)
            progress.waiting_revision = name->last.revision;
        if (u->retry[name->kind].delay_ms != 0)
            progress.is_failing = true;
    }
    return progress;
}

/* Returns the oldest waiting file, or NULL. Each kind has its own delay after a failure, so a base
 * backup that is too large for the destination does not hold up the changes. */
static const struct archive_name *find_next(const struct uploads *u)
{
    const uint64_t now_ms = clock_now_ms();

    for (size_t i = 0; i < u->catalogue->count; i++) {
        const struct archive_name *name = &u->catalogue->entries[i].name;

        if (uploads_is_waiting(u, name) && now_ms >= u->retry[name->kind].due_ms)
            return name;
    }
    return NULL;
}

static void note_success(struct uploads *u)
{
    const enum archive_kind kind = u->running.kind;

    if (u->retry[kind].delay_ms != 0) {
        warnx("%s has succeeded", u->command.program);
        u->problem.text[0] = '\0';
    }
    u->retry[kind] = (struct backoff){.due_ms = 0};
    u->done[kind] = u->running;
    save_positions(u);
}

static void note_failure(struct uploads *u, const struct why *cause)
{
    struct why message;

    why_set(&message, 0, "cannot upload %s, and will try again: %s", archive_name_format(&u->running).text,
            cause->text);
    archiver_report(&u->problem, message.text);
    backoff_extend(&u->retry[u->running.kind], ARCHIVE_COMMAND_RETRY_MAX_MS);
}

static void start_next(struct uploads *u)
{
    const struct archive_name *next = find_next(u);
    struct why why;

    if (next == NULL)
        return;
    u->running = *next;

    const struct path path = archive_name_path(u->catalogue->directory, next);
    if (access(path.text, F_OK) != 0 && errno == ENOENT) {
        warnx("%s was removed before it was uploaded", path.text);
        u->done[next->kind] = *next;
        u->has_missed_file = true;
        return;
    }
    if (backup_command_start(&u->command, path.text, &why) != 0)
        note_failure(u, &why);
}

void uploads_tend(struct uploads *u)
{
    if (u->command.pid != 0) {
        struct why why;
        const int err = backup_command_poll(&u->command, &why);

        if (err == ERR_AGAIN)
            return;
        if (err == 0)
            note_success(u);
        else
            note_failure(u, &why);
    }
    start_next(u);
}

void uploads_stop(struct uploads *u)
{
    backup_command_stop(&u->command);
}

#include "ctl/rebuild/change_walk.h"

#include <err.h>
#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "ctl/archive_files/change_file.h"
#include "ctl/io/exit_status.h"
#include "ctl/rebuild/moment.h"
#include "store/disk/file.h"

void change_walk_init(struct change_walk *w, struct catalogue *c, change_taker *take, void *context)
{
    *w = (struct change_walk){.catalogue = c,
                              .take = take,
                              .context = context,
                              .progress = {.label = "reading changes", .unit = PROGRESS_BYTES},
                              .fd = -1,
                              .text.limit = BYTES_NO_LIMIT};
    change_line_init(&w->change);
}

/* ---- files ---- */

static void close_file(struct change_walk *w)
{
    if (w->fd >= 0)
        close(w->fd);
    w->fd = -1;
}

/* Sets w->fd, which is negative after an error. */
static void open_file(struct change_walk *w, size_t entry)
{
    const struct catalogue_entry *e = &w->catalogue->entries[entry];

    if (w->fd >= 0 && w->open_entry == entry)
        return;
    close_file(w);
    w->open_entry = entry;
    w->fd = catalogue_open_file(w->catalogue, e);
}

/* `valid` is the last valid checkpoint. A file that fails twice is given up, so retries end. */
static void note_corruption(struct change_walk *w, struct checkpoint valid, const char *cause)
{
    struct catalogue_entry *e = &w->catalogue->entries[w->open_entry];
    const bool has_valid_part = valid.end != 0 && e->health == FILE_PRESUMED_WHOLE;

    progress_end(&w->progress);
    warnx("%s, %s", archive_name_path(w->catalogue->directory, &e->name).text, cause);
    e->health = has_valid_part ? FILE_CUT : FILE_UNUSABLE;
    e->reach = valid.point;
    w->is_corrupt = true;
}

static void note_unreadable(struct change_walk *w)
{
    const struct catalogue *c = w->catalogue;
    struct why why;

    if (errno == EACCES)
        err(EXIT_LOCAL_ERROR, "%s", archive_name_path(c->directory, &c->entries[w->open_entry].name).text);
    why_printf(&why, "it cannot be read: %s", strerror(errno));
    note_corruption(w, (struct checkpoint){}, why.text);
}

/* ---- the walk ---- */

static void take_change(struct change_walk *w, struct change_file *file, struct view line)
{
    const struct change_line *change = &w->change;
    struct change_location location = {.offset = file->in->offset - line.size, .entry = (uint32_t)w->open_entry};

    if (!change_line_parse(&w->change, line)) {
        (void)reader_fail(file->in, ERR_CORRUPT, "it is not a valid change");
        return;
    }
    if (change->record.revision <= w->position)
        return;
    if (change->record.revision > w->plan.revision) {
        w->has_ended = true;
        return;
    }
    if (!change->is_deletion) {
        location.size = (uint32_t)line.size;
        location.sum = checksum(line.data, line.size, 0);
    }
    w->has_ended = !w->take(w->context, change, &location);
}

/* Returns whether the checkpoint that was just read is the last one that is needed. */
static bool is_last_checkpoint(const struct change_walk *w, const struct change_file *file)
{
    const struct catalogue_entry *e = &w->catalogue->entries[w->open_entry];
    const struct archive_point point = file->verified.point;

    if (w->has_ended)
        return true;
    if (point.revision < e->reach.revision)
        return false;
    return e->name.kind == ARCHIVE_OPEN || point.time_ms == e->reach.time_ms;
}

/* Returns false if the file ends early. */
static bool read_lines(struct change_walk *w, struct change_file *file)
{
    const struct progress_count before = w->progress.count;

    while (file->in->err == 0) {
        struct view line;
        const enum change_file_item item = change_file_next(file, &line);

        if (item == ITEM_NONE)
            return false;
        if (item == ITEM_CHANGE && !w->has_ended)
            take_change(w, file, line);
        if (item != ITEM_CHECKPOINT)
            continue;
        progress_update(&w->progress,
                        (struct progress_count){MIN(before.done + file->in->offset, before.total), before.total});
        if (is_last_checkpoint(w, file))
            return true;
    }
    return false;
}

static void read_file(struct change_walk *w, size_t entry)
{
    const struct catalogue_entry *e = &w->catalogue->entries[entry];
    struct change_file file;

    open_file(w, entry);
    if (w->fd < 0) {
        note_unreadable(w);
        return;
    }
    change_file_init(&file, w->fd, &e->name);
    if (!read_lines(w, &file)) {
        (void)reader_fail(file.in, ERR_CORRUPT, "the file is truncated");
        note_corruption(w, file.verified, file.in->why.text);
    }
    change_file_clear(&file);
    w->position = e->reach.revision;
}

static bool is_needed(const struct change_walk *w, size_t entry)
{
    return moment_needs_changes(w->catalogue, w->plan, entry) &&
           w->catalogue->entries[entry].reach.revision > w->position;
}

/* Returns the size of the files that will be read, for the progress line. */
static uint64_t measure_files(const struct change_walk *w)
{
    const struct catalogue *c = w->catalogue;
    uint64_t bytes = 0;

    for (size_t i = 0; i < c->count; i++) {
        struct stat status;

        if (is_needed(w, i) && stat(archive_name_path(c->directory, &c->entries[i].name).text, &status) == 0)
            bytes += (uint64_t)status.st_size;
    }
    return bytes;
}

/* Within a period, a file is missing only if a base backup shows that it changed no key. */
void change_walk_run(struct change_walk *w, struct rebuild_plan plan, uint64_t since)
{
    w->plan = plan;
    w->position = MAX(since, w->catalogue->entries[plan.base].name.last.revision);
    w->progress.count.total = measure_files(w);
    for (size_t i = 0; i < w->catalogue->count && !w->has_ended && !w->is_corrupt; i++) {
        if (is_needed(w, i))
            read_file(w, i);
    }
    if (!w->is_corrupt)
        w->progress.count.done = w->progress.count.total;
    progress_end(&w->progress);
}

/* ---- after the walk ---- */

bool change_walk_read_again(struct change_walk *w, const struct change_location *location)
{
    bytes_reset(&w->text);

    uint8_t *text = bytes_reserve(&w->text, location->size);
    open_file(w, location->entry);
    if (w->fd < 0) {
        note_unreadable(w);
        return false;
    }
    if (file_read(w->fd, location->offset, text, location->size) != 0 ||
        checksum(text, location->size, 0) != location->sum) {
        note_corruption(w, (struct checkpoint){}, "it has changed while it was read");
        return false;
    }
    CHECK(change_line_parse(&w->change, view_of(text, location->size)));
    return true;
}

struct checkpoint change_walk_read_end(struct change_walk *w, size_t entry)
{
    struct change_file file;

    open_file(w, entry);
    if (w->fd < 0)
        return (struct checkpoint){};
    change_file_init(&file, w->fd, &w->catalogue->entries[entry].name);
    change_file_verify(&file);

    const struct checkpoint last = file.verified;
    change_file_clear(&file);
    return last;
}

void change_walk_clear(struct change_walk *w)
{
    close_file(w);
    bytes_clear(&w->text);
    change_line_clear(&w->change);
}

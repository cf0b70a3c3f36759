#include "ctl/rebuild/change_index.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "ctl/archive_files/change_file.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "ctl/rebuild/moment.h"
#include "store/disk/file.h"

/* The location of a change's line. A deletion has the size 0, because only its key is needed. */
struct location {
    uint64_t offset, sum;
    uint32_t entry, size;
};

_Static_assert(COMMAND_KEY_MAX + sizeof(struct location) <= SORTER_PAIR_MAX, "the sorter takes any key");

static void exit_if_unsorted(struct change_index *x, int error)
{
    if (error == 0)
        return;

    const int cause = errno;
    progress_end(&x->progress);
    errx(EXIT_LOCAL_ERROR, "a temporary file beside %s: %s", x->scratch, strerror(cause));
}

/* ---- files ---- */

static void close_file(struct change_index *x)
{
    if (x->fd >= 0)
        close(x->fd);
    x->fd = -1;
}

/* Sets x->fd, which is negative after an error. */
static void open_file(struct change_index *x, size_t entry)
{
    const struct catalogue_entry *e = &x->catalogue->entries[entry];

    if (x->fd >= 0 && x->open_entry == entry)
        return;
    close_file(x);
    x->open_entry = entry;
    if (e->fd >= 0)
        x->fd = dup(e->fd);
    else
        x->fd = open(archive_name_path(x->catalogue->directory, &e->name).text, O_RDONLY | O_CLOEXEC);
}

/* `valid` is the last valid checkpoint. A file that fails twice is given up, so retries end. */
static void note_corruption(struct change_index *x, struct checkpoint valid, const char *cause)
{
    struct catalogue_entry *e = &x->catalogue->entries[x->open_entry];
    const bool has_valid_part = valid.end != 0 && e->health == FILE_PRESUMED_WHOLE;

    progress_end(&x->progress);
    warnx("%s, %s", archive_name_path(x->catalogue->directory, &e->name).text, cause);
    e->health = has_valid_part ? FILE_CUT : FILE_UNUSABLE;
    e->reach = valid.point;
    x->is_corrupt = true;
}

static void note_unreadable(struct change_index *x)
{
    const struct catalogue *c = x->catalogue;
    struct why why;

    if (errno == EACCES)
        err(EXIT_LOCAL_ERROR, "%s", archive_name_path(c->directory, &c->entries[x->open_entry].name).text);
    why_set(&why, 0, "it cannot be read: %s", strerror(errno));
    note_corruption(x, (struct checkpoint){.end = 0}, why.text);
}

/* ---- adding the changes ---- */

/* All changes of a revision have one time, so the limit never falls within a revision. */
static bool is_beyond_limit(const struct change_index *x, const struct change_line *change)
{
    if (change->record.revision > x->plan.limit.revision)
        return true;
    return change->time_ms > x->plan.limit.time_ms && change->record.revision != x->last.revision;
}

static void add_change(struct change_index *x, struct change_file *file, struct view line)
{
    const struct change_line *change = &x->change;
    struct location location = {.offset = file->in->offset - line.size, .entry = (uint32_t)x->open_entry};

    if (!change_line_parse(&x->change, line)) {
        (void)reader_fail(file->in, ERR_CORRUPT, "it is not a valid change");
        return;
    }
    if (change->record.revision <= x->position)
        return;
    if (is_beyond_limit(x, change)) {
        x->has_reached_limit = true;
        return;
    }
    if (!change->is_deletion) {
        location.size = (uint32_t)line.size;
        location.sum = checksum(line.data, line.size, 0);
    }
    exit_if_unsorted(
        x, sorter_add(x->locations, (struct sorter_pair){change->record.key, view_of(&location, sizeof location)}));
    exit_if_unsorted(x, lease_index_add_grant(x->leases, change->record.lease, &change->grant));
    x->last = (struct archive_point){change->record.revision, change->time_ms};
}

/* Returns whether the checkpoint that was just read is the last one that is needed. */
static bool is_last_checkpoint(const struct change_index *x, const struct change_file *file)
{
    const struct catalogue_entry *e = &x->catalogue->entries[x->open_entry];
    const struct archive_point point = file->verified.point;

    if (x->has_reached_limit)
        return true;
    if (point.revision < e->reach.revision)
        return false;
    return e->name.kind == ARCHIVE_OPEN || point.time_ms == e->reach.time_ms;
}

/* Returns false if the file ends early. */
static bool read_lines(struct change_index *x, struct change_file *file)
{
    const struct progress_count before = x->progress.count;

    while (file->in->err == 0) {
        struct view line;
        const enum change_file_item item = change_file_next(file, &line);

        if (item == ITEM_NONE)
            return false;
        if (item == ITEM_CHANGE && !x->has_reached_limit)
            add_change(x, file, line);
        if (item != ITEM_CHECKPOINT)
            continue;
        progress_update(&x->progress,
                        (struct progress_count){MIN(before.done + file->in->offset, before.total), before.total});
        if (is_last_checkpoint(x, file))
            return true;
    }
    return false;
}

static void add_file(struct change_index *x, size_t entry)
{
    const struct catalogue_entry *e = &x->catalogue->entries[entry];
    struct change_file file;

    open_file(x, entry);
    if (x->fd < 0) {
        note_unreadable(x);
        return;
    }
    change_file_init(&file, x->fd, &e->name);
    if (!read_lines(x, &file)) {
        (void)reader_fail(file.in, ERR_CORRUPT, "the file is truncated");
        note_corruption(x, file.verified, file.in->why.text);
    }
    change_file_clear(&file);
    x->position = e->reach.revision;
}

static bool is_needed(const struct change_index *x, size_t entry)
{
    return moment_needs_changes(x->catalogue, x->plan, entry) &&
           x->catalogue->entries[entry].reach.revision > x->position;
}

/* Returns the size of the files that will be read, for the progress line. */
static uint64_t measure_files(const struct change_index *x)
{
    const struct catalogue *c = x->catalogue;
    uint64_t bytes = 0;

    for (size_t i = 0; i < c->count; i++) {
        struct stat status;

        if (is_needed(x, i) && stat(archive_name_path(c->directory, &c->entries[i].name).text, &status) == 0)
            bytes += (uint64_t)status.st_size;
    }
    return bytes;
}

void change_index_build(struct change_index *x, struct catalogue *c, struct rebuild_plan plan,
                        struct lease_index *leases, const char *scratch)
{
    const struct archive_name *base = &c->entries[plan.base].name;

    *x = (struct change_index){.catalogue = c,
                               .scratch = scratch,
                               .leases = leases,
                               .last = {base->first, base->last.time_ms},
                               .plan = plan,
                               .position = base->last.revision,
                               .progress = {.label = "reading changes", .unit = PROGRESS_BYTES},
                               .fd = -1,
                               .text.limit = BYTES_NO_LIMIT};
    change_line_init(&x->change);
    exit_if_unsorted(x, sorter_new(scratch, REBUILD_SORT_BYTES, &x->locations));
    x->progress.count.total = measure_files(x);
    for (size_t i = 0; i < c->count && !x->has_reached_limit && !x->is_corrupt; i++) {
        if (!is_needed(x, i))
            continue;
        /* The period continues only through a later base backup, so no key has changed in
         * between. */
        if (c->entries[i].name.first > x->position)
            break;
        add_file(x, i);
    }
    if (!x->is_corrupt)
        x->progress.count.done = x->progress.count.total;
    progress_end(&x->progress);
    exit_if_unsorted(x, sorter_rewind(x->locations));
}

/* ---- reading them in key order ---- */

static bool read_change(struct change_index *x, const struct location *location)
{
    bytes_reset(&x->text);

    uint8_t *text = bytes_reserve(&x->text, location->size);
    open_file(x, location->entry);
    if (x->fd < 0) {
        note_unreadable(x);
        return false;
    }
    if (file_read(x->fd, location->offset, text, location->size) != 0 ||
        checksum(text, location->size, 0) != location->sum) {
        note_corruption(x, (struct checkpoint){.end = 0}, "it has changed while it was read");
        return false;
    }
    CHECK(change_line_parse(&x->change, view_of(text, location->size)));
    return true;
}

bool change_index_next(struct change_index *x)
{
    struct sorter_pair pair;
    struct location location;
    const int error = sorter_next(x->locations, &pair);

    if (error == ERR_NOT_FOUND)
        return false;
    exit_if_unsorted(x, error);
    CHECK(pair.value.size == sizeof location);
    memcpy(&location, pair.value.data, sizeof location);
    if (location.size > 0)
        return read_change(x, &location);
    x->change.is_deletion = true;
    x->change.record = (struct record){.key = pair.key};
    return true;
}

void change_index_clear(struct change_index *x)
{
    close_file(x);
    sorter_free(x->locations);
    bytes_clear(&x->text);
    change_line_clear(&x->change);
}
